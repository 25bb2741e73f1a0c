// The deployed bundles, and one of them with its runs, schedules and source.

import { allOf } from '../api.mjs';
import * as bundles from '../bundles.mjs';
import { shownDefault } from '../declared.mjs';
import { loadOrigin, originText } from '../editor/origin.mjs';
import { h } from '../element.mjs';
import { actionsColumn, containing, pageAt } from '../lists.mjs';
import { askToRun, outlineOf } from '../outline.mjs';
import { isFor, pageNames } from '../pages.mjs';
import { button, card, columns, link, moment, stateSign } from '../parts.mjs';
import * as resources from '../resources.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { retryAllButton } from './run-retry.mjs';

const shownRuns = 10;
const nameOf = bundle => bundle.processDefinitionId;

const runButton = (console, bundle, kind) =>
    bundles.retiredSign(console, bundle) ||
    (mayOnInstances(console, 'CREATE', nameOf(bundle)) &&
        button(t('runs.start'), () => askToRun(console, bundle), { kind }));

/** The way to the editor, for those who may use it. */
export const editorLink = (console, text, key, query, kind = '') =>
    pageNames.includes('editor') &&
    isFor('editor', console) &&
    h('a', { class: `button ${kind}`, href: linkTo('editor', key, query) }, text);

const list = {
    hint: 'bundles.hint',
    empty: 'bundles.empty',
    example: 'thalweg deploy nightly.bundle.yaml',
    key: bundles.idOf,
    async load(reader, console) {
        const { query } = console.route;
        const filter = {
            ...bundles.latestBundles,
            processDefinitionId: query.name && containing(query.name),
        };
        const page = pageAt(query, 'processDefinitionId', 'ASC');
        const found = await reader.search(bundles.definitionsPath, filter, page);
        const items = found.items.filter(bundle => !bundles.isHelper(bundle));
        const last = await bundles.lastRuns(reader, items, {}, console.data?.last);
        const retired = await bundles.retiredAmong(reader, items);
        return { items, page: found.page, length: found.items.length, last, retired };
    },
    actions: console => editorLink(console, t('bundles.new'), 'new-bundle', {}, 'primary'),
    sorts: { 'column.name': 'processDefinitionId', 'column.version': 'version' },
    columns: console => [
        resources.nameColumn(console, 'bundles', nameOf),
        resources.textColumn(t('bundles.title'), bundle => bundle.name !== nameOf(bundle) && bundle.name),
        { title: t('column.version'), kind: 'number', cell: bundle => bundle.version },
        {
            title: t('runs.last'),
            cell: bundle => bundles.runCell(console.data.last.get(bundles.idOf(bundle)), console.now),
        },
        actionsColumn(bundle => runButton(console, bundle)),
    ],
};

async function load(reader, console) {
    const own = { processDefinitionId: console.route.key, tenantId: resources.currentTenant() };
    const item = await bundles.latestVersion(reader, own);
    if (!item || !bundles.isBundle(item)) return {};
    const earlier = { ...own, state: 'ACTIVE', hasIncident: true, processDefinitionVersion: { $lt: item.version } };
    return allOf({
        item,
        origin: loadOrigin(reader, console, 'process', nameOf(item), item),
        retired: bundles.retiredAmong(reader, [item]),
        failed: reader.count(bundles.runsPath, earlier),
        outline: outlineOf(reader, item.processDefinitionKey),
        runs: bundles.searchRuns(reader, [item], own, { limit: shownRuns, sort: bundles.newestFirst }),
        schedules: reader.search('/thalweg/v1/schedules/search', own, { sort: { field: 'name' } }),
    });
}

const schedules = console =>
    resources.tableCard({
        title: t('page.schedules'),
        items: console.data.schedules.items,
        key: schedule => schedule.name,
        empty: t('bundles.no-schedules'),
        columns: [
            resources.nameColumn(console, 'schedules'),
            { title: t('column.state'), cell: schedule => stateSign(schedule.state, 'schedulestate') },
            { title: t('schedules.next'), cell: schedule => moment(schedule.nextRunDate, console.now) },
        ],
    });

const inputs = ({ outline }) =>
    resources.tableCard({
        title: t('runs.inputs'),
        items: outline?.inputs ?? [],
        key: input => input.name,
        columns: [
            { title: t('column.name'), cell: input => h('code', null, input.name) },
            resources.textColumn(t('column.type'), input => input.expected),
            resources.textColumn(t('bundles.default'), input => input.fallback && shownDefault(input.fallback)),
            resources.textColumn(t('bundles.about'), input => input.description),
        ],
    });

function view(console, bundle) {
    const { data, now } = console;
    const { processDefinitionKey: key, version, tenantId } = bundle;
    const all = resources.linkToItem('runs', undefined, tenantId, { bundle: nameOf(bundle) });
    const runs = resources.tableCard(
        {
            title: t('bundles.runs'),
            items: data.runs.items,
            key: run => run.processInstanceKey,
            empty: t('runs.never'),
            columns: Object.values(bundles.runColumns(now)),
        },
        resources.cardActions(link(t('bundles.all-runs'), all)),
    );
    const mayRetry = bundles.mayMoveRuns(console, nameOf(bundle));
    const source = card(t('bundles.source'), resources.codeBlock(t('bundles.source'), data.outline?.source));
    return {
        title: bundle.name ?? nameOf(bundle),
        below: [`${t('column.version')} ${version}`, originText(data.origin), data.outline?.description]
            .filter(Boolean)
            .join(' · '),
        actions: [
            h('a', { class: 'button', href: linkTo('process', key) }, t('bundles.versions')),
            editorLink(console, t('edit'), key),
            mayRetry && retryAllButton(console, bundle, data.failed),
            runButton(console, bundle, 'primary'),
        ],
        body: [runs, columns([source], [schedules(console), inputs(data)])],
    };
}

export default {
    ...resources.resourcePage('bundles', list, { load, view }),
    ...bundles.onNews,
    // No events tell of a bundle's schedules.
    news: ({ route }) => (route.key ? undefined : bundles.onNews.news()),
};
