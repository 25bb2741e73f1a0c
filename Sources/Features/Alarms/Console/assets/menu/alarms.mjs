// This feature's pages. pages.mjs explains the fields.

import { seesCluster } from '../rights.mjs';

export const pages = [
    { name: 'alarms', isFor: seesCluster, section: 'alarms', order: 10, key: 'a', isOfAllTenants: true },
];

export const panels = [{ name: 'alarms', isFor: seesCluster, order: 30 }];
