// Keys that work on every page.

import { helpDialog } from './help.mjs';
import { placeKeys } from './pages.mjs';

const isTyping = target => target.matches?.('input, textarea, select, [contenteditable]');

/** Moves the focus along the links of a list. */
function moveInList(by) {
    const links = [...document.querySelectorAll('.row-link')];
    const next = links[links.indexOf(document.activeElement) + by] ?? (by > 0 ? links[0] : links.at(-1));
    next?.focus();
}

const actions = {
    '/': () => document.getElementById('search')?.focus(),
    '?': console => console.ask(helpDialog),
    j: () => moveInList(1),
    k: () => moveInList(-1),
};

let isGoing = false;

/** @param {import('./console.mjs').Console} console */
export function keyPressed(console, event) {
    if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target) || console.question) return;
    const place = isGoing ? placeKeys[event.key] : undefined;
    isGoing = event.key === 'g' && !isGoing;
    if (place !== undefined) console.go(`#/${place}`);
    else if (Object.hasOwn(actions, event.key)) actions[event.key](console);
    else return;
    event.preventDefault();
}
