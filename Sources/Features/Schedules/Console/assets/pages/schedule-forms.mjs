// What can be done to a schedule.

import { command, download, Reader } from '../api.mjs';
import { isBundle, latestVersion } from '../bundles.mjs';
import { askLoaded, filled, formButton } from '../forms.mjs';
import { exactValue, typedJSON } from '../json.mjs';
import { asGiven, inputFields, inputValues, outlineOf } from '../outline.mjs';
import { button } from '../parts.mjs';
import * as resources from '../resources.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { typedObject, variablesInput } from './variables.mjs';
import { secretButton } from './webhook-secret.mjs';

export const pathOf = ({ name, tenantId }, action = '') =>
    resources.ownPath(tenantId)`/schedules/${name}`.replace('?', `${action}?`);

export const mayChange = (console, process) =>
    ['CREATE', 'UPDATE'].every(verb => mayOnInstances(console, verb, process));

/** With all digits of the numbers in its variables. */
const exactDefinition = async schedule => exactValue(await (await download(pathOf(schedule))).text()).definition;

export const addition = console => ({
    title: t('schedules.add'),
    kind: 'primary',
    text: t('schedules.add-hint'),
    fields: [
        { name: 'name', label: t('column.name') },
        { name: 'processDefinitionId', label: t('schedules.process') },
        { name: 'cron', label: t('schedules.cron'), value: '0 2 * * *', hint: t('schedules.cron-hint') },
        { name: 'timeZone', label: t('schedules.zone'), value: Intl.DateTimeFormat().resolvedOptions().timeZone },
        { name: 'calendar', label: t('schedules.calendar'), isOptional: true },
        { ...variablesInput(t('runs.inputs')), rows: 2 },
        resources.shownTenantField(console),
    ],
    async send({ name, tenantId = resources.tenantOf(console), variables, ...rest }) {
        await resources.refuseExisting(name, new Reader().find(pathOf({ name, tenantId })));
        const given = variables.trim() ? typedObject(variables) : undefined;
        await command('PUT', pathOf({ name, tenantId }), { ...filled(rest), variables: given });
        return resources.linkToItem('schedules', name, tenantId);
    },
    done: t('resource.saved'),
    then: address => console.go(address),
});

const editing = schedule => exact => ({
    title: t('resource.edit', { name: schedule.name }),
    confirm: t('save'),
    fields: [resources.jsonField('text', t('schedules.definition'), { value: resources.jsonText(exact), rows: 14 })],
    send: ({ text }) => command('PUT', pathOf(schedule), typedJSON(text)),
    done: t('resource.saved'),
});

async function loadInputs(reader, schedule) {
    const latest = await latestVersion(reader, schedule);
    const outline = latest && isBundle(latest) ? await outlineOf(reader, latest.processDefinitionKey) : undefined;
    // The schedule itself sets this one.
    const inputs = outline?.inputs.filter(input => input.name !== 'schedule');
    return { inputs, given: asGiven((await exactDefinition(schedule)).variables) };
}

/** A bundle's inputs get a field each, which begins with the schedule's value. */
const running = (console, schedule, { inputs, given }) => ({
    title: t('runs.start-title', { name: schedule.name }),
    confirm: t('runs.start'),
    fields: [
        ...(inputs ? inputFields(inputs, given) : [variablesInput()]),
        { name: 'ignoreOverlap', label: t('schedules.ignore-overlap'), type: 'checkbox' },
    ],
    send: values =>
        command('POST', pathOf(schedule, '/runs'), {
            variables: inputs ? inputValues(inputs, values) : typedObject(values.variables),
            ignoreOverlap: Boolean(values.ignoreOverlap),
        }),
    done: t('runs.started'),
    then: ({ processInstanceKey: key }) => Number(key) > 0 && console.go(linkTo(inputs ? 'run' : 'instance', key)),
});

const pausing = schedule => ({
    title: t('resource.pause'),
    fields: [
        { name: 'reason', label: t('resource.reason'), isOptional: true },
        { name: 'dropQueued', label: t('schedules.drop-queued'), type: 'checkbox' },
    ],
    send: values => command('POST', pathOf(schedule, '/pause'), filled(values)),
    done: t('resource.paused'),
});

const resuming = schedule => ({
    title: t('resource.resume'),
    fields: [isTimed(schedule) && { name: 'catchUp', label: t('schedules.catch-up'), type: 'checkbox' }],
    send: values => command('POST', pathOf(schedule, '/resumption'), filled(values)),
    done: t('resource.resumed'),
});

const backfilling = (console, schedule) => ({
    title: t('schedules.backfill'),
    text: t('schedules.backfill-hint', { zone: schedule.definition.timeZone }),
    fields: [
        { name: 'from', label: t('schedules.from'), type: 'datetime-local' },
        { name: 'until', label: t('schedules.until'), type: 'datetime-local' },
    ],
    send: values => command('POST', pathOf(schedule, '/backfill'), values),
    then: ({ queued, alreadyRun }) => console.tell(t('schedules.backfilled', { count: queued, alreadyRun })),
});

async function saveSecret(schedule, secret) {
    return command('PUT', pathOf(schedule), { ...(await exactDefinition(schedule)), webhook: { secret } });
}

/** Whether it fires at times, and not on events. */
export const isTimed = ({ definition }) => definition.timeZone !== undefined;

export function actions(console, schedule) {
    const { name, processDefinitionId: process } = schedule;
    const remove = () => command('DELETE', pathOf(schedule));
    const load = reader => loadInputs(reader, schedule);
    const run = () => askLoaded(console, load, loaded => running(console, schedule, loaded));
    return [
        mayChange(console, process) && [
            resources.deleteButton(console, name, t('schedules.delete-question'), remove),
            button(t('edit'), () => askLoaded(console, () => exactDefinition(schedule), editing(schedule))),
            schedule.definition.webhook && secretButton(console, secret => saveSecret(schedule, secret)),
            isTimed(schedule) && formButton(console, backfilling(console, schedule)),
            formButton(console, (schedule.state === 'PAUSED' ? resuming : pausing)(schedule)),
        ],
        mayOnInstances(console, 'CREATE', process) && button(t('schedules.run'), run, { kind: 'primary' }),
    ];
}
