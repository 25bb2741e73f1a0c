// Questions that a view puts to the server while it is drawn, and what the browser keeps beside a draft.

import { shownCluster } from '../api.mjs';
import { problemText } from '../notices.mjs';

/**
 * @typedef {{value?: any, problem?: string, isStale: boolean}} Answer while `isStale`, it is about an earlier question
 * @typedef {Record<string, any>} Slot what a view remembers about a draft while it is open
 */

/** @type {WeakMap<object, Map<string, Slot>>} */
const slots = new WeakMap();

/** @type {(draft: any, name: string) => Slot} */
export function slotOf(draft, name) {
    const own = slots.get(draft) ?? new Map();
    if (!own.has(name)) slots.set(draft, own.set(name, {}));
    return own.get(name);
}

/** @type {(draft: any, slot: Slot) => Promise<void>} One request at a time: a newer question follows it. */
async function ask(draft, slot) {
    if (slot.isBusy || draft.console.local.draft !== draft) return;
    const { key } = slot;
    slot.isBusy = true;
    const outcome = await slot.load().then(
        (/** @type {any} */ value) => ({ value, problem: undefined }),
        (/** @type {any} */ error) => ({ value: undefined, problem: problemText(error) }),
    );
    Object.assign(slot, outcome, { isBusy: false, answered: key, at: Date.now() });
    if (key !== slot.key) void ask(draft, slot);
    draft.console.draw();
}

/**
 * The latest answer under a name. The page is drawn again when that to this question arrives.
 * @param {any} draft
 * @param {string} name
 * @param {unknown} question is compared as JSON
 * @param {() => Promise<any>} load
 * @param {{pause?: number, lifetime?: number}} times milliseconds before a changed question is sent, and the same one
 * @returns {Answer}
 */
export function asked(draft, name, question, load, { pause = 0, lifetime = Infinity }) {
    const [slot, key] = [slotOf(draft, name), JSON.stringify(question)];
    const isOld = slot.answered === key && Date.now() - slot.at > lifetime;
    if (slot.key !== key || isOld) {
        clearTimeout(slot.timer);
        const timer = setTimeout(ask, slot.key === undefined ? 0 : pause, draft, slot);
        Object.assign(slot, { key, load, timer, at: Date.now() });
    }
    return { value: slot.value, problem: slot.problem, isStale: slot.answered !== key };
}

/** @type {(draft: any) => void} for what has changed outside the page, such as a table */
export function askAgain(draft) {
    for (const slot of slots.get(draft)?.values() ?? []) Object.assign(slot, { key: undefined, answered: undefined });
    draft.console.draw();
}

/** @type {(draft: any, key: string) => string} */
const placeOf = ({ console }, key) =>
    JSON.stringify(['beside', shownCluster(), console.about?.clusterId, console.about?.caller.username, key]);

/** @type {(draft: any) => {samples?: Record<string, any>, trigger?: any}} what is no part of its text */
export const besideOf = draft => (draft.beside ??= JSON.parse(localStorage.getItem(placeOf(draft, draft.key)) ?? '{}'));

/** @type {(draft: any, changes: object) => void} */
export function keepBeside(draft, changes) {
    draft.beside = { ...besideOf(draft), ...changes };
    try {
        localStorage.setItem(placeOf(draft, draft.key), JSON.stringify(draft.beside));
    } catch {
        // The browser has no room, so it lasts as long as the page.
    }
    draft.console.draw();
}

/** @type {(draft: any, key?: string) => void} The samples go on to the draft with this key. */
export function leaveBeside(draft, key) {
    const { samples } = besideOf(draft);
    localStorage.removeItem(placeOf(draft, draft.key));
    if (key && samples) keepBeside({ console: draft.console, key, beside: {} }, { samples });
}
