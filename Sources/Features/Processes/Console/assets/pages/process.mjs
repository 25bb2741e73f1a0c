// One version of a process: its diagram with all that runs on it.

import { allOf, command } from '../api.mjs';
import { retiredAmong, retiredSign } from '../bundles.mjs';
import { objections } from '../conflicts.mjs';
import { isFlowNode } from '../diagram/model.mjs';
import { drawing } from '../drawing.mjs';
import { loadOrigin, originText } from '../editor/origin.mjs';
import { h } from '../element.mjs';
import { counted, totalOf } from '../figures.mjs';
import { askLoaded } from '../forms.mjs';
import { modelOf } from '../models.mjs';
import { button, choice, heading, link, nothing } from '../parts.mjs';
import { may, mayForMany, mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { differences, heatKinds, loadHeat } from './overlays.mjs';
import { running } from './selection.mjs';
import { askToStart } from './start.mjs';

const fewElements = 30;

/** Counts by element, of all instances of a version. */
async function activityOf(reader, key, model) {
    const ids = [...(model?.elements.values() ?? [])].filter(isFlowNode).map(element => element.id);
    // Each question looks at all instances, so one costs less than one for each of many elements.
    if (ids.length > fewElements) {
        try {
            const path = `/v2/process-definitions/${key}/statistics/element-instances`;
            const { items } = await reader.ask(path, { filter: { state: running } });
            const counts = items.map(({ elementId, active, incidents }) => [elementId, { active, incidents }]);
            return { elements: new Map(counts), flows: new Set() };
        } catch (error) {
            // The server refuses to count more than a million at once, or of a version that was deleted just now.
            if (error.status !== 400 && error.status !== 404) throw error;
        }
    }
    const filter = { processDefinitionKey: key, state: 'ACTIVE' };
    const [active, incidents] = await Promise.all([
        reader.tally('/v2/element-instances/search', filter, 'elementId', ids),
        reader.tally('/v2/incidents/search', filter, 'elementId', ids),
    ]);
    const elements = ids.map(id => {
        const found = { active: active.get(id), incidents: incidents.get(id) };
        const more = Object.keys(found).filter(name => found[name]?.hasMoreTotalItems);
        return [id, { active: found.active?.totalItems, incidents: found.incidents?.totalItems, more }];
    });
    return { elements: new Map(elements), flows: new Set() };
}

/** The newest version of the process that an element calls, if that is known before it runs. */
async function calledBy(reader, element, tenantId) {
    if (!element?.calledElement || element.calledElement.startsWith('=')) return undefined;
    const filter = { processDefinitionId: element.calledElement, isLatestVersion: true, tenantId };
    const [definition] = (await reader.search('/v2/process-definitions/search', filter, { limit: 1 })).items;
    if (!definition) return undefined;
    const drawn = await modelOf(reader, definition.processDefinitionKey);
    return { definition, drawn, activity: await activityOf(reader, definition.processDefinitionKey, drawn.model) };
}

/** What the diagram shows: what runs, heat, or the differences from another version. */
async function shownOn(reader, { key, query }, { model }, versions) {
    if (heatKinds.includes(query.show)) return loadHeat(reader, key, query.show);
    const definition = query.show && (await versions).items.find(item => item.processDefinitionKey === query.show);
    const drawn = definition && (await modelOf(reader, query.show));
    if (!model || !drawn?.model) return { activity: await activityOf(reader, key, model) };
    const { before, after, legend } = differences(drawn.model, model);
    return { activity: after, legend, second: { definition, drawn, activity: before } };
}

async function load(reader, console) {
    const { route, data } = console;
    const { key, query } = route;
    const find = () => reader.find(`/v2/process-definitions/${encodeURIComponent(key)}`);
    // A version never changes; that it is still there, the list of versions says.
    const definition = data?.definition ?? (await find());
    if (!definition) return {};
    const { processDefinitionId, tenantId } = definition;
    const drawn = await modelOf(reader, key);
    const newest = { limit: 200, sort: { field: 'version', order: 'DESC' } };
    const listing = reader.search('/v2/process-definitions/search', { processDefinitionId, tenantId }, newest);
    const { versions, instances, retired, origin, shown } = await allOf({
        origin: loadOrigin(reader, console, 'process', processDefinitionId, definition),
        retired: retiredAmong(reader, [definition]),
        versions: listing.then(({ items }) => items),
        instances: reader.count('/v2/process-instances/search', { processDefinitionKey: key, state: running }),
        shown: shownOn(reader, route, drawn, listing),
    });
    if (!versions.some(item => item.processDefinitionKey === key) && !(await find())) return {};
    shown.second ??= await calledBy(reader, drawn.model?.elements.get(query.element), tenantId);
    return { definition, drawn, versions, instances, retired, origin, ...shown };
}

function askToDelete(console, definition) {
    const path = `/resources/${definition.processDefinitionKey}/deletion`;
    const check = () => objections(`/thalweg/v1${path}/check`, {});
    return askLoaded(console, check, changes => ({
        title: t('process.delete'),
        kind: 'danger',
        text: t('process.delete-question', { version: definition.version, count: console.data.instances.totalItems }),
        typed: definition.processDefinitionId,
        changes,
        consent: t('process.delete-anyway'),
        send: () => command('POST', `/v2${path}`, {}),
        done: t('process.deleted'),
        then: () => console.go('#/processes'),
    }));
}

function actions(console) {
    const { definition, versions } = console.data;
    const { key, query } = console.route;
    const id = definition.processDefinitionId;
    const options = versions.map(item => [item.processDefinitionKey, `v${item.version}`]);
    const others = options.filter(([other]) => other !== key);
    const shows = [
        ['', t('process.show-now')],
        ...heatKinds.map(kind => [kind, t(`heat.${kind}`)]),
        ...others.map(([other, version]) => [other, t('process.show-changes', { version })]),
    ];
    return [
        choice(t('column.version'), key, options, value => console.go(linkTo('process', value))),
        choice(t('process.show'), query.show ?? '', shows, show => console.filter({ show })),
        mayOnInstances(console, 'READ', id) && link(t('page.insight'), linkTo('insight', key)),
        may(console, 'RESOURCE CREATE') && button(t('editor.edit'), () => console.go(linkTo('editor', key))),
        may(console, 'RESOURCE DELETE_PROCESS', id) &&
            button(t('process.delete'), () => askToDelete(console, definition), { kind: 'danger' }),
        mayForMany(console, 'migrate', id) &&
            may(console, 'BATCH READ') &&
            button(t('bulkchange.title'), () => console.go(linkTo('migration', undefined, { from: key }))),
        mayOnInstances(console, 'CREATE', id) &&
            !console.data.retired.has(key) &&
            button(t('process.start'), () => askToStart(console, definition), { kind: 'primary' }),
    ];
}

/** The version that is compared with, or the process that the chosen element calls. */
function secondDrawing(console, { definition, drawn, activity }) {
    const { processDefinitionKey: key, processDefinitionId: process } = definition;
    const name = `${definition.name ?? process} v${definition.version}`;
    const choose = element => element && console.go(linkTo('process', key, { element }));
    return [
        h('h2', { key: 'second' }, h('a', { href: linkTo('process', key) }, name)),
        drawing(console, { ...drawn, process, activity, name, choose }),
    ];
}

function view(console) {
    const { definition, drawn, versions, instances, activity, legend, second } = console.data;
    const { query } = console.route;
    if (!definition) return [heading({ title: t('process.unknown') }), nothing(t('process.unknown-advice'))];
    const id = definition.processDefinitionId;
    const filter = { process: id, version: versions.length > 1 ? definition.version : undefined };
    const element = drawn.model?.elements.get(query.element);
    const counts = activity.elements.get(query.element);
    return [
        heading({
            title: definition.name ?? id,
            above: h('a', { href: '#/processes' }, t('page.processes')),
            below: [
                console.data.retired.has(definition.processDefinitionKey) && [retiredSign(console, definition), ' · '],
                h('code', null, id),
                ' · ',
                [definition.resourceName, originText(console.data.origin)].filter(Boolean).join(' · '),
                ' · ',
                h(
                    'a',
                    {
                        href: linkTo('instances', undefined, filter),
                    },
                    counted('process.running', instances),
                ),
            ],
            actions: actions(console),
        }),
        legend && h('p', { class: 'summary', key: 'legend', role: 'status' }, legend),
        drawing(console, {
            ...drawn,
            process: id,
            activity,
            chosen: query.element,
            choose: value => console.filter({ element: value }),
        }),
        element &&
            !legend &&
            h(
                'p',
                { class: 'chosen', key: 'chosen', role: 'status' },
                h('strong', null, element.name ?? element.id),
                ' ',
                counts?.active
                    ? h(
                          'a',
                          { href: linkTo('instances', undefined, { ...filter, element: element.id }) },
                          counted('process.here', totalOf(counts, 'active')),
                      )
                    : t('process.none-here'),
                counts?.incidents > 0 && [
                    ' · ',
                    h(
                        'a',
                        { href: linkTo('incidents', undefined, { process: id, element: element.id }) },
                        counted('diagram.incidents', totalOf(counts, 'incidents')),
                    ),
                ],
            ),
        second && secondDrawing(console, second),
    ];
}

export default {
    title: ({ data }) => data?.definition?.name ?? data?.definition?.processDefinitionId ?? t('page.processes'),
    load,
    view,
    tenant: data => data.definition?.tenantId,
    every: data => (data?.legend ? 10_000 : 1_000),
    pace: 600,
    news: ({ data: { definition, second, legend } }) =>
        definition && !legend
            ? [definition, second?.definition].map(one => ['process', one?.processDefinitionId])
            : undefined,
};
