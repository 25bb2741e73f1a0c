// The processes that are deployed, and how new ones come.

import { command } from '../api.mjs';
import { retiredAmong, retiredSign } from '../bundles.mjs';
import { h } from '../element.mjs';
import { total } from '../figures.mjs';
import { byPlace, containing, filterBar, pageAt, pager, textFilter } from '../lists.mjs';
import { field, heading, table } from '../parts.mjs';
import { may, usualTenant } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { running } from './selection.mjs';

async function load(reader, console) {
    const { query } = console.route;
    const { items, page } = await reader.search(
        '/v2/process-definitions/search',
        { isLatestVersion: true, processDefinitionId: query.id && containing(query.id) },
        { ...pageAt(query), sort: { field: 'processDefinitionId' } },
    );
    const ids = items.map(item => item.processDefinitionId);
    const [instances, incidents, retired] = await Promise.all([
        reader.tally('/v2/process-instances/search', { state: running }, 'processDefinitionId', ids),
        reader.tally('/v2/incidents/search', { state: 'ACTIVE' }, 'processDefinitionId', ids),
        retiredAmong(reader, console, items),
    ]);
    return { items, page, instances, incidents, retired };
}

const tenantOf = console => console.local.tenant ?? usualTenant(console);

const tenantChoice = console =>
    field(
        t('deploy.tenant'),
        h('input', { value: tenantOf(console), oninput: event => console.change({ tenant: event.target.value }) }),
    );

function deploy(console, files) {
    const form = new FormData();
    for (const file of files) form.append('resources', file, file.name);
    if (console.about.hasTenants) form.append('tenantId', tenantOf(console));
    return (
        files.length > 0 &&
        console.act(
            () => command('POST', '/v2/deployments', form),
            ({ deployments }) => {
                console.change({ findings: undefined });
                return t('deploy.done', { count: deployments.length });
            },
            findings => console.change({ findings }),
        )
    );
}

function deployment(console) {
    const over = isOver => event => {
        event.preventDefault();
        if (Boolean(console.local.isOver) !== isOver) console.change({ isOver });
    };
    return h(
        'label',
        {
            class: `drop${console.local.isOver ? ' is-over' : ''}`,
            ondragover: over(true),
            ondragleave: over(false),
            ondrop: event => {
                over(false)(event);
                deploy(console, [...event.dataTransfer.files]);
            },
        },
        h('span', null, h('strong', null, t('deploy.title')), ' ', t('deploy.hint')),
        h('input', {
            type: 'file',
            multiple: true,
            accept: '.bpmn,.xml',
            class: 'unseen',
            onchange: event => {
                deploy(console, [...event.target.files]);
                event.target.value = '';
            },
        }),
    );
}

function view(console) {
    const { items, instances, incidents } = console.data;
    const isFiltered = Object.keys(console.route.query).length > 0;
    const mayDeploy = may(console, 'RESOURCE CREATE');
    const number = (counts, id, query, kind) =>
        counts.get(id)
            ? h(
                  'a',
                  { class: `count ${kind}`, href: linkTo('instances', undefined, { process: id, ...query }) },
                  total(counts.get(id)),
              )
            : h('span', { class: 'none' }, '0');
    return [
        heading({
            title: t('page.processes'),
            actions: mayDeploy && console.about.hasTenants && tenantChoice(console),
        }),
        mayDeploy && deployment(console),
        console.local.findings && h('p', { class: 'problem', role: 'alert' }, console.local.findings),
        (isFiltered || items.length > 0) && filterBar(textFilter(console, 'id', t('column.id'))),
        table({
            title: t('page.processes'),
            items,
            key: item => item.processDefinitionKey,
            empty: t(isFiltered ? 'resource.no-match' : 'processes.none'),
            columns: [
                {
                    title: t('column.name'),
                    cell: item => [
                        h(
                            'a',
                            { class: 'row-link', href: linkTo('process', item.processDefinitionKey) },
                            item.name ?? item.processDefinitionId,
                        ),
                        ' ',
                        retiredSign(console, item),
                    ],
                },
                { title: t('column.id'), cell: item => h('code', null, item.processDefinitionId) },
                ...(console.about.hasTenants ? [{ title: t('column.tenant'), cell: item => item.tenantId }] : []),
                { title: t('column.version'), kind: 'number', cell: item => item.version },
                {
                    title: t('column.running'),
                    kind: 'number',
                    cell: item => number(instances, item.processDefinitionId, {}, 'is-active'),
                },
                {
                    title: t('column.incidents'),
                    kind: 'number',
                    cell: item => number(incidents, item.processDefinitionId, { incident: 'true' }, 'is-bad'),
                },
            ],
        }),
        pager(console.route, console.data, byPlace),
    ];
}

export default {
    title: () => t('page.processes'),
    load,
    view,
    every: 2_000,
    pace: 600,
    news: () => [['kind', 'process,instance,incident']],
};
