// The steps of a bundle, and how they are added and removed.

import { valueAt, withItem, withValue } from '../yaml/edit.mjs';
import { isObject } from '../yaml/write.mjs';

/**
 * @typedef {import('../yaml/edit.mjs').Path} Path
 * @typedef {{path: Path, id?: string, title?: string, action?: string, value: any, depth: number, branch?: string}}
 *     Listed `branch` is the key of its list, such as `onError`, unless that is simply the steps of what is around it
 */

const inner = ['steps', 'parallel', 'race'];
const branches = ['else', 'onError', 'finally', 'undo'];
const options = 'id title if accept runner retry timeout with headers as concurrency collect steps'.split(' ');
/** The server takes fewer. Aliases could make millions. */
const stepLimit = 1_000;

/** @type {(step: any, known: string[]) => string | undefined} */
function actionOf(step, known) {
    const keys = isObject(step) ? Object.keys(step) : [];
    const others = keys.filter(key => !options.includes(key) && !branches.includes(key));
    return others.find(key => known.includes(key)) ?? others[0] ?? keys.find(key => key === 'steps');
}

/**
 * @param {string} text
 * @param {string[]} [known] the actions that exist, which tell an action from a misspelt option
 * @returns {Listed[]} each followed by those inside it
 */
export function stepsOf(text, known = []) {
    /** @type {Listed[]} */
    const steps = [];
    /** @type {(value: unknown) => string | undefined} */
    const word = value => (value && typeof value !== 'object' ? String(value) : undefined);
    /** @type {(holder: any, at: Path, depth: number) => void} */
    const visit = (holder, at, depth) => {
        for (const key of isObject(holder) ? [...inner, ...branches] : []) {
            const hasCodes = key === 'onError' && isObject(holder[key]);
            const list = hasCodes ? holder[key].steps : holder[key];
            for (const [index, value] of Array.isArray(list) && steps.length < stepLimit ? list.entries() : []) {
                const path = [...at, key, ...(hasCodes ? ['steps'] : []), index];
                const [id, title, branch] = [word(value?.id), word(value?.title), branches.find(one => one === key)];
                steps.push({ path, id, title, action: actionOf(value, known), value, depth, branch });
                visit(value, path, depth + 1);
            }
        }
    };
    visit(valueAt(text, []), [], 0);
    return steps;
}

/** @type {(text: string, path: Path, step: {id: string}) => string} Its id gets a number if it is taken. */
export function withStep(text, path, step) {
    const taken = [...stepsOf(text).map(one => one.id), ...Object.keys(valueAt(text, ['inputs']) ?? {})];
    let { id } = step;
    for (let number = 2; taken.includes(id); number += 1) id = step.id + number;
    return withItem(text, path.slice(0, -1), Number(path.at(-1)), { ...step, id });
}

/** @type {(text: string, step: Listed) => string} A branch goes with its last step. */
export function withoutStep(text, { path, branch }) {
    const isLast = branch && valueAt(text, path.slice(0, -1)).length === 1;
    return withValue(text, isLast ? path.slice(0, path.lastIndexOf(branch) + 1) : path, undefined);
}
