// What waits for an operator, grouped by cause.

import { h } from '../element.mjs';
import { count, counted, total } from '../figures.mjs';
import { listTable } from '../list-table.mjs';
import { advice, button, choice, errorTitle, heading, isOutcomeUnknown, moment, nothing } from '../parts.mjs';
import { mayForMany, mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { askForMany } from './bulk.mjs';
import { byCause, messagePattern, placeOf } from './causes.mjs';
import { resolveIncident, resolveLabel } from './resolution.mjs';

const readLimit = 1_000;
const shownLimit = 50;
/** Longer messages are compared by how they begin. */
const exactLength = 1_000;

async function load(reader, { route: { query } }) {
    const filter = { state: 'ACTIVE' };
    if (query.process) filter.processDefinitionId = query.process;
    if (query.element) filter.elementId = query.element;
    const { items, page } = await reader.search('/v2/incidents/search', filter, {
        limit: readLimit,
        sort: { field: 'creationTime', order: 'DESC' },
    });
    return { items, page };
}

/** Instances with an incident of this cause. */
export function affected({ first, isSameMessage }) {
    const filter = {
        tenantId: first.tenantId,
        processDefinitionId: first.processDefinitionId,
        elementId: first.elementId,
        elementInstanceState: 'ACTIVE',
        hasIncident: true,
    };
    const isExact = isSameMessage && first.errorMessage.length <= exactLength;
    filter.errorMessage = isExact ? first.errorMessage : { $like: messagePattern(first.errorMessage) };
    return filter;
}

/** What is wrong, since when, and what helps. */
function causeHead(console, cause) {
    const { first, size, latest } = cause;
    const place = linkTo('process', first.processDefinitionKey, { element: first.elementId });
    return h(
        'div',
        { class: 'cause-head' },
        h('span', { class: 'count is-bad' }, total(size)),
        h(
            'div',
            { class: 'what' },
            h('h2', null, errorTitle(first)),
            h('p', { class: 'message' }, first.errorMessage),
            h(
                'p',
                { class: 'below' },
                h('a', { href: place }, placeOf(first)),
                ' · ',
                t('incidents.latest'),
                ' ',
                moment(latest, console.now),
            ),
            h('p', { class: 'advice' }, advice(first)),
        ),
        !isOutcomeUnknown(first) &&
            mayForMany(console, 'resolve', first.processDefinitionId) &&
            button(
                total(size) === '1' ? t('incidents.resolve') : t('incidents.resolve-all', { number: total(size) }),
                () => askForMany(console, 'resolve', affected(cause)),
                { kind: 'primary' },
            ),
    );
}

function causeInstances(console, { incidents, size }) {
    const link = ({ processInstanceKey: key, elementId }) =>
        h('a', { class: 'row-link', href: linkTo('instance', key, { element: elementId }) }, key);
    return [
        listTable(console, {
            title: counted('incidents.instances', size),
            shown: shownLimit,
            isCut: size.hasMoreTotalItems,
            items: incidents,
            key: incident => incident.incidentKey,
            columns: [
                { title: t('column.instance'), cell: link },
                {
                    title: t('column.message'),
                    cell: incident => h('span', { class: 'message' }, incident.errorMessage),
                },
                { title: t('column.since'), cell: incident => moment(incident.creationTime, console.now) },
                {
                    title: t('column.actions'),
                    isUnseen: true,
                    kind: 'number',
                    cell: incident =>
                        mayOnInstances(console, 'UPDATE', incident.processDefinitionId) &&
                        button(resolveLabel(incident), () => resolveIncident(console, incident)),
                },
            ],
        }),
        incidents.length > shownLimit && h('p', { class: 'more' }, t('incidents.first', { number: shownLimit })),
    ];
}

function causeCard(console, cause) {
    const { key, size } = cause;
    const isOpen = console.local.open?.has(key) ?? false;
    const toggled = event => {
        const open = new Set(console.local.open);
        if (event.target.open) open.add(key);
        else open.delete(key);
        if (event.target.open !== isOpen) console.change({ open });
    };
    return h(
        'li',
        { class: 'card cause', key },
        causeHead(console, cause),
        h(
            'details',
            { open: isOpen, ontoggle: toggled },
            h('summary', null, counted('incidents.instances', size)),
            isOpen && causeInstances(console, cause),
        ),
    );
}

function filters(console, causes) {
    const { query } = console.route;
    const processes = [...new Set([...causes.map(cause => cause.first.processDefinitionId), query.process])].filter(
        Boolean,
    );
    return h(
        'div',
        { class: 'filters' },
        choice(
            t('filter.process'),
            query.process ?? '',
            [['', t('filter.any')], ...processes.map(id => [id, id])],
            value => console.filter({ process: value, element: undefined }),
        ),
        query.element &&
            h(
                'button',
                {
                    type: 'button',
                    class: 'chip',
                    onclick: () => console.filter({ element: undefined }),
                },
                `${t('filter.element')}: ${query.element} ×`,
            ),
    );
}

function view(console) {
    const { items, page } = console.data;
    const causes = byCause(console.data);
    return [
        heading({
            title: t('page.incidents'),
            below: items.length > 0 && t('incidents.summary', { number: total(page), count: causes.length }),
        }),
        filters(console, causes),
        page.totalItems > items.length &&
            h('p', { class: 'more' }, t('incidents.newest', { number: count(items.length) })),
        causes.length === 0
            ? nothing(t('incidents.none'))
            : h(
                  'ul',
                  { class: 'cause-list' },
                  causes.map(cause => causeCard(console, cause)),
              ),
    ];
}

export default {
    title: () => t('page.incidents'),
    load,
    view,
    every: 2_000,
    pace: 500,
    news: ({ route }) => Object.entries({ kind: 'incident', process: route.query.process }),
};
