// The form of a schedule or trigger. Its fields are generated from the API's description of the definition.

import { command, download, Reader } from '../api.mjs';
import { allProcesses, latestVersion } from '../bundles.mjs';
import { comparable, guarded, guardedNew, pathBasedOn } from '../conflicts.mjs';
import { asGiven, declarationsOf, declaredForm } from '../declared.mjs';
import { askForm, askLoaded } from '../forms.mjs';
import { exactValue, JSONText, serialized, spread } from '../json.mjs';
import { timeZone, zoneNames } from '../locale.mjs';
import { outlineOf } from '../outline.mjs';
import * as resources from '../resources.mjs';
import { may } from '../rights.mjs';
import { hasText, t } from '../text.mjs';
import { nextTimes } from './schedule-times.mjs';
import { typedObject, variablesInput } from './variables.mjs';

export const pathOf = ({ name, tenantId }, action = '') =>
    resources.ownPath(tenantId)`/schedules/${name}`.replace('?', `${action}?`);

/** With all digits of the numbers in its variables. */
export const exactSchedule = async schedule => exactValue(await (await download(pathOf(schedule))).text());

/** Of a schedule or calendar, for `guarded`. */
export const versionOf = item => item && { version: item.changeDate, text: comparable(item.definition) };

/** Gives a function that saves a definition in place of the one that was read, if that is still there. */
export function saver(console, schedule, seen) {
    const read = async reader => (await reader.find(pathOf(schedule))) && versionOf(await exactSchedule(schedule));
    const { name } = schedule;
    const save = seen ? guarded(name, versionOf(seen), read) : guardedNew(name, read);
    return definition => save(version => command('PUT', pathBasedOn(pathOf(schedule), version), definition));
}

const rules = ['cron', 'every', 'at'];
const durations = ['every', 'jitter', 'lateAfter', 'catchUpWithin', 'rememberFor', 'stableFor', 'pollEvery'];
const moments = ['at', 'startsAt', 'endsAt'];
/** What the form has fields of its own for. */
const own = ['processDefinitionId', 'variables', 'with'];
const usual = [...rules, 'timeZone', 'description'];

const isTimed = ({ kind }) => rules.includes(kind);
const chosen = (values, name) => JSON.parse(values[`declared ${name}`] || 'null');
const overlap = values => chosen(values, 'overlap') ?? (isTimed(values) ? 'skip' : 'allow');
const isRemote = values => values.kind !== 'file' || Boolean(values['declared file.connection']);
const countsDays = values => isTimed(values) || Boolean(values['declared expect.successEvery']?.trim());

/** The server refuses a setting that has no effect. */
const conditions = {
    ...Object.fromEntries(rules.map(rule => [rule, ({ kind }) => kind === rule])),
    ...Object.fromEntries(
        ['startsAt', 'endsAt', 'misfire', 'jitter', 'lateAfter'].map(name => [name, isTimed]),
    ),
    ...Object.fromEntries(['runner', 'pollEvery', 'path', 'moveTo'].map(name => [name, isRemote])),
    calendar: countsDays,
    timeZone: values => isTimed(values) || (countsDays(values) && Boolean(values['declared calendar'])),
    onHoliday: values => values.kind === 'cron' && Boolean(values['declared calendar']),
    skippedTime: ({ kind }) => kind === 'cron',
    repeatedTime: ({ kind }) => kind === 'cron',
    catchUpWithin: values => isTimed(values) && chosen(values, 'misfire') !== 'none',
    catchUpLimit: values => isTimed(values) && chosen(values, 'misfire') === 'all',
    maxRunning: values => overlap(values) === 'allow',
    maxQueued: values => ['allow', 'queue-all'].includes(overlap(values)),
    rememberFor: values => !isTimed(values) && !['after', 'event'].includes(values.kind),
};

/** @param {string} [kind] the trigger that has these properties */
function described(schema, kind, suggestions) {
    const declaration = one => {
        const { name } = one;
        const applies = values => (!kind || values.kind === kind) && (conditions[name]?.(values) ?? true);
        const about = [`meaning.${kind}-${name}`, `meaning.${name}`].find(hasText);
        return {
            ...one,
            // A schedule's own zone applies to these, so they have no offset.
            type: durations.includes(name) ? 'duration' : moments.includes(name) ? 'local' : one.type,
            label: hasText(`setting.${name}`) ? t(`setting.${name}`) : name,
            description: about && t(about),
            isRequired: one.isRequired || (!kind && name !== 'description' && usual.includes(name)),
            suggestions: suggestions[name],
            applies,
            isShown: values =>
                applies(values) &&
                Boolean(kind || usual.includes(name) || values.isComplete || values[`declared ${name}`]),
        };
    };
    const isPlain = ({ name, type }) => !own.includes(name) && type !== 'object';
    return declarationsOf(schema).filter(isPlain).map(declaration);
}

/** The fields of `expect`, which every kind has. */
function expectationForm(schema, expect) {
    const declarations = declarationsOf(schema).map(one => ({
        ...one,
        label: t(`setting.${one.name}`),
        description: t(`meaning.${one.name}`),
        isShown: values => Boolean(values.isComplete || values[`declared expect.${one.name}`]),
    }));
    return declaredForm(declarations, asGiven(expect), 'expect.');
}

/** The fields of `publish`. A trigger that has them starts no instance. */
function publicationForm(schema, publish) {
    const declarations = (schema ? declarationsOf(schema) : []).map(one => ({
        ...one,
        label: t(`setting.publish-${one.name}`),
        description: t(`meaning.publish-${one.name}`),
        isRequired: false,
        isShown: values => Boolean((values.isComplete && !isTimed(values)) || values[`declared publish.${one.name}`]),
    }));
    return declaredForm(declarations, asGiven(publish), 'publish.');
}

/** The settings of each plug-in's trigger, or JSON for one that is not enabled. */
function pluginSettings(triggers, plugin) {
    const isOf = (values, name) => values.kind === 'plugin' && values['declared plugin.trigger'] === name;
    const forms = new Map(
        [...triggers].map(([name, { settings }]) => {
            const shown = declarationsOf(settings).map(one => ({ ...one, isShown: values => isOf(values, name) }));
            return [name, declaredForm(shown, plugin?.trigger === name ? asGiven(plugin.with) : {}, `${name} `)];
        }),
    );
    const formOf = values => forms.get(values['declared plugin.trigger']);
    const other = { name: 'with', label: t('setting.with'), type: 'object' };
    const isShown = values => values.kind === 'plugin' && !formOf(values)?.fields.length;
    const plain = declaredForm([{ ...other, isShown }], asGiven(plugin), 'plugin.');
    const read = values => (isShown(values) ? plain.read(values) : { with: formOf(values).read(values) });
    return { fields: [...[...forms.values()].flatMap(form => form.fields), ...plain.fields], read };
}

/** The fields for the variables of a schedule's runs. What its process does not declare is kept. */
export function variablesForm(inputs, variables = {}) {
    if (!inputs) {
        const value = Object.keys(variables).length > 0 ? spread(serialized(variables)) : '';
        const read = values => (values.variables.trim() ? typedObject(values.variables) : undefined);
        return { fields: [{ ...variablesInput(), rows: 3, value }], read };
    }
    // The schedule itself sets `schedule`, and an event sets `trigger`.
    const optionalTrigger = input => (input.name === 'trigger' ? { ...input, isRequired: false } : input);
    const asked = inputs.filter(({ name }) => name !== 'schedule').map(optionalTrigger);
    const form = declaredForm(asked, asGiven(variables), 'input ');
    const others = Object.entries(variables).filter(([name]) => !form.names.includes(name));
    return { fields: form.fields, read: values => ({ ...Object.fromEntries(others), ...form.read(values) }) };
}

/** The inputs of the version that a schedule starts; nothing for a model that declares none. */
export async function declaredInputs(reader, { processDefinitionId, tenantId }, version) {
    const filter = { processDefinitionId, tenantId, version };
    const definition = version
        ? (await reader.search('/v2/process-definitions/search', filter)).items[0]
        : await latestVersion(reader, filter);
    const outline = definition && (await outlineOf(reader, definition.processDefinitionKey));
    return outline?.source !== undefined || outline?.inputs.length > 0 ? outline.inputs : undefined;
}

const isRecord = value => Boolean(value) && Object.getPrototypeOf(value) === Object.prototype;

/** Puts back into `edited` what `stored` has, and `untouched` lacks. */
function restored(edited, untouched, stored) {
    const entries = Object.entries(stored).flatMap(([name, value]) => {
        if (untouched[name] === undefined) return edited[name] === undefined ? [[name, value]] : [];
        const areRecords = [edited[name], untouched[name], value].every(isRecord);
        return areRecords ? [[name, restored(edited[name], untouched[name], value)]] : [];
    });
    return { ...edited, ...Object.fromEntries(entries) };
}

/** Whatever the form would lose without any input, it has no field for. That stays while the kind does. */
function keepingUnread(definition, { fields, read }) {
    const start = Object.fromEntries(fields.filter(Boolean).map(({ name, value }) => [name, value ?? '']));
    return {
        fields,
        read: values => (values.kind === start.kind ? restored(read(values), read(start), definition) : read(values)),
    };
}

/**
 * @param {{schema: object, inputs?: object[], triggers: Map<string, object>, suggestions: object}} known
 * @param {(definition?: object) => object} [showTimes] describes the next times of what was entered
 * @returns {{fields: object[], read: (values: object) => object}} `read` gives the new definition
 */
export function definitionForm({ schema, inputs, triggers, suggestions }, definition, showTimes) {
    const isTrigger = name => !['expect', 'publish'].includes(name) && schema.properties[name].properties;
    const triggerKinds = Object.keys(schema.properties).filter(isTrigger);
    const kinds = [...rules, ...triggerKinds];
    const starting = { cron: '0 2 * * *', timeZone: timeZone(), ...definition };
    const general = described(schema, undefined, suggestions);
    const rank = ({ name }) => (usual.includes(name) ? usual.indexOf(name) : usual.length);
    const settings = declaredForm(general.sort((one, other) => rank(one) - rank(other)), asGiven(starting));
    const parts = new Map(
        triggerKinds.map(kind => {
            const declarations = described(schema.properties[kind], kind, suggestions);
            return [kind, declaredForm(declarations, asGiven(definition[kind]), `${kind}.`)];
        }),
    );
    const plugin = pluginSettings(triggers, definition.plugin);
    const expectation = expectationForm(schema.properties.expect, definition.expect);
    const publication = publicationForm(schema.properties.publish, definition.publish);
    const variables = variablesForm(inputs, definition.variables);
    const options = kinds.map(kind => [kind, hasText(`fires.${kind}`) ? t(`fires.${kind}`) : kind]);
    const secret = field => (field.name.endsWith('.secret') ? { ...field, type: 'password' } : field);
    const times = values => {
        const timing = { processDefinitionId: values.process.trim(), ...settings.read(values) };
        return showTimes(timing[values.kind] && timing);
    };
    return keepingUnread(definition, {
        fields: [
            { name: 'process', label: t('schedules.process'), value: definition.processDefinitionId },
            { name: 'kind', label: t('schedules.when'), options, value: kinds.find(kind => kind in definition) },
            ...[...parts.values()].flatMap(part => part.fields).map(secret),
            ...plugin.fields,
            ...settings.fields.slice(0, usual.length),
            showTimes && { name: 'times', isOptional: true, isShown: isTimed, view: times },
            { name: 'isComplete', label: t('schedules.all-settings'), type: 'checkbox' },
            ...settings.fields.slice(usual.length),
            ...expectation.fields,
            ...publication.fields,
            inputs?.length > 0 && { name: 'inputs', label: t('runs.inputs'), type: 'heading' },
            ...variables.fields,
        ],
        read(values) {
            const { kind } = values;
            const trigger = { ...parts.get(kind)?.read(values), ...(kind === 'plugin' && plugin.read(values)) };
            const given = variables.read(values);
            const expect = expectation.read(values);
            const publish = publication.read(values);
            return {
                processDefinitionId: values.process.trim(),
                ...settings.read(values),
                ...(parts.has(kind) && { [kind]: trigger }),
                ...(Object.keys(expect).length > 0 && { expect }),
                ...(Object.keys(publish).length > 0 && { publish }),
                variables: given instanceof JSONText || Object.keys(given ?? {}).length > 0 ? given : undefined,
            };
        },
    });
}

async function loadKnown(reader, console, { tenantId }, { processDefinitionId, processDefinitionVersion }) {
    const { kept } = console;
    const names = async kind => (await reader.all(`/thalweg/v1/${kind}/search`, { tenantId })).map(one => one.name);
    const put = async () => (await reader.get('/thalweg/v1/openapi.json')).paths['/thalweg/v1/schedules/{name}'].put;
    kept.scheduleSchema ??= (await put()).requestBody.content['application/json'].schema;
    const plugins = (await reader.get('/thalweg/v1/plugins')).items.filter(plugin => plugin.enabled);
    const triggers = new Map(
        plugins.flatMap(({ id, manifest }) =>
            Object.entries(manifest?.triggers ?? {}).map(([name, trigger]) => [`${id}.${name}`, trigger]),
        ),
    );
    const [calendar, connection, schedule] = await Promise.all(['calendars', 'connections', 'schedules'].map(names));
    return {
        schema: kept.scheduleSchema,
        inputs: await declaredInputs(reader, { processDefinitionId, tenantId }, processDefinitionVersion),
        triggers,
        suggestions: { calendar, connection, schedule, timeZone: zoneNames(), trigger: [...triggers.keys()] },
    };
}

const editing = (console, schedule, definition, known, title, seen) => {
    const save = saver(console, schedule, seen);
    const { fields, read } = definitionForm(known, definition, nextTimes(console, schedule));
    return {
        title,
        confirm: t('save'),
        fields,
        send: values => save(read(values)),
        done: t('resource.saved'),
        then({ warnings }) {
            // Going to another page would clear them.
            if (warnings) console.tell(warnings.join(' '), true);
            else console.go(resources.linkToItem('schedules', schedule.name, schedule.tenantId));
        },
    };
};

export function askToEdit(console, schedule) {
    const load = async reader => {
        const seen = await exactSchedule(schedule);
        return [seen, await loadKnown(reader, console, schedule, seen.definition)];
    };
    const title = t('resource.edit', schedule);
    return askLoaded(console, load, ([seen, known]) => editing(console, schedule, seen.definition, known, title, seen));
}

/** The process comes first, because its inputs are fields of the second dialog. */
export function askToAdd(console) {
    const seesProcesses = may(console, 'PROCESS_DEFINITION READ_PROCESS_DEFINITION');
    const form = processes => ({
        title: t('schedules.add'),
        confirm: t('schedules.continue'),
        fields: [
            { name: 'name', label: t('column.name') },
            {
                name: 'processDefinitionId',
                label: t('schedules.process'),
                suggestions: [...new Set(processes.map(process => process.processDefinitionId))],
            },
            resources.tenantField(),
        ],
        async send({ name, tenantId = resources.currentTenant(), processDefinitionId }) {
            const [reader, schedule] = [new Reader(), { name: name.trim(), tenantId }];
            const definition = { processDefinitionId: processDefinitionId.trim() };
            await resources.refuseExisting(schedule.name, reader.find(pathOf(schedule)));
            return [schedule, definition, await loadKnown(reader, console, schedule, definition)];
        },
        then: loaded => askForm(console, editing(console, ...loaded, t('schedules.add-named', loaded[0]))),
    });
    return askLoaded(console, async reader => (seesProcesses ? allProcesses(reader, console.kept) : []), form);
}
