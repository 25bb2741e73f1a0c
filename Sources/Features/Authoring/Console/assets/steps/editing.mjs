// How the forms of a bundle read and change its text.

import { editorOf, History } from '../editor/history.mjs';
import { notesOf } from '../editor/notes.mjs';
import { t } from '../text.mjs';
import { changed, inside, pathAt, placeOf, Unwritable, valueAt, withKey, withValue } from '../yaml/edit.mjs';
import { isObject } from '../yaml/write.mjs';
import { begins } from './form.mjs';

/**
 * @typedef {import('../yaml/edit.mjs').Path} Path
 * @typedef {import('./form.mjs').Note} Note
 */

class TextHistory extends History {
    /** @param {string} source */
    constructor(source) {
        super();
        this.enter({ source });
    }

    /** @param {{source: string}} state */
    enter(state) {
        Object.assign(this, state, { state });
    }

    /** @param {string} source */
    applied(source) {
        return { source };
    }
}

/** @type {WeakMap<object, TextHistory>} */
const histories = new WeakMap();
/** @type {WeakMap<object, Note[]>} by the server's report */
const placedNotes = new WeakMap();
/**
 * The last removal. A field that is emptied and filled again keeps its place and its comments.
 * @type {{before: string, after?: string, path: Path}}
 */
let emptied = { before: '', path: [] };

/**
 * Notes the draft's text, whoever has changed it. What is typed into one field is undone together.
 * @type {(console: any, draft: any) => ReturnType<typeof editorOf>}
 */
export function undoable(console, draft) {
    const session = histories.get(draft) ?? new TextHistory(draft.text);
    histories.set(draft, session);
    const typed = document.activeElement?.closest('input, textarea');
    session.edit(draft.text, typed ? `${console.local.chosen} ${typed.id}` : undefined);
    return editorOf(console, { session, change: draft.change.bind(draft) });
}

/** @type {(draft: any, change: (text: string) => string) => boolean} whether the text allows it */
export function edit(draft, change) {
    try {
        draft.change(change(draft.text));
        return true;
    } catch (error) {
        if (!(error instanceof Unwritable)) throw error;
        draft.console.tell(t('steps.unwritable'), true);
        return false;
    }
}

/** @type {(draft: any) => Note[]} of the last check */
export function notesIn({ report, text, isChecked }) {
    if (report && isChecked && !placedNotes.has(report)) {
        /** @param {string} warning */
        const placed = warning => {
            const line = Number(/^[^\n]*?:(\d+): warning: /.exec(warning)?.[1]);
            return line ? notesOf({ warnings: [warning] }).map(note => ({ ...note, line })) : [];
        };
        const all = [...report.findings, ...[...new Set(report.warnings)].flatMap(placed)];
        placedNotes.set(report, all.map(note => ({ ...note, path: pathAt(text, note.line, note.column) })));
    }
    return placedNotes.get(report) ?? [];
}

/** @type {(text: string, path: Path, value: unknown) => string} */
function withField(text, path, value) {
    const { before, after, path: gone } = emptied;
    const isBack = text === after && value !== undefined && begins(gone, path);
    const whole = isBack && changed(undefined, path.slice(gone.length), value);
    const next = isBack ? withValue(before, gone, whole) : withValue(text, path, value);
    if (value === undefined && typeof path.at(-1) === 'string') emptied = { before: text, after: next, path };
    return next;
}

/**
 * What a form needs for the part of a bundle at `base`.
 * @param {any} draft
 * @param {Path} base
 * @param {import('./declarations.mjs').Job} [job] whose arguments may be written as one text or list
 * @returns {Omit<import('./form.mjs').Step, 'action' | 'memory'>}
 */
export function partOf(draft, base, job) {
    /** @type {(value: unknown) => string | undefined} */
    const shortName = value =>
        isObject(value) || value == null ? undefined : job?.[Array.isArray(value) ? 'shortList' : 'shortText'];
    /** @type {(text: string) => unknown} */
    const whole = text => {
        const value = valueAt(text, base);
        const name = shortName(value);
        return name ? { [name]: value } : value;
    };
    /** @type {(text: string, change: [Path, unknown]) => string} */
    const set = (text, [path, value]) => {
        const name = shortName(valueAt(text, base));
        if (!name) return withField(text, [...base, ...path], value);
        const next = changed(whole(text), path, value);
        const staysShort = Object.keys(next).join() === name && shortName(next[name]) === name;
        return withValue(text, base, staysShort ? next[name] : next);
    };
    const short = shortName(valueAt(draft.text, base));
    /** @type {(path: Path) => Path} */
    const relative = path => [...(short ? [short] : []), ...path.slice(base.length)];
    const notes = notesIn(draft).filter(note => begins(base, note.path));
    return {
        console: draft.console,
        draft,
        base,
        notes: notes.map(note => ({ ...note, path: relative(note.path) })),
        get: path => inside(whole(draft.text), path),
        set: (path, value) => edit(draft, text => set(text, [path, value])),
        setAll: changes => edit(draft, text => changes.reduce(set, text)),
        rename(path, name) {
            const isTaken = valueAt(draft.text, [...base, ...path.slice(0, -1), name]) !== undefined;
            if (isTaken) draft.console.tell(t('steps.name-taken', { name }), true);
            else edit(draft, text => withKey(text, [...base, ...path], name));
        },
        aliasAt(path) {
            const { node } = placeOf(draft.text, [...base, ...path]);
            return node.kind === 'alias' ? draft.text.slice(node.start, node.end) : undefined;
        },
    };
}
