// The form editor: components to add, the outline, a preview that the server evaluates, and properties.

import { contextOf, control } from '../editor/controls.mjs';
import { findings } from '../editor/feedback.mjs';
import { trial } from '../editor/formats.mjs';
import { editorOf, tool, toolbar } from '../editor/history.mjs';
import { h } from '../element.mjs';
import { Draft as FormDraft } from '../form/draft.mjs';
import { formOf } from '../form/form.mjs';
import { spread } from '../json.mjs';
import { typedObject } from '../pages/variables.mjs';
import { button, field, nothing, word } from '../parts.mjs';
import { codeBlock } from '../resources.mjs';
import { t } from '../text.mjs';
import * as schema from './schema.mjs';

const previews = new WeakMap();

/** What is entered into the preview. Submitting it only shows the variables that a task would set. */
class Preview extends FormDraft {
    constructor(console, file) {
        super(console, 'preview');
        Object.assign(this, { file, sample: '' });
    }

    async request() {
        const report = await trial(this.file, { variables: typedObject(this.sample), values: this.values });
        // A file with a problem keeps its last preview.
        return report.components ? report : (this.form ?? { components: [] });
    }

    async submit() {
        this.result = this.form.result;
    }

    async upload(id) {
        this.viewOf(id).problem = t('former.no-files');
        this.console.draw();
        return [];
    }

    touched() {
        this.result = undefined;
        super.touched();
    }
}

function preview(console, draft) {
    if (!previews.has(draft)) previews.set(draft, new Preview(console, draft));
    const shown = previews.get(draft);
    const follow = () => {
        if (shown.source === draft.text) return;
        shown.source = draft.text;
        setTimeout(() => shown.changed({ isTyping: Boolean(shown.form) }));
    };
    const oninput = ({ target }) => {
        shown.sample = target.value;
        shown.changed({ isTyping: true });
    };
    const sample = h('textarea', {
        class: 'is-code',
        rows: 2,
        spellcheck: 'false',
        'data-late': true,
        'aria-invalid': String(!typedObject(shown.sample)),
        oninput,
    });
    const isEmpty = !shown.form?.components.length;
    return h(
        'section',
        { class: 'former-preview', 'aria-label': t('former.preview'), 'data-late': true, changed: follow },
        h('h2', null, t('former.preview')),
        isEmpty ? nothing(t('former.empty')) : formOf(shown, { label: t('editor.try'), then: () => console.draw() }),
        shown.result && [
            h('h2', { key: 'result' }, t('former.result')),
            codeBlock(t('former.result'), spread(shown.result)),
        ],
        h(
            'details',
            { key: 'sample' },
            h('summary', null, t('former.sample')),
            field(t('variables.title'), sample, t('former.sample-hint')),
        ),
    );
}

function outline({ session, select }) {
    const entry = (place, depth, text, note) =>
        h(
            'li',
            { key: place, style: { '--depth': depth } },
            h(
                'button',
                { type: 'button', 'aria-current': place === session.place && 'true', onclick: () => select([place]) },
                text,
                ' ',
                h('small', null, note),
            ),
        );
    const row = ({ component: { type, label, dateLabel, timeLabel, key, path }, place, depth }) =>
        entry(
            place,
            depth + 1,
            String(label ?? dateLabel ?? timeLabel ?? word('component', type)),
            String(key ?? path ?? ''),
        );
    return h(
        'ul',
        { class: 'former-outline', 'aria-label': t('former.outline') },
        entry(undefined, 0, t('former.form'), String(session.form.id ?? '')),
        schema.outlineOf(session.form).map(row),
    );
}

function palette({ session, edit }) {
    const add = type => {
        const label = t(`component.${type}`);
        const onclick = () => edit(form => schema.addComponent(form, session.place, type, label));
        return button(label, onclick, { 'aria-label': t('modeler.add', { element: label }) });
    };
    const buttons = schema.componentTypes.map(add);
    return h('div', { class: 'former-palette', role: 'group', 'aria-label': t('modeler.palette') }, buttons);
}

function panel({ session: { form, place, opened }, edit, draft }) {
    const { component } = schema.entryAt(form, place) ?? {};
    const properties = schema.propertiesAt(form, place);
    const context = contextOf(draft, [component?.id, component?.key, component?.type], properties);
    const shown = property => {
        const { name } = property;
        const set = (value, isTyping) =>
            edit(next => schema.setPropertyAt(next, place, name, value, opened), isTyping && `${place} ${name}`);
        return h('div', { key: name }, control(property, set, context));
    };
    return h(
        'section',
        { class: 'modeler-panel', 'aria-label': t('modeler.properties') },
        h('h2', null, component ? word('component', component.type) : t('former.form')),
        h('div', { class: 'panel-fields', key: place }, properties.map(shown)),
    );
}

export function formEditorView(console, draft) {
    const editor = editorOf(console, draft);
    const { place } = editor.session;
    const change = (label, sign, operation) =>
        tool(label, [sign, ' ', label], () => place && editor.edit(operation), !place);
    return h(
        'div',
        { class: 'former', key: 'former', onkeydown: editor.onkeydown },
        toolbar(
            editor,
            change(t('editor.up'), '↑', form => schema.moveComponent(form, place, -1)),
            change(t('editor.down'), '↓', form => schema.moveComponent(form, place, 1)),
            change(t('modeler.delete'), '×', form => schema.removeComponent(form, place)),
        ),
        h('div', { class: 'former-parts' }, palette(editor), outline(editor)),
        preview(console, draft),
        panel(editor),
        findings(draft, finding => editor.select([finding.elementId])),
    );
}
