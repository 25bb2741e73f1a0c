// The controls of a panel of properties, for models, forms and decisions alike.

import { h } from '../element.mjs';
import { numberText, readNumber } from '../locale.mjs';
import { button, choice, field, suggested, word } from '../parts.mjs';
import { hasText, t } from '../text.mjs';
import { expressionField, fieldNotes } from './expression.mjs';
import { notesByText, notesOf } from './notes.mjs';

/**
 * What the controls of some properties need: the `draft`, and the `notesOf` a text.
 * @param {Array<string | undefined>} ids under which the server's findings name their element
 */
export function contextOf(draft, ids, properties) {
    const own = notesOf(draft.report).filter(note => note.elementId && ids.includes(note.elementId));
    const fieldsOf = ({ value, isFEEL }) =>
        [value].flat(2).flatMap(text => (typeof text === 'string' ? { text, isFEEL } : []));
    return { draft, notesOf: notesByText(own, properties.flatMap(fieldsOf)) };
}

function pairRows({ label, value: rows, columns = ['modeler.pair-name', 'modeler.pair-value'] }, set, context) {
    const cell = (row, index, column) =>
        expressionField(context.draft, {
            value: row[column],
            set: text => set({ index, values: row.map((old, at) => (at === column ? text : old)) }, true),
            isLine: column === 0,
            notes: context.notesOf(row[column]),
            placeholder: t(columns[column]),
            'aria-label': `${t(columns[column])} ${index + 1}`,
        });
    const line = (row, index) =>
        h(
            'div',
            { class: 'pair', key: index },
            [0, 1].map(column => cell(row, index, column)),
            button('×', () => set({ index }), {
                kind: 'plain',
                'aria-label': t('modeler.remove-row', { row: index + 1 }),
            }),
            fieldNotes(context.notesOf(row[1])),
        );
    return h(
        'fieldset',
        null,
        h('legend', null, label),
        rows.map(line),
        button(t('modeler.add-row'), () => set({ index: rows.length, values: ['', ''] }), { kind: 'plain' }),
    );
}

/** For an id, a number, or one of some names. */
function lineControl({ name, label, hint, value, control: kind, isLate, suggestions }, set) {
    const isNumber = kind === 'number';
    const shown = isNumber ? numberText(value) : value;
    const read = text => (isNumber && !text.startsWith('=') ? (readNumber(text) ?? (text && '?')) : text);
    // An id or a number is checked when it is complete. One that is refused goes back to what it was.
    const onchange = ({ target }) => set(read(target.value.trim())) || (target.value = shown);
    const list = suggestions && `suggested-${encodeURIComponent(name)}`;
    const input = h('input', {
        value: shown,
        list,
        'data-property': name,
        class: 'is-code',
        autocomplete: 'off',
        spellcheck: 'false',
        ...(isLate || isNumber
            ? { onchange, 'data-late': true }
            : { oninput: ({ target }) => set(target.value, true) }),
    });
    return [field(label, input, hint), suggested(list, suggestions)];
}

function textControl(property, set, { draft, notesOf: notesOfText }) {
    const { name, label, hint, value, control: kind, isFEEL, suggestions } = property;
    const isLate = property.isLate || kind === 'number';
    const notes = notesOfText(value);
    // An input would drop line breaks. A field that changed its kind while it is typed in would lose the focus.
    const isPlain = isLate ? !value.startsWith('=') && name !== 'computed-options' : Boolean(suggestions);
    if (isPlain && !value.includes('\n')) return [lineControl(property, set), fieldNotes(notes)];
    const read = text => (kind === 'number' && !text.startsWith('=') ? (readNumber(text) ?? (text && '?')) : text);
    const area = expressionField(draft, {
        value,
        set: text => set(read(text), !isLate),
        isFEEL,
        isLate,
        isLine: kind !== 'lines' && kind !== 'code',
        notes,
        'data-property': name,
        class: (kind === 'lines' || kind === 'text') && !value.startsWith('=') ? 'is-text' : 'is-code',
    });
    return [field(label, area, hint), fieldNotes(notes)];
}

/**
 * @param {object} property has a `name`, which finds its texts unless it has a `label` and a `hint`, and a `value`.
 *     It may have `options`, whose texts are in `group`; `suggestions`; `isLate`; `isFEEL`, if it is an expression
 *     without `=`; and a `control`: `text`, `lines`, `code`, `number` (as JSON, an expression, or `?` for neither),
 *     `flag` or `pairs`
 * @param {(value: *, isTyping?: boolean) => boolean} set
 * @param {object} context from `contextOf`
 */
export function control(property, set, context) {
    const { name, value, control: kind, options, group = 'option' } = property;
    const label = property.label ?? t(`property.${name}`);
    const hint = property.hint ?? (hasText(`hint.${name}`) && t(`hint.${name}`));
    const text = option => (hasText(`${group}.${option}`) ? word(group, option) : option.replace(/^=/, '') || '–');
    if (options) return choice(label, value, options.map(option => [option, text(option)]), set, hint);
    if (kind === 'pairs') return pairRows({ ...property, label }, set, context);
    if (kind !== 'flag') return textControl({ ...property, label, hint }, set, context);
    const onchange = ({ target }) => set(target.checked);
    return h('label', { class: 'flag' }, h('input', { type: 'checkbox', checked: value, onchange }), ' ', label);
}
