// This feature's pages. pages.mjs explains the fields.

import { seesCluster } from '../rights.mjs';

export const pages = [
    { name: 'alarms', isFor: seesCluster, section: 'work', order: 90, key: 'a' },
];

export const panels = [{ name: 'alarms', isFor: seesCluster, order: 30 }];
