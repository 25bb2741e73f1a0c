// This feature's pages. pages.mjs explains the fields.

import { mayOnInstances, mayOnTasks } from '../rights.mjs';

export const pages = [
    { name: 'tasks', isFor: console => mayOnTasks(console, 'READ'), section: 'work', order: 50, key: 't' },
    { name: 'new', isFor: console => mayOnInstances(console, 'CREATE'), section: 'work', order: 55 },
    {
        name: 'requests',
        isFor: ({ about }) => about?.hasLogin,
        isListed: console => mayOnInstances(console, 'CREATE'),
        section: 'work',
        order: 57,
    },
    { name: 'request', isFor: ({ about }) => about?.hasLogin, parent: 'requests' },
];
