// The instances that the reader has started, with their state and current step.

import { h } from '../element.mjs';
import { detailText } from '../form/values.mjs';
import { listTable } from '../list-table.mjs';
import { filterBar, pageAt, pager, setFilter } from '../lists.mjs';
import { choice, heading, link, moment, stateSign } from '../parts.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';

/**
 * @typedef {object} OwnRequest
 * @property {string} processInstanceKey
 * @property {string} processDefinitionId
 * @property {?string} processDefinitionName
 * @property {?string} businessId
 * @property {string} state
 * @property {boolean} hasIncident
 * @property {string[]} steps
 * @property {?string} outcome
 * @property {?string} ending
 * @property {{label: string, value: string, type: string}[]} details
 * @property {string} startDate
 * @property {?string} endDate
 */

export const requestsPath = '/thalweg/v1/inbox/requests';

const states = new Map([
    ['open', { $in: ['ACTIVE', 'SUSPENDED'] }],
    ['ended', { $in: ['COMPLETED', 'TERMINATED'] }],
]);
const sorts = {
    'requests.request': 'processDefinitionName',
    'column.state': 'state',
    'column.started': 'startDate',
    'requests.ended': 'endDate',
};

/** @param {OwnRequest} request */
export const processName = request => request.processDefinitionName ?? request.processDefinitionId;

/** @param {OwnRequest} request */
export const titleOf = request => request.details.map(detailText).join(' · ') || processName(request);

/** @param {OwnRequest} request */
export const requestSign = ({ ending, hasIncident, state }) =>
    ending ? stateSign(ending, 'step') : stateSign(hasIncident ? 'INCIDENT' : state);

/** @param {OwnRequest} request */
function nameOf(request) {
    const { processInstanceKey: key, businessId, details } = request;
    const note = details.length > 0 ? [processName(request), businessId] : [businessId ?? key];
    const title = link(titleOf(request), linkTo('request', key));
    return h('span', null, title, ' ', h('small', null, note.filter(Boolean).join(' · ')));
}

/** @param {any} console */
function view(console) {
    const { data, now, route } = console;
    const options = [['', t('filter.any')], ...[...states.keys()].map(name => [name, t(`requests.${name}`)])];
    /** @type {{title: string, cell: (request: OwnRequest) => unknown}[]} */
    const columns = [
        { title: t('requests.request'), cell: nameOf },
        { title: t('column.state'), cell: requestSign },
        { title: t('requests.step'), cell: request => request.outcome ?? (request.steps.join(', ') || '–') },
        { title: t('column.started'), cell: request => moment(request.startDate, now) },
        { title: t('requests.ended'), cell: request => (request.endDate ? moment(request.endDate, now) : '–') },
    ];
    const title = t('page.requests');
    /** @param {object} request */
    const key = request => /** @type {OwnRequest} */ (request).processInstanceKey;
    const paging = pager(route, data);
    const list = { title, columns, items: data.items, key, sorts, paging, empty: t('requests.none') };
    const mayStart = mayOnInstances(console, 'CREATE', undefined);
    const start = mayStart && h('a', { class: 'button', href: linkTo('new') }, t('page.new'));
    return [
        heading({ title, above: undefined, below: undefined, actions: start }),
        filterBar(choice(t('column.state'), route.query.state ?? '', options, setFilter(console, 'state'))),
        listTable(console, list),
    ];
}

/**
 * @param {any} reader
 * @param {{route: {query: {state: string, after: string, before: string, sort: string}}}} console
 */
const load = (reader, { route: { query } }) =>
    reader.search(`${requestsPath}/search`, { state: states.get(query.state) }, pageAt(query, 'startDate'));

export default { title: () => t('page.requests'), load, view, every: 10_000 };
