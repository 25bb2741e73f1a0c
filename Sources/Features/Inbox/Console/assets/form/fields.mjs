// The components of a form that hold a value. form.mjs explains their context.

import { h } from '../element.mjs';
import { JSONText } from '../json.mjs';
import { numberText, readNumber } from '../locale.mjs';
import { button } from '../parts.mjs';
import { hasText, t } from '../text.mjs';
import { setValue, valueAt } from './draft.mjs';
import { fileList } from './files.mjs';
import { localMoment, serializedMoment } from './moments.mjs';
import { valueText } from './values.mjs';

function breaksPattern({ uncheckedPattern, value, readonly, disabled }) {
    if (!uncheckedPattern || !value || readonly || disabled) return false;
    try {
        return !new RegExp(uncheckedPattern).test(value);
    } catch {
        // Nothing could be entered into a field whose pattern is broken.
        return false;
    }
}

/** What is wrong with a field's value, in the reader's language. */
export function errorOf(node) {
    const { error } = node;
    const values = { limit: numberText(String(error?.limit)), example: numberText('1234.5') };
    if (error) return hasText(`rule.${error.code}`) ? t(`rule.${error.code}`, values) : error.message;
    if (!breaksPattern(node)) return undefined;
    return node.patternErrorMessage || t('rule.pattern', { limit: node.uncheckedPattern });
}

const isFixed = (node, context) => Boolean(context.isLocked || node.readonly || node.disabled);

const shownError = (node, { draft, isLocked }) =>
    draft.viewOf(node.id).problem ??
    (!isLocked && (draft.wasSubmitted || draft.visited.has(node.id)) ? errorOf(node) : undefined);

/** @param {*} shown what the field shows until the server has answered */
function enter(node, context, value, shown, options) {
    setValue(context.ownValues(), node.path, value);
    node.value = shown;
    context.draft.changed(options);
}

const title = (node, text = node.label) => [
    text ?? h('span', { class: 'unseen' }, node.path.join('.')),
    node.required && h('span', { class: 'required', 'aria-hidden': 'true' }, ' *'),
];

const notes = (node, context) =>
    h(
        'div',
        { id: `${node.id}-notes`, class: 'form-notes', key: 'notes' },
        node.description && h('small', null, node.description),
        node.unshown && h('small', null, t('draft.unshown', { value: node.unshown })),
        shownError(node, context) && h('p', { class: 'form-error' }, shownError(node, context)),
    );

const described = (node, context) => ({
    'aria-describedby': `${node.id}-notes`,
    'aria-invalid': String(Boolean(shownError(node, context))),
    onblur: () => context.draft.leave(node.id),
});

const controlProps = (node, context) => ({
    id: node.id,
    key: 'control',
    'aria-required': node.required && 'true',
    ...described(node, context),
});

const labelled = (node, context, control, text) =>
    h('div', { class: 'form-field' }, h('label', { for: node.id }, title(node, text)), control, notes(node, context));

/** Shows a text in a control, but never while somebody is typing there. */
const showing = text => input => {
    if (input !== document.activeElement && !input.validity.badInput && input.value !== text) input.value = text;
};

// MARK: Text, numbers and dates

function typedControl(tag, node, context, { toValue = input => input.value, toText = text => text, ...props }) {
    const entered = isFixed(node, context) ? undefined : valueAt(context.values(), node.path);
    const read = ({ target }) => enter(node, context, toValue(target), toValue(target), { isTyping: true });
    return h(tag, {
        ...controlProps(node, context),
        readonly: isFixed(node, context),
        disabled: node.disabled,
        autocomplete: 'off',
        changed: showing(toText(typeof entered === 'string' ? entered : node.value)),
        oninput: read,
        onblur: event => {
            // Half a date causes no input event.
            if (event.target.validity.badInput) read(event);
            context.draft.leave(node.id);
        },
        ...props,
    });
}

const adorned = ({ prefixAdorner, suffixAdorner }, control) =>
    h(
        'div',
        { class: 'adorned' },
        prefixAdorner && h('span', { key: 'prefix' }, prefixAdorner),
        control,
        suffixAdorner && h('span', { key: 'suffix' }, suffixAdorner),
    );

/**
 * Covers an input with its value as the rest of the page writes it, until it is entered. The browser has its own form
 * for dates, and the separators of groups would get in the way of typing.
 */
function covered(node, context, control, type) {
    const entered = isFixed(node, context) ? undefined : valueAt(context.values(), node.path);
    const value = typeof entered === 'string' ? entered : node.value;
    const text = value && valueText(value, type);
    const cover = text && text !== value && h('span', { key: 'cover', 'aria-hidden': 'true' }, text);
    return h('div', { class: 'covered', key: 'control' }, control, cover);
}

function textField(node, context) {
    const inputmode = { email: 'email', phone: 'tel' }[node.validationType];
    return labelled(node, context, adorned(node, typedControl('input', node, context, { inputmode })));
}

/**
 * A text input, because a number input rounds long numbers and hides what it cannot read. What is no number in the
 * reader's locale is sent after a `?`, so that the server does not read it in another way.
 */
function numberField(node, context) {
    const toValue = ({ value }) => value.trim() && (readNumber(value) ?? `?${value}`);
    const toText = text => (text[0] === '?' ? text.slice(1) : numberText(text, { isGrouped: isFixed(node, context) }));
    const onkeydown = ({ key, target }) => {
        const step = String(node.increment ?? 1);
        const sum = Number(toValue(target)) + { ArrowUp: 1, ArrowDown: -1 }[key] * Number(step);
        if (target.readOnly || !(Math.abs(sum) < 1e12)) return;
        const next = String(Number(sum.toPrecision(15)));
        target.value = numberText(next);
        enter(node, context, next, next, { isTyping: true });
    };
    const control = typedControl('input', node, context, { inputmode: 'decimal', toValue, toText, onkeydown });
    const shown = isFixed(node, context) ? control : covered(node, context, control, 'number');
    return labelled(node, context, adorned(node, shown));
}

function dateField(node, context) {
    const { subtype = 'date', dateLabel, timeLabel } = node;
    const control = typedControl('input', node, context, {
        type: { time: 'time', datetime: 'datetime-local' }[subtype] ?? 'date',
        step: subtype !== 'date' && Number(node.timeInterval) > 0 && node.timeInterval * 60,
        toValue: input => (input.validity.badInput ? '?' : serializedMoment(input.value, node)),
        toText: text => localMoment(text, subtype),
    });
    const labels = [subtype !== 'time' && dateLabel, subtype !== 'date' && timeLabel].filter(Boolean);
    return labelled(node, context, covered(node, context, control, subtype), labels.join(', ') || node.label);
}

// MARK: Choices

const tick = (node, context, type, label, checked, onchange) =>
    h(
        'label',
        { class: 'form-tick' },
        h('input', {
            ...described(node, context),
            type,
            name: node.id,
            disabled: isFixed(node, context),
            changed: input => (input.checked = checked),
            onchange: event => onchange(event.target.checked),
        }),
        h('span', null, label),
    );

function checkbox(node, context) {
    const control = tick(node, context, 'checkbox', title(node), node.value, is => enter(node, context, is, is));
    return h('div', { class: 'form-field' }, control, notes(node, context));
}

/** @param {string[]} chosen the options' values, as JSON */
function choose(node, context, chosen) {
    const values = chosen.map(json => new JSONText(json));
    enter(node, context, ['radio', 'select'].includes(node.type) ? (values[0] ?? null) : values, chosen);
}

const without = (node, json) => node.value.filter(other => other !== json);
const labelOf = (node, json) => node.options.find(option => option.json === json)?.label ?? '';

function tickList(node, context) {
    const type = node.type === 'radio' ? 'radio' : 'checkbox';
    const option = ({ label, json }) =>
        tick(node, context, type, label, node.value.includes(json), isChosen =>
            choose(node, context, [...(type === 'radio' ? [] : without(node, json)), ...(isChosen ? [json] : [])]),
        );
    const legend = h('legend', null, title(node));
    return h('fieldset', { class: 'form-field' }, legend, node.options.map(option), notes(node, context));
}

/** An input that suggests options. `found` gets the one whose label was entered, if any. */
function optionSearch(node, context, options, text, found) {
    const read = ({ target }) => {
        const typed = target.value.trim().toLowerCase();
        const matching = typed ? options.filter(option => option.label.toLowerCase().includes(typed)) : [];
        const exact = matching.find(option => option.label.toLowerCase() === typed);
        target.value = found(exact ?? (matching.length === 1 ? matching[0] : undefined));
    };
    return [
        h('input', {
            ...controlProps(node, context),
            list: `${node.id}-options`,
            autocomplete: 'off',
            placeholder: !isFixed(node, context) && t('input.search'),
            disabled: isFixed(node, context),
            changed: showing(text),
            onchange: read,
            onkeydown: event => event.key === 'Enter' && read(event),
        }),
        h('datalist', { id: `${node.id}-options` }, options.map(({ label }) => h('option', { value: label }))),
    ];
}

function select(node, context) {
    const [chosen = ''] = node.value;
    if (node.searchable) {
        const found = option => {
            choose(node, context, option ? [option.json] : []);
            return option?.label ?? '';
        };
        return labelled(node, context, optionSearch(node, context, node.options, labelOf(node, chosen), found));
    }
    const control = h(
        'select',
        {
            ...controlProps(node, context),
            disabled: isFixed(node, context),
            changed: input => input.value === chosen || (input.value = chosen),
            onchange: ({ target }) => choose(node, context, target.value ? [target.value] : []),
        },
        h('option', { value: '' }, isFixed(node, context) ? '' : t('input.choose')),
        node.options.map(({ label, json }) => h('option', { value: json }, label)),
    );
    return labelled(node, context, control);
}

function removeButton(node, name, remove) {
    const onclick = () => {
        remove();
        document.getElementById(node.id)?.focus();
    };
    return button('×', onclick, { kind: 'plain is-remove', 'aria-label': t('input.remove-named', { name }) });
}

function tagList(node, context) {
    const tag = json =>
        h(
            'li',
            { key: json },
            labelOf(node, json),
            !isFixed(node, context) &&
                removeButton(node, labelOf(node, json), () => choose(node, context, without(node, json))),
        );
    const found = option => {
        if (option) choose(node, context, [...node.value, option.json]);
        return '';
    };
    const open = node.options.filter(option => !node.value.includes(option.json));
    return labelled(node, context, [
        node.value.length > 0 && h('ul', { class: 'form-tags' }, node.value.map(tag)),
        optionSearch(node, context, open, '', found),
    ]);
}

// MARK: Files

function filePicker(node, context) {
    const { draft } = context;
    const keep = files => enter(node, context, files, files);
    const onchange = async ({ target }) => {
        const files = [...target.files];
        target.value = '';
        const stored = await draft.upload(node.id, files);
        draft.visited.add(node.id);
        // Another upload may have ended meanwhile.
        const before = valueAt(context.values(), node.path) ?? node.value;
        if (stored.length > 0) keep([...(node.multiple ? before : []), ...stored]);
    };
    const isEditable = !isFixed(node, context);
    const remove = (file, name) => removeButton(node, name, () => keep(node.value.filter(other => other !== file)));
    const input = h('input', {
        ...controlProps(node, context),
        type: 'file',
        accept: node.accept,
        multiple: node.multiple,
        onchange,
    });
    return labelled(node, context, [
        isEditable && input,
        draft.uploads.has(node.id) && h('small', { role: 'status' }, t('input.uploading')),
        (node.value.length > 0 || !isEditable) && fileList(node.value, draft, { action: isEditable && remove }),
    ]);
}

export const fields = {
    textfield: textField,
    textarea: (node, context) => labelled(node, context, typedControl('textarea', node, context, { rows: 4 })),
    number: numberField,
    datetime: dateField,
    checkbox,
    radio: tickList,
    checklist: tickList,
    select,
    taglist: tagList,
    filepicker: filePicker,
};
