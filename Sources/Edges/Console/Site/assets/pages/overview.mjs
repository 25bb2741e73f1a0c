// How everything is: what runs, what waits for people, and what comes next.

import { h } from '../element.mjs';
import { total } from '../figures.mjs';
import { card, columns, heading, moment, nothing, table } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { byCause, causeRow } from './causes.mjs';
import { running } from './selection.mjs';

const shownRows = 6;

async function load(reader) {
    const latest = { isLatestVersion: true };
    const [instances, affected, incidents, tasks, definitions, timers, members] = await Promise.all([
        reader.count('/v2/process-instances/search', { state: running }),
        reader.count('/v2/process-instances/search', { state: running, hasIncident: true }),
        reader.search(
            '/v2/incidents/search',
            { state: 'ACTIVE' },
            {
                limit: 200,
                sort: { field: 'creationTime', order: 'DESC' },
            },
        ),
        reader.count('/v2/user-tasks/search', { state: 'CREATED' }),
        reader.search('/v2/process-definitions/search', latest, {
            limit: 200,
            sort: { field: 'processDefinitionId' },
        }),
        reader.search('/thalweg/v1/timers/search', {}, { limit: shownRows, sort: { field: 'dueAt' } }),
        // Not every reader may see the cluster.
        reader.get('/thalweg/v1/cluster/members').catch(error => {
            if (error.status !== 403) throw error;
        }),
    ]);
    const ids = definitions.items.map(definition => definition.processDefinitionId);
    const load = await reader.tally('/v2/process-instances/search', { state: running }, 'processDefinitionId', ids);
    return { instances, affected, incidents, tasks, definitions, timers, members, load };
}

const figure = (title, page, address, isBad) =>
    h(
        'a',
        {
            class: `figure${isBad && page.totalItems > 0 ? ' is-bad' : ''}`,
            href: address,
            key: title,
        },
        h('strong', null, total(page)),
        h('span', null, title),
    );

function busiest({ definitions, load }) {
    const names = new Map(
        definitions.items.map(item => [item.processDefinitionId, item.name ?? item.processDefinitionId]),
    );
    const rows = [...load].sort((a, b) => b[1].totalItems - a[1].totalItems).slice(0, shownRows);
    const most = rows[0]?.[1].totalItems ?? 1;
    return card(
        t('overview.busiest'),
        rows.length === 0
            ? nothing(t('overview.idle'))
            : h(
                  'ul',
                  { class: 'bars' },
                  rows.map(([id, page]) =>
                      h(
                          'li',
                          { key: id },
                          h(
                              'a',
                              {
                                  href: linkTo('instances', undefined, { process: id }),
                              },
                              h('span', { class: 'name' }, names.get(id) ?? id),
                              h('span', { class: 'number' }, total(page)),
                              h('span', {
                                  class: 'bar',
                                  style: { width: `${Math.max(1, (page.totalItems / most) * 100)}%` },
                              }),
                          ),
                      ),
                  ),
              ),
    );
}

function next({ timers }, now) {
    return card(
        t('overview.timers'),
        table({
            title: t('overview.timers'),
            items: timers.items,
            key: timer => timer.timerKey,
            empty: t('overview.no-timers'),
            columns: [
                { title: t('column.due'), cell: timer => moment(timer.dueAt, now) },
                { title: t('column.element'), cell: timer => timer.elementId },
                {
                    title: t('column.instance'),
                    cell: timer =>
                        timer.processInstanceKey
                            ? h('a', { href: linkTo('instance', timer.processInstanceKey) }, timer.processInstanceKey)
                            : t('overview.starts'),
                },
            ],
        }),
    );
}

function nodes({ members }) {
    if (!members) return undefined;
    return card(
        t('overview.nodes'),
        h(
            'ul',
            { class: 'nodes' },
            members.items.map(member =>
                h(
                    'li',
                    {
                        key: member.nodeId,
                        class: member.isConnected ? 'is-sound' : 'is-gone',
                    },
                    h('span', { class: 'light', 'aria-hidden': 'true' }),
                    h('strong', null, t('cluster.node', { node: member.nodeId })),
                    h(
                        'span',
                        null,
                        member.isConnected
                            ? t(member.leads.length > 0 ? 'cluster.leads' : 'cluster.follows')
                            : t('cluster.away'),
                    ),
                ),
            ),
        ),
        h('p', { class: 'more' }, h('a', { href: '#/cluster' }, t('overview.cluster'))),
    );
}

function view({ data, now, status }) {
    const causes = byCause(data.incidents);
    const reason = status.data?.notReadyReason ?? status.data?.stateReason;
    return [
        heading({
            title: t('page.overview'),
            below: reason ?? t(data.incidents.items.length > 0 ? 'overview.waiting' : 'overview.well'),
        }),
        h(
            'div',
            { class: 'figures', key: 'figures' },
            figure(t('overview.running'), data.instances, '#/instances'),
            figure(t('overview.affected'), data.affected, linkTo('instances', undefined, { incident: 'true' }), true),
            figure(t('overview.incidents'), data.incidents.page, '#/incidents', true),
            figure(t('overview.tasks'), data.tasks, '#/tasks'),
        ),
        columns(
            [
                card(
                    t('overview.causes'),
                    causes.length === 0
                        ? nothing(t('incidents.none'))
                        : h(
                              'ul',
                              { class: 'causes' },
                              causes.slice(0, shownRows).map(cause => causeRow(cause, now)),
                          ),
                ),
            ],
            [busiest(data), next(data, now), nodes(data)],
        ),
    ];
}

export const overviewPage = { title: () => t('page.overview'), load, view };
