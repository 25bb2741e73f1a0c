// Filters a list of instances or runs by the values of several variables. The address has them in `variables`.

import { h } from './element.mjs';
import { formButton } from './forms.mjs';
import { isJSON } from './json.mjs';
import { containing, setFilter } from './lists.mjs';
import { numberText, readNumber } from './locale.mjs';
import { t } from './text.mjs';

const signs = { is: '=', 'is-not': '≠', contains: '∋' };

/** @returns {[name: string, operator: string, ...values: string[]][]} values are JSON, except for `contains` */
function conditionsIn(query) {
    const all = isJSON(query.variables ?? '') ? JSON.parse(query.variables) : [];
    const isCondition = one => Array.isArray(one) && one.length > 2 && Object.hasOwn(signs, one[1]);
    return Array.isArray(all) ? all.filter(isCondition).map(one => one.map(String)) : [];
}

/** What was typed may be a number, other JSON or a text, and finds each of them. */
export function conditionOf(name, operator, typed) {
    const text = typed.trim();
    if (operator === 'contains') return [name, operator, text];
    const json = readNumber(text) ?? (isJSON(text) && !/^[-\d]/.test(text) ? text : undefined);
    return [name, operator, ...[json, JSON.stringify(text)].filter(Boolean)];
}

/** For the property `variables` of a search. */
export const variableConditions = query =>
    conditionsIn(query).map(([name, operator, ...values]) => ({
        name,
        value: { is: { $in: values }, 'is-not': { $notIn: values }, contains: containing(values[0]) }[operator],
    }));

/**
 * The conditions as chips, and a button that adds one.
 * @param {string[]} [names] to suggest
 */
export function variableFilter(console, title, names) {
    const all = conditionsIn(console.route.query);
    const set = next => setFilter(console, 'variables')(next.length > 0 ? JSON.stringify(next) : undefined);
    const chip = ([name, operator, value], index) => {
        const text = `${name} ${signs[operator]} ${operator === 'contains' ? value : numberText(value)}`;
        const onclick = () => set(all.filter((_, other) => other !== index));
        const label = t('filter.remove', { name: text });
        return h('button', { type: 'button', class: 'chip', onclick, 'aria-label': label }, `${text} ×`);
    };
    const operators = Object.keys(signs).map(operator => [operator, t(`condition.${operator}`)]);
    const addition = {
        title,
        confirm: t('condition.add'),
        fields: [
            { name: 'name', label: t('column.name'), suggestions: names },
            { name: 'operator', label: t('condition.operator'), options: operators },
            { name: 'value', label: t('condition.value') },
        ],
        send: async ({ name, operator, value }) => conditionOf(name.trim(), operator, value),
        then: condition => set([...all, condition]),
    };
    return h('div', { class: 'actions', key: 'variables' }, all.map(chip), formButton(console, addition));
}
