// The editor for the variables of a task or a process that has no form.

import { h } from '../element.mjs';
import { spread, typedJSON } from '../json.mjs';
import { numberText, readNumber } from '../locale.mjs';
import { button, field } from '../parts.mjs';
import { t } from '../text.mjs';
import { emptyValues } from './draft.mjs';
import { valueText } from './values.mjs';

/** What is wrong with the name of a variable that was added. */
function errorOf(row, draft) {
    const name = row.name.trim();
    if (!name) return row.text && t('rule.required');
    const others = [...(draft.form.variables ?? []), ...draft.added.filter(other => other !== row)];
    return others.some(other => other.name.trim() === name) && t('rule.twice');
}

/** A number that is there is edited as the reader writes numbers. Everything else is JSON. */
const isNumber = (draft, name) => /^-?\d/.test(draft.form.variables.find(one => one.name === name)?.json);

const isMisread = (draft, name) =>
    isNumber(draft, name) && draft.edited.has(name) && readNumber(draft.edited.get(name)) === undefined;

export const hasPlainErrors = draft =>
    draft.added.some(row => errorOf(row, draft)) || [...draft.edited.keys()].some(name => isMisread(draft, name));

/** Only what was changed or added. */
export function plainValues(draft) {
    const values = emptyValues();
    const added = draft.added.map(({ name, text }) => [name.trim(), text]).filter(([name]) => name);
    for (const [name, text] of draft.edited) values[name] = typedJSON(isNumber(draft, name) ? readNumber(text) : text);
    for (const [name, text] of added) values[name] = typedJSON(text);
    return values;
}

const valueInput = (text, readonly, typed) =>
    h('textarea', {
        value: text,
        readonly,
        rows: Math.min(10, text.split('\n').length),
        spellcheck: 'false',
        oninput: event => typed(event.target.value),
    });

export function plainEditor(draft, isLocked) {
    const drawing = change => value => {
        change(value);
        draft.touched();
    };
    const known = ({ name, json }) => {
        if (json === null) return field(name, h('small', null, t('input.too-long')));
        const typed = drawing(text => draft.edited.set(name, text));
        const value = valueInput(draft.edited.get(name) ?? valueText(spread(json), 'figure'), isLocked, typed);
        const error = isMisread(draft, name) && t('rule.number', { example: numberText('1234.5') });
        return h('div', { key: name }, field(name, value), error && h('p', { class: 'form-error' }, error));
    };
    const added = row => {
        const error = draft.wasSubmitted && errorOf(row, draft);
        const name = h('input', {
            value: row.name,
            autocomplete: 'off',
            'aria-invalid': String(Boolean(error)),
            mount: input => input.focus(),
            oninput: drawing(event => (row.name = event.target.value)),
        });
        const typed = drawing(text => (row.text = text));
        const remove = drawing(() => draft.added.splice(draft.added.indexOf(row), 1));
        return h(
            'div',
            { class: 'form-row form-line', key: row.key },
            h('div', null, field(t('variables.name'), name), error && h('p', { class: 'form-error' }, error)),
            h('div', null, field(t('variables.value'), valueInput(row.text, false, typed))),
            button('×', remove, { 'aria-label': t('input.remove') }),
        );
    };
    const add = drawing(() => draft.added.push({ name: '', text: '', key: performance.now() }));
    const variables = draft.form.variables ?? [];
    return [
        h('p', { class: 'form-title' }, t('variables.title')),
        variables.map(known),
        isLocked && variables.length === 0 && h('p', { class: 'none' }, t('variables.none')),
        !isLocked && [
            draft.added.map(added),
            h('p', { key: 'add' }, button(t('variables.add'), add), ' ', h('small', null, t('input.plain-hint'))),
        ],
    ];
}
