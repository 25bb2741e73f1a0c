// This feature's pages. pages.mjs explains the fields.

import { seesInstances } from '../rights.mjs';

export const pages = [
    { name: 'schedules', isFor: seesInstances, section: 'jobs', order: 30, key: 's' },
    { name: 'calendars', isFor: seesInstances, section: 'jobs', order: 35 },
];

export const panels = [{ name: 'schedules', isFor: seesInstances, order: 20 }];
