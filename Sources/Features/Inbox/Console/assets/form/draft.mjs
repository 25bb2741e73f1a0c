// What somebody has entered into a form. The server evaluates the form with it, and is asked again after each change.

import { command, Reader } from '../api.mjs';
import { problemText } from '../notices.mjs';

const typingPause = 200;
const keptDrafts = 20;
const drafts = new Map();

/** Keys of forms are their authors' choice, and may be `__proto__`. */
export const emptyValues = () => Object.create(null);

export const valueAt = (values, path) => path.reduce((value, name) => value?.[name], values);

export function setValue(values, path, value) {
    let parent = values;
    for (const name of path.slice(0, -1)) {
        if (!parent[name] || Object.getPrototypeOf(parent[name]) !== null) parent[name] = emptyValues();
        parent = parent[name];
    }
    parent[path.at(-1)] = value;
}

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
        if (revision === this.revision || !this.form) this.form = form;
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
        this.console.draw();
    }

    /** @param {string} action ends the path that takes the values */
    submit(action, values) {
        return command('POST', `${this.path}/${action}`, { values });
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
    }
}

/** The draft for the routes below `path`. It lasts as long as the tab, so another task can be opened meanwhile. */
export function draftOf(console, path, Kind = Draft) {
    const key = `${console.about.caller.username} ${path}`;
    const draft = drafts.get(key) ?? new Kind(console, path, key);
    drafts.delete(key);
    drafts.set(key, draft);
    if (drafts.size > keptDrafts) drafts.delete(drafts.keys().next().value);
    return draft;
}
