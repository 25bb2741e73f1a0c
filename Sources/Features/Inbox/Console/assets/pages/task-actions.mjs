// What can be done with a task besides completing it.

import { command } from '../api.mjs';
import { guarded } from '../conflicts.mjs';
import { dateTime } from '../figures.mjs';
import { localMoment } from '../form/moments.mjs';
import { askForm } from '../forms.mjs';
import { h } from '../element.mjs';
import { utcText } from '../locale.mjs';
import { button } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';

const nameKey = 'person';

/** Servers without accounts know nobody: people say who they are. */
export const person = ({ about }) => (about.hasLogin ? about.caller.username : localStorage.getItem(nameKey)) ?? '';

/** The query of a route of the inbox, which says who is acting where the server cannot know. */
export function inboxQuery(console, more = {}) {
    const pairs = Object.entries({ person: !console.about.hasLogin && person(console), ...more });
    const given = pairs.filter(([, value]) => value).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
    return given.length > 0 ? `?${given.join('&')}` : '';
}

export const askForName = (console, then) =>
    askForm(console, {
        title: t('tasks.who'),
        confirm: t('save'),
        fields: [{ name: 'name', label: t('tasks.name'), value: person(console), hint: t('tasks.who-hint') }],
        send: async ({ name }) => localStorage.setItem(nameKey, name.trim()),
        then,
    });

export const asSomebody = (console, action) => () => (person(console) ? action() : askForName(console, action));

export const backToList = console => console.go(linkTo('tasks', undefined, console.route.query));

const delegationPath = (console, task) =>
    `/thalweg/v1/inbox/tasks/${task.userTaskKey}/delegation${inboxQuery(console)}`;

/**
 * Like `releaseTask`, it is refused if somebody has claimed the task since it was read.
 * @type {(console: any, task: any, assignee: string, allowUnknown?: boolean) => Promise<any>}
 */
export const delegateTask = (console, task, assignee, allowUnknown) =>
    command('POST', delegationPath(console, task), { assignee, allowUnknown, basedOn: task.assignee ?? '' });

/** @type {(task: any) => Promise<any>} */
export const releaseTask = ({ userTaskKey, assignee }) =>
    command('DELETE', `/v2/user-tasks/${userTaskKey}/assignee?basedOn=${encodeURIComponent(assignee ?? '')}`);

function askToDelegate(console, task) {
    const send = (name, allowUnknown) => delegateTask(console, task, name, allowUnknown);
    const finish = () => {
        console.tell(t('tasks.delegated'));
        backToList(console);
    };
    const insist = name =>
        askForm(console, {
            title: t('tasks.unknown', { name }),
            text: t('tasks.unknown-advice'),
            confirm: t('tasks.delegate-anyway'),
            send: () => send(name, true),
            then: finish,
        });
    askForm(console, {
        title: t('tasks.delegate'),
        fields: [{ name: 'assignee', label: t('tasks.delegate-to'), suggestions: task.candidateUsers }],
        send: ({ assignee }) =>
            send(assignee.trim()).then(
                () => undefined,
                error => (error.title === 'UNKNOWN_ASSIGNEE' ? assignee.trim() : Promise.reject(error)),
            ),
        then: unknown => (unknown ? insist(unknown) : finish()),
    });
}

export function takeBackButton(console, task) {
    const send = () => command('DELETE', delegationPath(console, task));
    const takeBack = async () => {
        if (await console.act(send, t('tasks.claimed')))
            console.go(linkTo('tasks', task.userTaskKey, { whose: 'mine' }));
    };
    return button(t('tasks.take-back'), takeBack, { disabled: console.isBusy });
}

/** A task's priority and dates, as `guarded` compares them. */
function planOf({ dueDate, followUpDate, priority }) {
    const date = text => (text ? dateTime(Date.parse(text), 'short') : '–');
    const lines = [
        `${t('tasks.due-date')}: ${date(dueDate)}`,
        `${t('tasks.follow-up')}: ${date(followUpDate)}`,
        `${t('tasks.priority')}: ${priority}`,
    ];
    return { version: JSON.stringify({ dueDate, followUpDate, priority }), text: lines.join('\n') };
}

function askToPlan(console, task) {
    const path = `/v2/user-tasks/${task.userTaskKey}`;
    const read = async reader => planOf(await reader.get(path));
    const save = guarded(task.name ?? task.elementId, planOf(task), read);
    const date = (name, label) => {
        const value = localMoment(task[name] ?? '', 'datetime');
        return { name, label, value, type: 'datetime-local', isOptional: true };
    };
    const priority = { name: 'priority', label: t('tasks.priority'), hint: t('tasks.priority-hint'), type: 'number' };
    const fields = [
        date('dueDate', t('tasks.due-date')),
        date('followUpDate', t('tasks.follow-up')),
        { ...priority, value: String(task.priority), min: 0, max: 100 },
    ];
    // What the reader has left alone keeps its seconds, and whatever somebody else has made of it.
    const send = values => {
        const sent = name => (name === 'priority' ? Number(values[name]) : values[name] && utcText(values[name]));
        const changed = fields.filter(({ name, value }) => values[name] !== value);
        const changeset = Object.fromEntries(changed.map(({ name }) => [name, sent(name)]));
        return save(version => command('PATCH', path, { changeset, basedOn: version && JSON.parse(version) }));
    };
    askForm(console, { title: t('tasks.plan'), confirm: t('save'), fields, send, done: t('tasks.planned') });
}

/** @param {{claim: boolean, update: boolean}} allowed */
export function taskActions(console, task, allowed, isDelegated) {
    const path = `/v2/user-tasks/${task.userTaskKey}`;
    const assign = () => command('POST', `${path}/assignment`, { assignee: person(console), allowOverride: false });
    const claim = asSomebody(console, () => console.act(assign, t('tasks.claimed')));
    const release = () => console.act(() => releaseTask(task), t('tasks.released'));
    const delegate = asSomebody(console, () => askToDelegate(console, task));
    const plan = () => askToPlan(console, task);
    // The task may spell the person's name otherwise. Then only the server knows that it is theirs.
    const isOwn = task.assignee === person(console) || (allowed.complete && !allowed.update);
    const mayRelease = isOwn ? allowed.claim : allowed.update;
    return h(
        'div',
        { class: 'actions' },
        isDelegated && takeBackButton(console, task),
        task.assignee
            ? mayRelease && button(t('tasks.release'), release)
            : allowed.claim && button(t('tasks.claim'), claim),
        allowed.update && [button(t('tasks.delegate'), delegate), button(t('tasks.plan'), plan)],
    );
}
