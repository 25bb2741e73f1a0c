// This feature's pages. pages.mjs explains the fields.

import { may, mayOnInstances, mayOnTasks, seesCluster, seesInstances } from '../rights.mjs';

const seesProcesses = console => may(console, 'PROCESS_DEFINITION READ_PROCESS_DEFINITION');
const seesBatches = console => may(console, 'BATCH READ');

/** The overview would be empty for them. */
const hasOnlyInbox = console =>
    (mayOnTasks(console, 'READ') || mayOnInstances(console, 'CREATE')) &&
    ![seesProcesses, seesInstances, seesCluster].some(sees => sees(console));

export const pages = [
    { name: '', isFor: console => !hasOnlyInbox(console), section: 'overview', order: 10, key: 'o' },
    { name: 'processes', isFor: seesProcesses, section: 'processes', order: 20, key: 'p' },
    { name: 'process', isFor: seesProcesses, parent: 'processes' },
    { name: 'instances', isFor: seesInstances, section: 'processes', order: 30, key: 'i' },
    { name: 'instance', isFor: seesInstances, parent: 'instances' },
    { name: 'change', isFor: seesInstances, parent: 'instances' },
    { name: 'migration', isFor: seesBatches, parent: 'operations' },
    { name: 'incidents', isFor: seesInstances, section: 'processes', order: 40, key: 'n' },
    { name: 'jobs', isFor: seesInstances, section: 'processes', order: 60, key: 'j' },
    { name: 'messages', isFor: seesInstances, section: 'processes', order: 70, key: 'm' },
    { name: 'operations', isFor: seesBatches, section: 'processes', order: 80, key: 'b' },
];
