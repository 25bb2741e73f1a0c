// This feature's pages. pages.mjs explains the fields.

import { may } from '../rights.mjs';

export const pages = [
    { name: 'editor', isFor: console => may(console, 'RESOURCE CREATE'), section: 'design', order: 10, key: 'e' },
    { name: 'forms', isFor: console => may(console, 'RESOURCE READ'), section: 'design', order: 24 },
    {
        name: 'decisions',
        isFor: console => may(console, 'DECISION_DEFINITION READ_DECISION_DEFINITION'),
        section: 'design',
        order: 26,
    },
];

/** Only somebody who sees all processes can tell that there are none. */
const takesFirstSteps = console =>
    may(console, 'RESOURCE CREATE') && may(console, 'PROCESS_DEFINITION READ_PROCESS_DEFINITION', '*');

export const panels = [{ name: 'editor', isFor: takesFirstSteps, order: 0 }];
