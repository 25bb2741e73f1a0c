// This feature's pages. pages.mjs explains the fields.

import { shownCluster } from '../api.mjs';
import { isAdministrator } from '../rights.mjs';

const seesFleet = console => isAdministrator(console) && !shownCluster();

export const pages = [
    { name: 'fleet', isFor: seesFleet, section: 'cluster', order: 40, key: 'f' },
];
