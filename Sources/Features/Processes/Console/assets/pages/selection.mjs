// What the filters of the instances page mean to the API.

import { typedJSON } from '../json.mjs';
import { utcText } from '../locale.mjs';
import { variableConditions } from '../variable-filter.mjs';

/** States of instances that have not ended. */
export const running = { $in: ['ACTIVE', 'SUSPENDED'] };

const states = {
    running,
    active: 'ACTIVE',
    suspended: 'SUSPENDED',
    completed: 'COMPLETED',
    terminated: 'TERMINATED',
    all: undefined,
};
export const stateNames = Object.keys(states);

/** What was typed into the search field: a key, `variable = value`, or the beginning of a business id. */
export function searched(text) {
    if (!text) return {};
    if (/^\d{4,}$/.test(text)) return { $or: [{ processInstanceKey: text }, { businessId: text }] };
    const [, name, value] = text.match(/^([^\s=]+)\s*=\s*(.+)$/s) ?? [];
    if (name) return { variables: [{ name, value: typedJSON(value).text }] };
    const escaped = text.replace(/[\\*?]/g, '\\$&');
    return { businessId: { $like: `${escaped}*` } };
}

/**
 * The filter that the address of the instances page stands for.
 * @param {Record<string, string>} query
 */
export function instanceFilter(query) {
    const filter = searched(query.search);
    // Whoever looks for one instance wants it in whatever state it is.
    const name = query.state ?? (query.search ? 'all' : 'running');
    const state = Object.hasOwn(states, name) ? states[name] : running;
    if (state) filter.state = state;
    if (query.process) filter.processDefinitionId = query.process;
    if (query.version) filter.processDefinitionVersion = Number(query.version);
    if (query.incident) filter.hasIncident = query.incident === 'true';
    if (query.element) {
        filter.elementId = query.element;
        filter.elementInstanceState = 'ACTIVE';
    }
    const variables = [...(filter.variables ?? []), ...variableConditions(query)];
    if (variables.length > 0) filter.variables = variables;
    return { ...filter, ...startFilter(query) };
}

/** The times `from` and `until` of an address, which are in the reader's zone. */
export function startFilter({ from, until }) {
    const bounds = { ...(from && { $gte: utcText(from) }), ...(until && { $lte: utcText(until) }) };
    return from || until ? { startDate: bounds } : {};
}
