// The runs of all bundles, the newest first.

import { allBundles, onNews, runColumns, runFilters, searchRuns } from '../bundles.mjs';
import { h } from '../element.mjs';
import { counted } from '../figures.mjs';
import { filterBar, pageAt, pager, setFilter } from '../lists.mjs';
import { choice, heading, link, table } from '../parts.mjs';
import { beginning, linkToItem, tenantColumn } from '../resources.mjs';
import { t } from '../text.mjs';

const failedLimit = 200;

/** Looking for an incident in every running instance is slow, and few runs have one. */
async function quickly(reader, bundles, { hasIncident, ...filter }) {
    if (hasIncident !== false) return { ...filter, hasIncident };
    const { items } = await searchRuns(reader, bundles, { ...filter, hasIncident: true }, { limit: failedLimit });
    if (items.length === failedLimit) return { ...filter, hasIncident };
    const keys = items.map(run => run.processInstanceKey);
    return keys.length > 0 ? { ...filter, processInstanceKey: { $notIn: keys } } : filter;
}

async function load(reader, { kept, route: { query } }) {
    const bundles = await allBundles(reader, kept);
    const chosen = query.bundle ? [{ processDefinitionId: query.bundle }] : bundles;
    const filter = { ...(Object.hasOwn(runFilters, query.state) && runFilters[query.state]), tenantId: query.tenant };
    const page = pageAt(query, 'processInstanceKey');
    return { bundles, runs: await searchRuns(reader, chosen, await quickly(reader, chosen, filter), page) };
}

function view(console) {
    const { data, route, now } = console;
    const head = heading({ title: t('page.runs'), below: t('runs.hint') });
    if (data.bundles.length === 0) return [head, beginning(t('bundles.empty'), 'thalweg deploy nightly.bundle.yaml')];
    const ids = [...new Set(data.bundles.map(bundle => bundle.processDefinitionId))];
    const filter = (name, label, options) =>
        choice(label, route.query[name] ?? '', [['', t('resource.all')], ...options], setFilter(console, name));
    const states = Object.keys(runFilters).map(state => [state, t(`runstate.${state.toUpperCase()}`)]);
    const { state, run, version, schedule, started, lasted } = runColumns(now);
    const bundle = {
        title: t('runs.bundle'),
        cell: ({ processDefinitionId: id, tenantId }) => link(id, linkToItem('bundles', id, tenantId)),
    };
    return [
        head,
        filterBar(
            filter('state', t('filter.state'), states),
            filter(
                'bundle',
                t('runs.bundle'),
                ids.map(id => [id, id]),
            ),
        ),
        h('p', { class: 'summary', key: 'found' }, counted('runs.found', data.runs.page)),
        table({
            title: t('page.runs'),
            items: data.runs.items,
            key: item => item.processInstanceKey,
            isWide: true,
            empty: t(Object.keys(route.query).length > 0 ? 'resource.no-match' : 'runs.empty'),
            columns: [state, run, bundle, version, schedule, started, lasted, ...tenantColumn(console)],
        }),
        pager(route, data.runs),
    ];
}

export default { title: () => t('page.runs'), load, view, ...onNews };
