// What can be done to a schedule.

import { command } from '../api.mjs';
import { isBundle, latestVersion } from '../bundles.mjs';
import { askLoaded, filled, formButton } from '../forms.mjs';
import { button } from '../parts.mjs';
import * as resources from '../resources.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { askToEdit, declaredInputs, exactSchedule, pathOf, saver, variablesForm } from './schedule-editor.mjs';
import { secretButton } from './webhook-secret.mjs';

export const mayChange = (console, process) =>
    ['CREATE', 'UPDATE'].every(verb => mayOnInstances(console, verb, process));

async function loadInputs(reader, schedule) {
    const { variables, processDefinitionVersion } = (await exactSchedule(schedule)).definition;
    const latest = await latestVersion(reader, schedule);
    const inputs = await declaredInputs(reader, schedule, processDefinitionVersion);
    return { page: latest && isBundle(latest) ? 'run' : 'instance', inputs: variablesForm(inputs, variables) };
}

/** The inputs begin with the schedule's values. */
const running = (console, schedule, { page, inputs }) => ({
    title: t('runs.start-title', { name: schedule.name }),
    confirm: t('runs.start'),
    fields: [...inputs.fields, { name: 'ignoreOverlap', label: t('schedules.ignore-overlap'), type: 'checkbox' }],
    send: values =>
        command('POST', pathOf(schedule, '/runs'), {
            variables: inputs.read(values),
            ignoreOverlap: Boolean(values.ignoreOverlap),
        }),
    done: t('runs.started'),
    then: ({ processInstanceKey: key }) => Number(key) > 0 && console.go(linkTo(page, key)),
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

async function saveSecret(console, schedule, secret) {
    const seen = await exactSchedule(schedule);
    return saver(console, schedule, seen)({ ...seen.definition, webhook: { ...seen.definition.webhook, secret } });
}

/** For one dead letter, or without a key for all. */
export function letterButtons(console, schedule, deadLetterKey) {
    const send = action => () => command('POST', pathOf(schedule, `/dead-letters/${action}`), { deadLetterKey });
    const discarding = {
        title: t(deadLetterKey ? 'schedules.discard' : 'schedules.discard-all'),
        kind: 'danger',
        text: t('schedules.discard-question', { count: deadLetterKey ? 1 : schedule.deadLetters }),
        send: send('deletion'),
        done: t('resource.deleted'),
    };
    const replay = () => console.act(send('replay'), answer => t('schedules.replayed', answer));
    return [
        formButton(console, discarding),
        button(t(deadLetterKey ? 'schedules.replay' : 'schedules.replay-all'), replay),
    ];
}

/** Whether it fires at times, and not on events. */
export const isTimed = ({ definition }) => ['cron', 'every', 'at'].some(rule => definition[rule]);

export function actions(console, schedule) {
    const { name, processDefinitionId: process } = schedule;
    const remove = ({ discardUnread }) =>
        command('DELETE', pathOf(schedule) + (discardUnread ? '&discardUnread=true' : ''));
    const holdsEvents = schedule.deadLetters > 0 || (schedule.queuedRuns > 0 && !isTimed(schedule));
    const discarding = { name: 'discardUnread', label: t('schedules.discard-unread'), type: 'checkbox' };
    const fields = holdsEvents ? [discarding] : [];
    const load = reader => loadInputs(reader, schedule);
    const run = () => askLoaded(console, load, loaded => running(console, schedule, loaded));
    return [
        mayChange(console, process) && [
            resources.deleteButton(console, name, t('schedules.delete-question'), remove, { fields }),
            button(t('edit'), () => askToEdit(console, schedule)),
            schedule.definition.webhook && secretButton(console, secret => saveSecret(console, schedule, secret)),
            isTimed(schedule) && formButton(console, backfilling(console, schedule)),
            formButton(console, (schedule.state === 'PAUSED' ? resuming : pausing)(schedule)),
        ],
        mayOnInstances(console, 'CREATE', process) && button(t('schedules.run'), run, { kind: 'primary' }),
    ];
}
