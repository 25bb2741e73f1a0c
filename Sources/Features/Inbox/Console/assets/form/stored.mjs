// The draft of a task, which the server stores for each person, so that it outlasts the tab.

import { command, download } from '../api.mjs';
import { exactValue, JSONText, serialized } from '../json.mjs';
import { problemText } from '../notices.mjs';
import { Draft, emptyValues } from './draft.mjs';

/** Each save is a write to the cluster's log, so it waits for a pause in typing. */
const savingPause = 1_000;
/** Holds the rows of the editor for variables, and the ids of uploads. No key of a form has a `$`. */
const ownKey = '$console';

/** `setValue` continues only objects without a prototype. */
function restored(value) {
    if (Array.isArray(value)) return value.map(restored);
    if (typeof value !== 'object' || value === null || value instanceof JSONText) return value;
    const copy = emptyValues();
    for (const [name, member] of Object.entries(value)) copy[name] = restored(member);
    return copy;
}

/** `saving` is undefined until there is a draft, and then `pending`, `saved` or `failed`. */
export class StoredDraft extends Draft {
    /** @param {string} query says who is acting */
    async restore(query) {
        const path = `${this.path}/draft${query}`;
        if (this.storePath === path) return;
        // A task can be worked on without its draft, for example while the cluster is being upgraded.
        const stored = await download(path).then(file => file.text(), () => undefined);
        if (this.storePath === path || !stored) return;
        // What was entered before the draft could be read, or before its author said who they are, is kept.
        const isBegun = this.saving && !this.storePath?.includes('?');
        Object.assign(this, { storePath: path, savedText: undefined });
        if (isBegun) this.touched();
        else this.adopt(exactValue(stored).values ?? {});
    }

    adopt({ [ownKey]: own, ...values }) {
        Object.assign(this, { values: restored(values), added: own?.added ?? [], revision: this.revision + 1 });
        this.edited = new Map(own?.edited);
        this.uploaded = new Set(own?.uploaded);
        this.savedText = this.text;
        this.saving = this.text === '{}' ? undefined : 'saved';
    }

    get text() {
        const own = { edited: [...this.edited], added: this.added, uploaded: [...this.uploaded] };
        const isUsed = Object.values(own).some(list => list.length > 0);
        return serialized({ ...this.values, [ownKey]: isUsed ? own : undefined });
    }

    touched() {
        this.saving = 'pending';
        clearTimeout(this.savingTimer);
        this.savingTimer = setTimeout(() => this.save(), savingPause);
        super.touched();
    }

    /** One request at a time, so that an older draft cannot arrive last. */
    async save() {
        const { text } = this;
        if (this.isSaving || this.isDiscarded || !this.storePath) return;
        this.isSaving = true;
        try {
            if (text !== this.savedText) await command('PUT', this.storePath, { values: new JSONText(text) });
            Object.assign(this, { savedText: text, isSaving: false });
            if (text !== this.text) await this.save();
            else this.saving = text === '{}' ? undefined : 'saved';
        } catch (error) {
            Object.assign(this, { isSaving: false, saving: 'failed', savingProblem: problemText(error) });
        }
        this.console.draw();
    }

    discard() {
        this.isDiscarded = true;
        super.discard();
    }
}
