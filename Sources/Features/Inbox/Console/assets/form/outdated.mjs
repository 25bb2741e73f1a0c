// Tells the reader which of a task's values have changed since they began to fill in its form.

import { lineChanges } from '../difference.mjs';
import { h } from '../element.mjs';
import { numberText } from '../locale.mjs';
import { button } from '../parts.mjs';
import { t } from '../text.mjs';

/** The components that hold a value or rows, by their paths. */
const byPath = (nodes = []) =>
    nodes.flatMap(node => (node.type === 'group' ? byPath(node.components) : [[node.path?.join('.'), node]]));

const valueText = json => (json.startsWith('"') ? JSON.parse(json) : json === 'null' ? '–' : numberText(json));

/** A line for each field, and one for each row of a list. */
function linesOf(shown, nodes, path = []) {
    return Object.entries(shown).flatMap(([name, value]) => {
        const place = [...path, name];
        const node = new Map(byPath(nodes)).get(place.join('.'));
        const label = node?.label ?? node?.dateLabel ?? place.join('.');
        if (typeof value === 'string') return [`${label}: ${valueText(value)}`];
        if (!Array.isArray(value)) return linesOf(value, nodes, place);
        return value.map(row => `${label} › ${linesOf(row, node?.rows?.[0]?.components).join(' · ')}`);
    });
}

/** The form cannot be submitted until the reader has confirmed this. */
export function outdatedNotice(draft) {
    const { outdated, base, form } = draft;
    if (!outdated) return undefined;
    const names = Object.keys(outdated).filter(name => Object.hasOwn(base, name));
    const textOf = shown => linesOf(Object.fromEntries(names.map(name => [name, shown[name]])), form.components);
    const confirm = () => {
        Object.assign(draft, { outdated: undefined, problem: undefined });
        draft.touched();
    };
    return h(
        'div',
        { key: 'outdated', class: 'outdated' },
        h('p', { class: 'banner', role: 'alert' }, t('draft.outdated')),
        lineChanges(textOf(outdated).join('\n'), textOf(base).join('\n')),
        h('p', { class: 'actions' }, button(t('draft.checked'), confirm)),
    );
}
