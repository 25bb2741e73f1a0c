// The text of a file that is changed by operations, with undo and redo.

import { h } from '../element.mjs';
import { t } from '../text.mjs';

const limits = { steps: 200, characters: 50_000_000 };

/** An edit that the file's format does not allow. The message is the key of a text. */
export class Refusal extends Error {}

/** A subclass has `enter(state)`, which reads the state's `source`, and `applied(operation)`, which gives a state. */
export class History {
    past = [];
    future = [];

    /**
     * @param {string} [series] edits that follow each other with the same name, such as typing, are undone together
     * @throws {Refusal} and then nothing has changed
     */
    edit(operation, series) {
        const next = this.applied(operation);
        if (next.source === this.source) return;
        const [before, isContinued] = [this.state, series && series === this.series];
        this.enter(next);
        if (!isContinued) this.past.push(before);
        const kept = Math.min(limits.steps, Math.ceil(limits.characters / next.source.length));
        Object.assign(this, { past: this.past.slice(-kept), future: [], series });
    }

    undo() {
        this.travel(this.past, this.future);
    }
    redo() {
        this.travel(this.future, this.past);
    }

    travel(from, to) {
        if (from.length === 0) return;
        to.push(this.state);
        this.enter(from.pop());
        this.series = undefined;
    }
}

/** What the parts of an editor do to a draft. `edit` says whether it was allowed. */
export function editorOf(console, draft) {
    const { session } = draft;
    const redrawing =
        action =>
        (...values) => {
            action(...values);
            draft.change(session.source);
        };
    const editor = {
        console,
        draft,
        session,
        redrawing,
        select: redrawing(chosen => session.select(chosen)),
        undo: redrawing(() => session.undo()),
        redo: redrawing(() => session.redo()),
        edit(operation, series) {
            try {
                redrawing(() => session.edit(operation, series))();
                return true;
            } catch (error) {
                if (!(error instanceof Refusal)) throw error;
                console.tell(t(error.message));
                return false;
            }
        },
        onkeydown(event) {
            const key = (event.ctrlKey || event.metaKey) && event.key.toLowerCase();
            // What is applied only when it is complete is not in the file yet.
            if ((key !== 'z' && key !== 'y') || event.target.closest('[data-late]')) return;
            event.preventDefault();
            if (key === 'y' || event.shiftKey) editor.redo();
            else editor.undo();
        },
    };
    return editor;
}

export const tool = (label, sign, onclick, isIdle) =>
    h(
        'button',
        { type: 'button', class: 'tool', 'aria-label': label, 'aria-disabled': isIdle && 'true', onclick },
        sign,
    );

export const toolbar = ({ session: { past, future }, undo, redo }, ...more) =>
    h(
        'div',
        { class: 'modeler-tools', role: 'group', 'aria-label': t('diagram.tools') },
        tool(t('modeler.undo'), ['↶ ', t('modeler.undo')], undo, past.length === 0),
        tool(t('modeler.redo'), ['↷ ', t('modeler.redo')], redo, future.length === 0),
        more,
    );
