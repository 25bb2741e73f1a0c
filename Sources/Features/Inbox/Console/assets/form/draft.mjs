// What somebody has entered into a form. The server evaluates the form with it, and is asked again after each change.

import { command, Reader } from '../api.mjs';
import { unsaved } from '../clusters.mjs';
import { exactValue, serialized } from '../json.mjs';
import { problemText } from '../notices.mjs';
import { emptyValues, hasChanged, only, rebased, restored, withHidden } from './merging.mjs';

export { emptyValues };

const typingPause = 200;
const keptDrafts = 20;
const drafts = new Map();

export const valueAt = (values, path) => path.reduce((value, name) => value?.[name], values);

export function setValue(values, path, value) {
    let parent = values;
    for (const name of path.slice(0, -1)) {
        if (!parent[name] || Object.getPrototypeOf(parent[name]) !== null) parent[name] = emptyValues();
        parent = parent[name];
    }
    parent[path.at(-1)] = value;
}

/** A field that has the focus would go on showing what was typed there. */
function leaveField() {
    const field = globalThis.document?.activeElement;
    if (field?.closest('.form')) field.blur();
}

/**
 * - `base`: what the form has shown of the task's variables, as merging.mjs describes it
 * - `outdated`: the same before a change that the reader has yet to confirm
 */
export class Draft {
    constructor(console, path, key) {
        Object.assign(this, { console, path, key, revision: 0, uploads: new Set() });
        /** The ids of the files that only this draft knows. */
        this.uploaded = new Set();
        this.clear();
    }

    clear() {
        this.values = emptyValues();
        /** Errors are shown for the fields that were left, and for all after an attempt to submit. */
        this.visited = new Set();
        this.wasSubmitted = false;
        /** By component: what is expanded, sorted or loaded. */
        this.views = new Map();
        /** The rows of the editor for variables. */
        this.edited = new Map();
        this.added = [];
        this.problem = undefined;
        this.outdated = undefined;
    }

    /** The variables that something was entered for. */
    get names() {
        return [...Object.keys(this.values), ...this.edited.keys()];
    }

    /** As it is stored. No key of a form has a `$`. */
    get text() {
        const { names, added } = this;
        if (names.length + added.length + this.uploaded.size === 0) return '{}';
        const [base, outdated] = [this.base, this.outdated].map(shown => shown && only(shown, names));
        const own = { edited: [...this.edited], added, uploaded: [...this.uploaded], base };
        if (hasChanged(outdated, base)) own.outdated = outdated;
        return serialized({ ...this.values, $console: own });
    }

    /** Continues a stored draft. */
    adopt({ $console: own, ...values }) {
        Object.assign(this, { values: restored(values), added: own?.added ?? [], revision: this.revision + 1 });
        this.edited = new Map(own?.edited);
        this.uploaded = new Set(own?.uploaded);
        this.base = own?.base ? { ...this.base, ...own.base } : this.base;
        this.outdated = own?.outdated;
        leaveField();
    }

    viewOf(id) {
        if (!this.views.has(id)) this.views.set(id, {});
        return this.views.get(id);
    }

    /** @param {Reader} [reader] */
    async evaluate(reader) {
        const { revision } = this;
        const form = await this.request(reader ?? new Reader());
        // An answer about older values would undo what has been entered since.
        if (revision !== this.revision && this.form) return;
        this.form = form;
        if (!form.shown) return;
        const before = this.base;
        this.base = withHidden(form.shown, before);
        if (!hasChanged(before, form.shown) || this.names.length === 0) return;
        this.outdated ??= before;
        this.values = rebased(this.values, before, form.shown);
        this.revision += 1;
        leaveField();
        this.touched();
        await this.evaluate(reader);
    }

    /** Evaluates the form for its submission, and tells whether the reader has seen all that it now shows. */
    async isCurrent() {
        const before = this.base;
        await this.evaluate();
        if (hasChanged(before, this.base)) this.outdated ??= before;
        return !this.outdated;
    }

    request(reader) {
        return reader.ask(`${this.path}/form`, { values: this.values });
    }

    changed({ isTyping = false } = {}) {
        this.revision += 1;
        this.problem = undefined;
        clearTimeout(this.timer);
        const ask = async () => {
            await this.evaluate().catch(error => (this.problem = problemText(error)));
            this.console.draw();
        };
        this.timer = setTimeout(ask, isTyping ? typingPause : 0);
        this.touched();
    }

    /** Something was entered, whether or not the form has to be evaluated for it. */
    touched() {
        if (this.key && this.text !== '{}') unsaved.add(this);
        else unsaved.delete(this);
        this.console.draw();
    }

    /** @param {string} action ends the path that takes the values */
    submit(action, values) {
        return command('POST', `${this.path}/${action}`, { values, basedOn: this.base });
    }

    /** The error appears a moment later: it moves what is below it, which may be the button that is being pressed. */
    leave(id) {
        setTimeout(() => {
            this.visited.add(id);
            this.console.draw();
        }, typingPause);
    }

    /** @returns {Promise<object[]>} the references of the files that were stored */
    async upload(id, files) {
        const references = [];
        this.uploads.add(id);
        this.viewOf(id).problem = undefined;
        this.console.draw();
        try {
            for (const file of files) {
                const body = new FormData();
                body.append('file', file);
                references.push(await command('POST', `${this.path}/files`, body));
                this.uploaded.add(references.at(-1).documentId);
            }
        } catch (error) {
            this.viewOf(id).problem = problemText(error);
        }
        this.uploads.delete(id);
        this.console.draw();
        return references;
    }

    discard() {
        clearTimeout(this.timer);
        drafts.delete(this.key);
        unsaved.delete(this);
    }
}

// A reload, or a login at an identity provider, leaves the page but not the tab.
globalThis.addEventListener?.('pagehide', () => {
    for (const draft of [...drafts.values()].filter(one => unsaved.has(one))) {
        sessionStorage.setItem(draft.key, JSON.stringify({ text: draft.text, savedText: draft.savedText }));
    }
});

function begun(draft) {
    const left = JSON.parse(sessionStorage.getItem(draft.key));
    sessionStorage.removeItem(draft.key);
    if (!left) return draft;
    draft.adopt(exactValue(left.text));
    draft.savedText = left.savedText;
    draft.touched();
    return draft;
}

/** The draft for the routes below `path`. It lasts as long as the tab, so another task can be opened meanwhile. */
export function draftOf(console, path, Kind = Draft) {
    const { clusterId, caller } = console.about;
    const key = `form ${clusterId} ${caller.username} ${path}`;
    const draft = drafts.get(key) ?? begun(new Kind(console, path, key));
    drafts.delete(key);
    drafts.set(key, draft);
    if (drafts.size > keptDrafts) [...drafts.values()].find(one => one !== draft && !unsaved.has(one))?.discard();
    return draft;
}
