// This feature's pages. pages.mjs explains the fields.

import { seesCluster } from '../rights.mjs';

export const pages = [{ name: 'drills', isFor: seesCluster, section: 'cluster', order: 30 }];
