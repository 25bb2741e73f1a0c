// This feature's pages. pages.mjs explains the fields.

import { may, seesCluster } from '../rights.mjs';

const seesSecrets = console => may(console, 'SYSTEM UPDATE', '*') || may(console, 'SECRET READ');
const seesConnections = console => seesSecrets(console) || may(console, 'RESOURCE CREATE', '*');

export const pages = [
    { name: 'runners', isFor: seesCluster, section: 'jobs', order: 40, isOfAllTenants: true },
    { name: 'connections', isFor: seesConnections, section: 'integration', order: 10 },
    { name: 'secrets', isFor: seesSecrets, section: 'integration', order: 20 },
];
