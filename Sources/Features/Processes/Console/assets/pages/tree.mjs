// The element instances of an instance, each within its sub-process or loop. What is closed is not loaded.

import { h } from '../element.mjs';
import { total } from '../figures.mjs';
import { card, stateSign } from '../parts.mjs';
import { t } from '../text.mjs';

const shown = 30;
const openLimit = 10;
const scopeTypes = ['SUB_PROCESS', 'EVENT_SUB_PROCESS', 'AD_HOC_SUB_PROCESS', 'MULTI_INSTANCE_BODY'];

/** What is in the instance and in the scopes that are open, by their keys; nothing for a model without any. */
export async function loadTree(reader, { local }, key, model) {
    const isScope = element => element.family === 'activity' && (element.loop || element.children.length > 0);
    if (![...(model?.elements.values() ?? [])].some(isScope)) return undefined;
    const inside = async scope => {
        const filter = { processInstanceKey: key, elementInstanceScopeKey: scope };
        const page = { limit: shown, sort: { field: 'elementInstanceKey' } };
        return [scope, await reader.search('/v2/element-instances/search', filter, page)];
    };
    return new Map(await Promise.all([key, ...(local.scopes ?? [])].map(inside)));
}

function branch(console, found, scope) {
    if (!found.has(scope)) return h('p', { class: 'more' }, t('loading'));
    const { items, page } = found.get(scope);
    const open = console.local.scopes ?? [];
    const line = item => {
        const key = item.elementInstanceKey;
        const name = [stateSign(item.hasIncident ? 'INCIDENT' : item.state), ' ', item.elementName ?? item.elementId];
        if (!scopeTypes.includes(item.type) && !item.type.endsWith('INNER_INSTANCE')) return h('li', { key }, name);
        const isOpen = open.includes(key);
        const toggled = event => {
            if (event.target.open === isOpen) return;
            console.reload({
                scopes: isOpen ? open.filter(other => other !== key) : [...open, key].slice(-openLimit),
            });
        };
        const inner = isOpen && branch(console, found, key);
        return h('li', { key }, h('details', { open: isOpen, ontoggle: toggled }, h('summary', null, name), inner));
    };
    const more = page.totalItems > items.length && t('tree.first', { shown, number: total(page) });
    return h('ul', { class: 'tree' }, items.map(line), more && h('li', { class: 'more', key: 'more' }, more));
}

export const tree = (console, { tree: found, instance }) =>
    found && card(t('tree.title'), branch(console, found, instance.processInstanceKey));
