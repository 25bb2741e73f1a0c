// A form as the server has evaluated it: its layout, its containers, and submitting it.
//
// Components are drawn with a context: `draft`; `isLocked`, if nothing may be changed; `values()`, which gives what was
// entered into the form or into the row of a list, if anything; and `ownValues()`, which creates that if need be.

import { h } from '../element.mjs';
import { button, field } from '../parts.mjs';
import { t } from '../text.mjs';
import { contents } from './contents.mjs';
import { emptyValues, setValue, valueAt } from './draft.mjs';
import { errorOf, fields } from './fields.mjs';
import { inputsEditor } from './inputs.mjs';
import { outdatedNotice } from './outdated.mjs';
import { plainEditor, shownVariables } from './plain.mjs';

const gridColumns = 16;
const alignments = { center: 'center', end: 'end' };

const flattened = nodes =>
    nodes.flatMap(node => {
        const rows = node.type === 'dynamiclist' ? node.rows : [node];
        return [node, ...rows.flatMap(row => flattened(row.components ?? []))];
    });

/** Components with the same `layout.row` stand side by side. */
function lines(nodes, context, alignment) {
    const grouped = new Map();
    for (const node of nodes) {
        const line = node.layout?.row ?? node.id;
        grouped.set(line, [...(grouped.get(line) ?? []), node]);
    }
    const cell = node => {
        const share = Number(node.layout?.columns) / gridColumns;
        const style = share > 0 ? { '--share': Math.min(share, 1) } : {};
        const draw = fields[node.type] ?? contents[node.type] ?? containers[node.type];
        return h('div', { key: node.id, class: share > 0 && 'is-sized', style }, draw?.(node, context));
    };
    const style = { 'align-items': alignments[alignment] ?? 'start' };
    return [...grouped].map(([key, line]) => h('div', { class: 'form-line', key, style }, line.map(cell)));
}

const box = (node, ...children) =>
    h(
        'fieldset',
        { class: `form-group${node.showOutline ? ' is-outlined' : ''}` },
        node.label && h('legend', null, node.label),
        children,
    );

function dynamicList(node, context) {
    const { draft } = context;
    const view = draft.viewOf(node.id);
    const entered = () => valueAt(context.values(), node.path);
    // `$row` tells the server which row of the variable each one continues.
    const ownRows = () => {
        if (!Array.isArray(entered())) {
            const rows = node.rows.map(({ origin }) => Object.assign(emptyValues(), { $row: origin }));
            setValue(context.ownValues(), node.path, rows);
        }
        return entered();
    };
    const add = () => {
        ownRows().push(emptyValues());
        view.isExpanded = true;
        draft.changed();
    };
    const remove = index => {
        ownRows().splice(index, 1);
        node.rows.splice(index, 1);
        draft.changed();
        document.getElementById(`${node.id}-add`)?.focus();
    };
    const canResize = node.canResize && !context.isLocked;
    const row = ({ components }, index) => {
        const ownValues = () => (ownRows()[index] ??= emptyValues());
        const inner = { ...context, values: () => entered()?.[index], ownValues };
        const name = t('input.row', { number: index + 1 });
        return h(
            'div',
            { class: 'form-row', key: index, role: 'group', 'aria-label': name },
            h('div', { class: 'form-lines' }, lines(components, inner, node.verticalAlignment)),
            canResize && button('×', () => remove(index), { 'aria-label': t('input.remove-named', { name }) }),
        );
    };
    const limit = node.nonCollapsedItems ?? 5;
    const canCollapse = !node.disableCollapse && node.rows.length > limit && !draft.wasSubmitted;
    const toggle = () => {
        view.isExpanded = !view.isExpanded;
        draft.console.draw();
    };
    const toggleText = view.isExpanded ? t('input.collapse') : t('input.expand', { count: node.rows.length });
    return box(
        node,
        (canCollapse && !view.isExpanded ? node.rows.slice(0, limit) : node.rows).map(row),
        h(
            'div',
            { class: 'actions', key: 'actions' },
            canResize && button(t('input.add-row'), add, { id: `${node.id}-add`, key: 'add' }),
            canCollapse && button(toggleText, toggle, { kind: 'plain' }),
        ),
    );
}

/** Whether it is an approval, and no field of a form decides it. */
const asksVerdict = draft => draft.form.approval?.includes('approved');

function formButton(node, { draft, isLocked }) {
    const disabled = isLocked || node.disabled || draft.console.isBusy || draft.uploads.size > 0;
    if (node.action !== 'reset') {
        if (asksVerdict(draft)) return undefined;
        return h('button', { class: 'button primary', disabled }, node.label ?? t('input.submit'));
    }
    const reset = () => {
        draft.clear();
        draft.changed();
    };
    return button(node.label ?? t('input.reset'), reset, { disabled });
}

const containers = {
    group: (node, context) => box(node, lines(node.components, context, node.verticalAlignment)),
    dynamiclist: dynamicList,
    button: formButton,
};

const formEditor = {
    view: ({ form }, context) => [lines(form.components, context), shownVariables(form.variables)],
    hasErrors: draft => flattened(draft.form.components).some(errorOf),
    values: draft => draft.values,
};

const editorOf = ({ form }) => (form.components ? formEditor : form.inputs ? inputsEditor : plainEditor);

/** @param {object} [answer] values besides those of the fields */
async function submit(draft, element, { action, done, then }, answer) {
    const { console } = draft;
    let result;
    const failed = text => (draft.problem = text);
    const send = async () => {
        Object.assign(draft, { wasSubmitted: true, problem: undefined });
        if (!(await draft.isCurrent())) {
            failed(draft.problem ?? t('draft.check-first'));
            return;
        }
        if (editorOf(draft).hasErrors(draft)) {
            failed(t('input.correct'));
            return;
        }
        const values = { ...editorOf(draft).values(draft), ...answer };
        result = { response: await draft.submit(action, values) };
    };
    await console.act(send, undefined, failed);
    if (!result) {
        element.querySelector('[aria-invalid=true]')?.focus();
        return;
    }
    draft.discard();
    if (done) console.tell(done);
    if (element.isConnected) then(result.response);
}

function verdict(draft, options) {
    const asksComment = draft.form.approval.includes('comment');
    const oninput = ({ target }) => {
        draft.values.comment = target.value;
        draft.touched();
    };
    const decide = (approved, done) => event => {
        const comment = asksComment && { comment: draft.values.comment?.trim() || undefined };
        submit(draft, event.target.closest('form'), { ...options, done }, { approved, ...comment });
    };
    const disabled = draft.console.isBusy || draft.uploads.size > 0;
    const text = h('textarea', { class: 'task-comment', rows: 3, value: draft.values.comment ?? '', oninput });
    const comment = field(t('form.optional', { label: t('tasks.comment') }), text, t('requests.comment-hint'));
    return [
        asksComment && h('div', { key: 'comment' }, comment),
        h(
            'div',
            { class: 'actions', key: 'verdict' },
            button(t('tasks.approve'), decide(true, t('tasks.approved')), { kind: 'primary', disabled }),
            button(t('tasks.reject'), decide(false, t('tasks.rejected')), { kind: 'danger', disabled }),
        ),
    ];
}

/**
 * The form of a draft, or an editor for variables if it has none.
 * @param {{isLocked?: boolean, label: string, action: string, done: string, then: (response: *) => void}} options
 *     `action` ends the path that takes the submission; `label` is for its button, unless the form has its own
 */
export function formOf(draft, options) {
    const { isLocked, label } = options;
    const { components } = draft.form;
    const context = { draft, isLocked, values: () => draft.values, ownValues: () => draft.values };
    const hasButton = flattened(components ?? []).some(node => node.type === 'button' && node.action !== 'reset');
    const onsubmit = event => {
        event.preventDefault();
        if (!isLocked && !draft.console.isBusy) submit(draft, event.target, options);
    };
    // A submission cannot be undone, so Enter in a field does not make one.
    const onkeydown = event =>
        event.key === 'Enter' && event.target.matches('input:not([type=file])') && event.preventDefault();
    const submitting = h('div', { class: 'actions', key: 'submit' }, formButton({ label }, context));
    return h(
        'form',
        { class: 'form', key: draft.path, novalidate: true, onsubmit, onkeydown },
        !isLocked && outdatedNotice(draft),
        h('div', { class: 'form-lines', key: 'lines' }, editorOf(draft).view(draft, context)),
        draft.problem && h('p', { class: 'problem', role: 'alert' }, draft.problem),
        !isLocked && (asksVerdict(draft) ? verdict(draft, options) : !hasButton && submitting),
    );
}
