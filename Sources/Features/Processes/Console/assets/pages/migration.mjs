// A migration by rule: with `?from=DEFINITION` its form and dry run, and with a key its progress.

import { allOf, command, Reader, rehearsal } from '../api.mjs';
import { h } from '../element.mjs';
import { count } from '../figures.mjs';
import { modelOf } from '../models.mjs';
import { card, facts, heading, nothing, stateSign } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import {
    acceptedIn,
    acceptField,
    choiceField,
    compare,
    entered,
    pastField,
    previewForm,
    sideBySide,
    textField,
} from './comparison.mjs';
import { actions, failureTable, progress } from './operations.mjs';

async function side(reader, key) {
    const [definition, drawn] = await Promise.all([reader.get(`/v2/process-definitions/${key}`), modelOf(reader, key)]);
    const process = definition.processDefinitionId;
    return { ...drawn, definition, process, title: `${definition.name ?? process} v${definition.version}` };
}

async function load(reader, { route: { key, query }, data }) {
    if (!key) {
        if (!query.from) return {};
        if (data?.source?.definition.processDefinitionKey === query.from) return data;
        const source = await side(reader, encodeURIComponent(query.from));
        return { source, pair: compare(source) };
    }
    // The operation first, so that the counts are not older than its state.
    const operation = await reader.find(`/v2/batch-operations/${encodeURIComponent(key)}`);
    if (!operation) return {};
    const { migration, failures } = await allOf({
        migration: reader.find(`/thalweg/v1/migrations/${key}`),
        failures: reader.search('/v2/batch-operation-items/search', { batchOperationKey: key, state: 'FAILED' }),
    });
    return { operation, migration, failures };
}

const counts = (value, names) => facts(names.map(name => [t(`bulkchange.${name}`), count(value[name])]));

const ruleList = rules =>
    h(
        'ul',
        { class: 'forecast' },
        rules.map(rule => h('li', null, rule)),
    );

// MARK: A new one

function request(console, { processDefinitionId, tenantId, version }) {
    const number = name => (entered(console, name) === '' ? undefined : Number(entered(console, name)));
    const rules = entered(console, 'rules').split('\n');
    return {
        processDefinitionId,
        tenantId,
        processDefinitionVersion: entered(console, 'versions') ? version : undefined,
        rules: rules.filter(rule => rule.trim()),
        allowPast: Boolean(entered(console, 'past')),
        accept: acceptedIn(entered(console, 'accept')),
        rejectOverlap: Boolean(entered(console, 'overlap')),
        canary: number('canary'),
        maxFailures: number('maxFailures'),
    };
}

const fields = (console, { version }) => [
    textField(console, 'rules', t('bulkchange.rules'), {
        tag: 'textarea',
        rows: 3,
        required: true,
        hint: t('bulkchange.rules-hint'),
    }),
    h(
        'div',
        { class: 'filters', key: 'fields' },
        choiceField(console, 'versions', t('column.version'), [
            ['', t('bulkchange.all-versions')],
            ['this', `v${version}`],
        ]),
        pastField(console),
        acceptField(console),
        choiceField(console, 'overlap', t('bulkchange.overlap'), [
            ['', t('bulkchange.overlap-first')],
            ['reject', t('edit.past-refuse')],
        ]),
        textField(console, 'canary', t('bulkchange.canary'), { type: 'number', min: 1 }),
        textField(console, 'maxFailures', t('bulkchange.max-failures'), { type: 'number', min: 0 }),
        textField(console, 'reason', t('edit.reason')),
    ),
];

const forecast = ({ rules, warnings, failures, ...result }) =>
    card(
        t('bulkchange.dry-run'),
        counts(result, ['matching', 'consistent', 'inconsistent', 'denied', 'overlapping', 'unmatched']),
        ruleList([
            ...rules.map(item => [h('code', null, item.rule), ' ', t('bulkchange.rule-counts', item)]),
            ...warnings.map(warning => h('span', { class: 'late' }, warning)),
        ]),
        failures.length > 0 && failureTable(failures.slice(0, 5)),
    );

function form(console, { source, pair }) {
    const { preview } = console.local;
    const rehearse = async () => {
        const body = request(console, source.definition);
        const result = await rehearsal('/thalweg/v1/migrations', body);
        const targets = [...new Set(result.rules.map(rule => rule.targetProcessDefinitionKey))];
        const sides = await Promise.all(targets.map(key => side(new Reader(), key)));
        return { body, result, pairs: sides.map(target => compare(source, target)) };
    };
    const apply = async () => {
        const body = { ...preview.body, reason: entered(console, 'reason') };
        console.go(linkTo('migration', (await command('POST', '/thalweg/v1/migrations', body)).batchOperationKey));
    };
    const above = h('a', { href: linkTo('process', source.definition.processDefinitionKey) }, source.title);
    return [
        heading({ title: t('bulkchange.title'), above }),
        previewForm(console, {
            fields: fields(console, source.definition),
            preview: rehearse,
            apply,
            isReady: preview?.result.consistent > 0,
            done: t('bulk.begun'),
        }),
        preview && forecast(preview.result),
        (preview?.pairs ?? [pair]).map((one, index) => sideBySide(console, one, index > 0 ? `(${index + 1})` : '')),
    ];
}

// MARK: One that was started

function status(console, { operation, migration, failures }) {
    const isPaused = operation.state === 'SUSPENDED' && migration.pausedBy !== 'NONE';
    return [
        heading({
            title: t('bulkchange.of', { process: migration.processDefinitionId }),
            above: h('a', { href: linkTo('operations') }, t('page.operations')),
            below: [stateSign(operation.state), ' ', progress(operation)],
            actions: actions(console, operation),
        }),
        isPaused && h('p', { class: 'chosen', key: 'paused', role: 'status' }, t(`bulkchange.${migration.pausedBy}`)),
        card(
            t('column.progress'),
            counts(migration, ['migrated', 'inconsistent', 'denied', 'overlapping', 'unmatched', 'gone']),
            ruleList(migration.rules.map(rule => h('code', null, rule))),
            facts([
                [t('edit.author'), migration.actorId],
                [t('edit.reason'), migration.reason],
            ]),
        ),
        failures.items.length > 0 && card(t('bulkchange.left'), failureTable(failures.items)),
    ];
}

function view(console) {
    const { data } = console;
    if (data.migration) return status(console, data);
    if (data.source) return form(console, data);
    return [heading({ title: t('bulkchange.title') }), nothing(t('bulkchange.unknown'))];
}

export default {
    title: () => t('bulkchange.title'),
    load,
    view,
    tenant: data => (data.migration ?? data.source?.definition)?.tenantId,
    every: data => (data?.operation && !data.operation.endDate ? 500 : 30_000),
};
