// An ad-hoc change of one instance's model, with its preview; or, with `?show=KEY`, a change that was made.

import { command, rehearsal } from '../api.mjs';
import { isFlowNode, parseModel } from '../diagram/model.mjs';
import { h } from '../element.mjs';
import { dateTime } from '../figures.mjs';
import { modelOf } from '../models.mjs';
import { facts, field, heading, nothing } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import {
    acceptedIn,
    acceptField,
    choiceField,
    compare,
    enter,
    entered,
    pastField,
    previewForm,
    sideBySide,
    textField,
} from './comparison.mjs';

async function side(reader, key, title) {
    const path = `/v2/process-definitions/${key}`;
    const [definition, drawn] = await Promise.all([reader.find(path), modelOf(reader, key)]);
    return { ...drawn, process: definition?.processDefinitionId, title };
}

async function load(reader, { route: { key, query }, data }) {
    const instance = await reader.find(`/v2/process-instances/${encodeURIComponent(key)}`);
    if (!instance) return {};
    const shown = query.show ?? instance.processDefinitionKey;
    if (data?.shown === shown) return { ...data, instance };
    if (!query.show) return { instance, shown, pair: compare(await side(reader, shown, t('edit.before'))) };
    const filter = { processInstanceKey: key, changeKey: query.show };
    const [change] = (await reader.search('/thalweg/v1/instance-changes/search', filter)).items;
    if (!change) return {};
    const [older, newer] = await Promise.all([
        side(reader, change.sourceProcessDefinitionKey, t('edit.before')),
        side(reader, change.targetProcessDefinitionKey, t('edit.after')),
    ]);
    return { instance, shown, change, pair: compare(older, newer) };
}

/** The nodes that an edit can name, as options. */
function nodesOf({ model, process }) {
    const isInside = element => element && (element.id === process || isInside(model.elements.get(element.parent)));
    return [...(model?.elements.values() ?? [])]
        .filter(element => isFlowNode(element) && element.type !== 'endEvent' && isInside(element))
        .map(element => [element.id, element.name ?? element.id]);
}

function request(console, nodes) {
    const operation = entered(console, 'operation', 'INSERT');
    const text = name => entered(console, name).trim() || undefined;
    const body = { allowPast: Boolean(text('past')), accept: acceptedIn(text('accept')) };
    if (operation === 'MODEL') return { ...body, model: entered(console, 'model') };
    const node = entered(console, 'node', nodes[0]?.[0]);
    const settings = { name: text('name'), jobType: text('jobType'), service: text('service') };
    const task = operation === 'REMOVE' ? {} : settings;
    const place = operation === 'INSERT' ? { elementId: text('id'), after: node } : { elementId: node };
    return { ...body, edits: [{ operation, ...place, ...task }] };
}

function fields(console, nodes) {
    const operation = entered(console, 'operation', 'INSERT');
    const operations = ['INSERT', 'REMOVE', 'REPLACE', 'MODEL'].map(name => [name, t(`edit.${name}`)]);
    const chosen = async ({ target }) => enter(console, { model: await target.files[0]?.text() });
    const keyed = (key, content) => content && { ...content, key };
    const isTask = ['INSERT', 'REPLACE'].includes(operation);
    const file = h('input', { type: 'file', accept: '.bpmn,.xml,.yaml', required: true, onchange: chosen });
    return h(
        'div',
        { class: 'filters', key: 'fields' },
        Object.entries({
            operation: choiceField(console, 'operation', t('edit.operation'), operations),
            model: operation === 'MODEL' && field(t('edit.file'), file),
            node:
                operation !== 'MODEL' &&
                choiceField(console, 'node', t(operation === 'INSERT' ? 'edit.after-node' : 'edit.node'), nodes),
            id: operation === 'INSERT' && textField(console, 'id', t('edit.id'), { required: true }),
            name: isTask && textField(console, 'name', t('column.name')),
            jobType: isTask && textField(console, 'jobType', t('edit.job-type')),
            service: isTask && textField(console, 'service', t('edit.service')),
            past: pastField(console),
            accept: acceptField(console),
            reason: textField(console, 'reason', t('edit.reason')),
        }).map(([key, content]) => keyed(key, content)),
    );
}

function findings({ violations = [], warnings = [], activated = [], terminated = [] }) {
    const finding = kind => item =>
        h('li', { class: kind }, h('code', null, item.rule), ` (${item.elementId}): ${item.message}`);
    const line = (key, ids) => ids.length > 0 && h('li', null, t(key), ' ', h('strong', null, ids.join(', ')));
    return [
        violations.map(finding('late')),
        warnings.map(finding()),
        line('change.activated', activated),
        line('change.terminated', terminated),
    ];
}

function form(console, { instance, pair }) {
    const [current] = pair.sides;
    const nodes = nodesOf(current);
    const path = `/thalweg/v1/process-instances/${instance.processInstanceKey}/changes`;
    const { preview } = console.local;
    const rehearse = async () => {
        const body = request(console, nodes);
        const result = await rehearsal(path, body);
        const newer = result.model && { ...current, model: parseModel(result.model), title: t('edit.after') };
        return { body, result, pair: newer ? compare(current, newer) : pair };
    };
    const apply = async () => {
        const reason = entered(console, 'reason');
        await command('POST', path, { ...preview.body, reason, ifRevision: preview.result.revision });
        console.go(linkTo('instance', instance.processInstanceKey));
    };
    const isReady = Boolean(preview?.result.consistent);
    const done = t('change.done');
    return [
        previewForm(console, { fields: fields(console, nodes), preview: rehearse, apply, isReady, done }),
        preview &&
            h(
                'section',
                { class: `card${isReady ? '' : ' is-bad'}`, key: 'verdict', role: 'status' },
                h('h2', null, t(isReady ? 'edit.consistent' : 'edit.inconsistent')),
                h('ul', { class: 'forecast' }, findings(preview.result)),
            ),
        sideBySide(console, preview?.pair ?? pair),
    ];
}

const record = (console, { change, pair }) => [
    h(
        'section',
        { class: 'card', key: 'record' },
        facts([
            [t('column.time'), dateTime(Date.parse(change.changeDate))],
            [t('edit.author'), change.author],
            [t('edit.reason'), change.reason],
        ]),
        h('ul', { class: 'forecast' }, findings({ warnings: change.details.warnings })),
    ),
    sideBySide(console, pair),
];

function view(console) {
    const { data, route } = console;
    if (!data.instance) return [heading({ title: t('edit.unknown') }), nothing(t('instance.unknown-advice'))];
    const back = h('a', { href: linkTo('instance', route.key) }, t('instance.title', { key: route.key }));
    return [
        heading({ title: t(data.change ? 'edit.made' : 'edit.title'), above: back }),
        data.change ? record(console, data) : form(console, data),
    ];
}

export default { title: () => t('edit.title'), load, view, tenant: data => data.instance?.tenantId, every: 10_000 };
