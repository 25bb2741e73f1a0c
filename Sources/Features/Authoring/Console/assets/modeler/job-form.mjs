// The form of a task's job. It is the one that a bundle's step has.

import { notesByText, notesOf } from '../editor/notes.mjs';
import { h } from '../element.mjs';
import { button } from '../parts.mjs';
import { actionOfJob, fieldOfJob, typeOfAction } from '../steps/declarations.mjs';
import { folded, formView, newMemory } from '../steps/form.mjs';
import { inlineText } from '../steps/inputs.mjs';
import { purposeOf, purposesOf, titleOf } from '../steps/purposes.mjs';
import { referenceOf } from '../steps/reference.mjs';
import { askForPurpose } from '../steps/search.mjs';
import { t } from '../text.mjs';
import { isScalar } from '../yaml/write.mjs';
import { argumentAt, setArgument } from './arguments.mjs';
import { jobOf } from './extensions.mjs';
import { setProperty } from './properties.mjs';

/**
 * @typedef {import('../yaml/edit.mjs').Path} Path
 * @typedef {{console: any, draft: any, session: any, edit: (change: (document: any) => void, series?: string) => void}}
 *     Modeler
 */

/** @type {(value: any, path?: Path) => {path: Path, value: any}[]} it and all that is in it */
const partsOf = (value, path = []) => [
    { path, value },
    ...(isScalar(value) ? [] : Object.entries(value)).flatMap(([key, one]) =>
        partsOf(one, [...path, Array.isArray(value) ? Number(key) : key]),
    ),
];

/**
 * A finding quotes an argument or an expression.
 * @type {(report: object, id: string, value: unknown) => import('../steps/form.mjs').Note[]}
 */
function placedNotes(report, id, value) {
    const own = notesOf(report).filter(note => note.elementId === id);
    const parts = partsOf(value);
    const texts = parts.filter(part => typeof part.value === 'string');
    const byText = notesByText(own, texts.map(part => ({ text: part.value, isFEEL: true })));
    /** @type {(path: Path) => string} */
    const dotted = path => path.map(key => (typeof key === 'number' ? key + 1 : key)).join('.');
    return own.flatMap(note => {
        const [, verb, name] = /^The (?:argument|job .*? (needs|has no argument)) '([^']*)'/.exec(note.message) ?? [];
        const wanted = verb === 'needs' ? name.replace(/\.?[^.]*$/, '') : name;
        const part = name
            ? (parts.find(({ path }) => dotted(path) === wanted) ?? parts[0])
            : texts.find(one => byText(one.value).includes(note));
        return part ? [{ ...note, path: part.path }] : [];
    });
}

/** @type {(modeler: Modeler, id: string) => object} */
export function findButton({ console, edit }, id) {
    const jobs = console.data.catalogue?.jobs ?? [];
    /** @param {import('../steps/purposes.mjs').Purpose} purpose */
    const take = purpose => {
        console.local.memories = undefined;
        edit(document => {
            const tag = document.tags.get(id);
            setProperty(document, id, 'work', typeOfAction(purpose.action), jobs);
            if (!tag.get('name')) setProperty(document, id, 'name', titleOf(purpose), jobs);
            for (const [name, value] of Object.entries(purpose.start)) setArgument(document, tag, [name], value);
        });
    };
    const ask = () => askForPurpose(console, t('steps.find-job'), purposesOf(jobs), take);
    return button(t('steps.find-job'), ask, { kind: 'plain' });
}

/** @type {(modeler: Modeler, id: string) => unknown} nothing unless the task has a built-in job or that of a plug-in */
export function jobForm({ console, draft, session, edit }, id) {
    const job = jobOf(session.document.tags.get(id), console.data.catalogue?.jobs ?? []);
    if (!job) return undefined;
    const [action, key] = [actionOfJob(job), `${id} ${job.type}`];
    const get = (/** @type {Path} */ path) => argumentAt(session.document.tags.get(id), path);
    if (!console.local.memories?.has(key)) {
        console.local.memories = new Map([[key, newMemory(purposeOf(action, get([])))]]);
    }
    /** @type {(changes: [Path, unknown][], series?: string) => void} */
    const setAll = (changes, series = undefined) =>
        edit(document => changes.forEach(change => setArgument(document, document.tags.get(id), ...change)), series);
    /** @type {(path: Path, name: string) => void} */
    const rename = (path, name) => {
        const entries = Object.entries(get(path.slice(0, -1)) ?? {});
        if (entries.some(([other]) => other === name)) return console.tell(t('steps.name-taken', { name }), true);
        const renamed = entries.map(([other, value]) => [other === path.at(-1) ? name : other, value]);
        return setAll([[path.slice(0, -1), Object.fromEntries(renamed)]]);
    };
    /** @type {import('../steps/form.mjs').Step} */
    const step = {
        console,
        draft,
        action,
        id,
        get,
        set: (path, value) => setAll([[path, value]], `${id} ${path}`),
        setAll,
        rename,
        notes: placedNotes(draft.report, id, get([])),
        memory: console.local.memories.get(key),
    };
    return h(
        'div',
        { class: 'step-arguments', key: 'arguments', role: 'group', 'aria-label': t('steps.arguments') },
        formView(step, fieldOfJob(job)),
        h('p', { class: 'more' }, inlineText(t('steps.syntax-model'))),
        folded(step, 'reference', t('steps.reference'), () => referenceOf(action, job)),
    );
}
