// Gives all open tasks of an absent person to somebody else.

import { Problem, Reader } from '../api.mjs';
import { h } from '../element.mjs';
import { askForm } from '../forms.mjs';
import { problemText } from '../notices.mjs';
import { dialog } from '../parts.mjs';
import { tenantNote } from '../tenants.mjs';
import { t } from '../text.mjs';
import { delegateTask, releaseTask } from './task-actions.mjs';

/** @typedef {Record<string, any>} Task */
/** @typedef {{from: string, to: string, tasks: Task[], allowUnknown?: boolean}} Plan an empty `to` unassigns */

/** Above this, the reader types their number. */
const fewTasks = 20;

/**
 * The tasks that are assigned to somebody, and the unassigned ones that nobody else may take.
 * @param {string} name
 * @returns {Promise<Task[]>}
 */
async function tasksOf(name) {
    /** @type {(filter: object) => Promise<Task[]>} */
    const open = filter => new Reader().all('/v2/user-tasks/search', { state: 'CREATED', ...filter }, undefined);
    const offered = await open({ assignee: { $exists: false }, candidateUser: name });
    return [...(await open({ assignee: name })), ...offered.filter(task => belongsTo(task, name))];
}

/** @type {(task: Task, name: string) => boolean} */
const hasOtherCandidates = ({ candidateUsers, candidateGroups, candidateRoles = [] }, name) =>
    candidateGroups.length + candidateRoles.length > 0 || [...candidateUsers].some(user => user !== name);

/** @type {(task: Task, name: string) => boolean} */
const belongsTo = (task, name) =>
    task.assignee ? task.assignee === name : task.candidateUsers.includes(name) && !hasOtherCandidates(task, name);

/** @param {Task} task */
const titleOf = task =>
    `${task.name ?? task.elementId} · ${task.processName ?? task.processDefinitionId}${tenantNote(task.tenantId)}`;

/** @param {string[]} texts each is listed once, with how often it occurs */
function tally(texts) {
    const counts = new Map();
    for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
    return [...counts].map(([text, count]) => h('span', { class: 'task-tally' }, `${count} × ${text}`));
}

/**
 * Each task is a command of its own, so that permissions, listeners and the audit log treat it as usual.
 * @param {any} console
 * @param {Plan} plan
 * @returns {Promise<string[] | undefined>} why some were not moved; nothing if the new name is unknown
 */
async function reassign(console, { from, to, tasks, allowUnknown }) {
    const failures = [];
    for (const [index, task] of tasks.entries()) {
        let reason;
        try {
            // Somebody may have claimed it while the earlier ones were moved.
            const current = await new Reader().find(`/v2/user-tasks/${task.userTaskKey}`);
            if (current?.state !== 'CREATED' || !belongsTo(current, from)) reason = t('reassign.moved', { from });
            else if (to) await delegateTask(console, current, to, allowUnknown);
            else if (!hasOtherCandidates(current, from)) reason = t('reassign.no-candidates');
            else await releaseTask(current);
        } catch (/** @type {any} */ error) {
            if (error.title === 'UNKNOWN_ASSIGNEE' && index === failures.length) return undefined;
            // Without a server, each further task would wait as well.
            if (![400, 403, 404, 409].includes(error.status)) {
                return [...failures, ...tasks.slice(index).map(rest => `${titleOf(rest)}: ${problemText(error)}`)];
            }
            reason = error.message?.replace(/^Command '\w+' rejected with code '\w+': /, '') || problemText(error);
            if (error.title === 'UNKNOWN_ASSIGNEE') reason = t('reassign.not-in-tenant', { to });
        }
        if (reason) failures.push(`${titleOf(task)}: ${reason}`);
    }
    return failures;
}

/**
 * @param {any} console
 * @param {Plan} plan
 */
function confirm(console, plan) {
    const { from, to, tasks, allowUnknown } = plan;
    const count = tasks.length;
    /** @param {string[] | undefined} failures */
    const then = failures => {
        if (!failures) return confirm(console, { ...plan, allowUnknown: true });
        const title = t('reassign.done', { moved: count - failures.length, count });
        if (failures.length === 0) return console.tell(title);
        const body = h('p', null, t('reassign.left'), tally(failures));
        /** @type {any} */
        const report = { title, body, isPlain: true, confirm: t('close'), onconfirm: () => console.dismiss() };
        return console.ask(() => dialog(console, report));
    };
    /** @type {any} */
    const form = {
        title: allowUnknown ? t('tasks.unknown', { name: to }) : t('reassign.confirm', { count, from }),
        text: [
            allowUnknown ? `${t('tasks.unknown-advice')} ` : '',
            t(to ? 'reassign.to-person' : 'reassign.to-candidates', { to }),
            tally(tasks.map(titleOf)),
        ],
        typed: count > fewTasks && !allowUnknown && String(count),
        confirm: t(allowUnknown ? 'reassign.anyway' : 'reassign.go'),
        send: () => reassign(console, plan),
        then,
    };
    askForm(console, form);
}

/** @param {any} console */
export function askToReassign(console) {
    /** @type {Task[]} */
    const listed = console.data.tasks.items;
    const suggestions = [...new Set(listed.flatMap(task => task.assignee ?? task.candidateUsers))];
    askForm(console, {
        title: t('reassign.title'),
        text: t('reassign.about'),
        fields: [
            { name: 'from', label: t('reassign.from'), value: console.data.task?.assignee, suggestions },
            { name: 'to', label: t('reassign.to'), hint: t('reassign.to-hint'), isOptional: true, suggestions },
        ],
        async send(values) {
            const from = values.from.trim();
            const tasks = await tasksOf(from);
            if (tasks.length === 0) throw new Problem(400, 'NOT_FOUND', t('reassign.none', { from }));
            return { from, to: values.to.trim(), tasks };
        },
        done: '',
        then: plan => confirm(console, plan),
    });
}
