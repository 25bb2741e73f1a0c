// The controls of a panel of properties, for models, forms and decisions alike.

import { h } from '../element.mjs';
import { numberText, readNumber } from '../locale.mjs';
import { button, choice, field, suggested, word } from '../parts.mjs';
import { hasText, t } from '../text.mjs';

function pairRows({ label, value: rows, columns = ['modeler.pair-name', 'modeler.pair-value'] }, set) {
    const cell = (row, index, column) =>
        h('input', {
            value: row[column],
            class: 'is-code',
            spellcheck: 'false',
            placeholder: t(columns[column]),
            'aria-label': `${t(columns[column])} ${index + 1}`,
            oninput: ({ target }) =>
                set({ index, values: row.map((old, at) => (at === column ? target.value : old)) }, true),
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
        );
    return h(
        'fieldset',
        null,
        h('legend', null, label),
        rows.map(line),
        button(t('modeler.add-row'), () => set({ index: rows.length, values: ['', ''] }), { kind: 'plain' }),
    );
}

function textControl({ name, label, hint, value, control: kind, isLate, suggestions }, set) {
    const isNumber = kind === 'number';
    const shown = isNumber ? numberText(value) : value;
    const read = text => (isNumber && !text.startsWith('=') ? (readNumber(text) ?? (text && '?')) : text);
    // An id or a number is checked when it is complete. One that is refused goes back to what it was.
    const onchange = ({ target }) => set(read(target.value.trim())) || (target.value = shown);
    const list = suggestions && `suggested-${encodeURIComponent(name)}`;
    const props = {
        value: shown,
        list,
        'data-property': name,
        class: kind !== 'lines' && kind !== 'text' && 'is-code',
        autocomplete: 'off',
        spellcheck: 'false',
        ...(isLate || isNumber
            ? { onchange, 'data-late': true }
            : { oninput: ({ target }) => set(target.value, true) }),
    };
    const hasLines = kind === 'lines' || kind === 'code';
    const input = hasLines ? h('textarea', { rows: name === 'name' ? 1 : 2, ...props }) : h('input', props);
    return [field(label, input, hint), suggested(list, suggestions)];
}

/**
 * @param {object} property has a `name`, which finds its texts unless it has a `label` and a `hint`, and a `value`.
 *     It may have `options`, whose texts are in `group`; `suggestions`; `isLate`; and a `control`: `text`, `lines`,
 *     `code`, `number` (as JSON, an expression, or `?` for neither), `flag` or `pairs`
 * @param {(value: *, isTyping?: boolean) => boolean} set
 */
export function control(property, set) {
    const { name, value, control: kind, options, group = 'option' } = property;
    const label = property.label ?? t(`property.${name}`);
    const hint = property.hint ?? (hasText(`hint.${name}`) && t(`hint.${name}`));
    const text = option => (hasText(`${group}.${option}`) ? word(group, option) : option.replace(/^=/, '') || '–');
    if (options) return choice(label, value, options.map(option => [option, text(option)]), set, hint);
    if (kind === 'pairs') return pairRows({ ...property, label }, set);
    if (kind !== 'flag') return textControl({ ...property, label, hint }, set);
    const onchange = ({ target }) => set(target.checked);
    return h('label', { class: 'flag' }, h('input', { type: 'checkbox', checked: value, onchange }), ' ', label);
}
