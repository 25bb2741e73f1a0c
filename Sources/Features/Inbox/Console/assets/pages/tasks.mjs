// What people have to do: the list of tasks, and the open task with its form.

import { allOf } from '../api.mjs';
import { h } from '../element.mjs';
import { counted, dateTime, distance } from '../figures.mjs';
import { Draft, draftOf } from '../form/draft.mjs';
import { formOf } from '../form/form.mjs';
import { htmlOf } from '../form/markdown.mjs';
import { externalLink, sanitized } from '../form/sanitizer.mjs';
import { StoredDraft } from '../form/stored.mjs';
import { detailText } from '../form/values.mjs';
import { listTable } from '../list-table.mjs';
import { byPlace, filterBar, filterOf, pager, pageSize, setFilter, textFilter } from '../lists.mjs';
import { timeZone } from '../locale.mjs';
import { button, choice, facts, heading, nothing } from '../parts.mjs';
import { mayOnInstances, mayOnTasks } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { tenantNote } from '../tenants.mjs';
import { t } from '../text.mjs';
import {
    askForName,
    asSomebody,
    backToList,
    inboxQuery,
    person,
    takeBackButton,
    taskActions,
} from './task-actions.mjs';
import { askAboutMail } from './task-mail.mjs';
import { askToReassign } from './task-reassignment.mjs';

const searchPath = '/thalweg/v1/inbox/tasks/search';
/** The choices of the filters are read again after so many milliseconds, or when the number of tasks changes. */
const choicesTime = 15_000;

const filters = {
    all: () => ({}),
    mine: console => ({ assignee: person(console) || '–' }),
    'my-groups': (_, groups) => ({ candidateGroup: { $in: ['–', ...groups] } }),
    free: () => ({ assignee: { $exists: false } }),
    late: ({ now }) => ({ dueDate: { $lt: new Date(now).toISOString() } }),
    handed: () => ({}),
    done: () => ({}),
};

/** These have their own state. */
const fixedStates = { handed: 'CREATED', done: 'COMPLETED' };

const oldest = { field: 'creationDate' };
const orders = {
    age: [oldest],
    news: [{ ...oldest, order: 'DESC' }],
    due: [{ field: 'dueDate' }, oldest],
    priority: [{ field: 'priority', order: 'DESC' }, oldest],
};

const priorities = {
    low: { $gte: 0, $lte: 25 },
    medium: { $gte: 26, $lte: 50 },
    high: { $gte: 51, $lte: 75 },
    critical: { $gte: 76, $lte: 100 },
};
const priorityOf = task => Object.keys(priorities).find(name => task.priority <= priorities[name].$lte);

const chosen = (choices, name) => (Object.hasOwn(choices, name ?? '') ? choices[name] : undefined);
const stateOf = query => chosen(fixedStates, query.whose) ?? (query.state === 'completed' ? 'COMPLETED' : 'CREATED');

/** Whoever has delegated a task may no longer read it, but still finds it among those to take back. */
async function findDelegated(reader, console) {
    if (!/^\d{1,19}$/.test(console.route.key) || !mayOnTasks(console, 'UPDATE')) return undefined;
    const path = searchPath + inboxQuery(console, { delegated: true });
    return (await reader.search(path, { userTaskKey: console.route.key })).items[0];
}

/** The instructions, and what was submitted, as a draft that is only shown. They change only with the task's state. */
async function loadSummary(reader, console, { userTaskKey, state }) {
    const [path, mark] = [`/thalweg/v1/inbox/tasks/${userTaskKey}`, `${userTaskKey} ${state}`];
    if (console.data?.summary?.mark === mark) return console.data.summary;
    const { components, variables, ...more } = (await reader.find(`${path}/summary${inboxQuery(console)}`)) ?? {};
    const form = { components: components?.filter(node => node.type !== 'button'), variables };
    return { ...more, mark, submitted: (components ?? variables) && Object.assign(new Draft(console, path), { form }) };
}

async function loadTask(reader, console) {
    const key = encodeURIComponent(console.route.key);
    const delegated = await findDelegated(reader, console);
    const isDelegated = Boolean(delegated);
    const task = await reader.get(`/v2/user-tasks/${key}`).catch(error => {
        if (![403, 404].includes(error.status)) throw error;
    });
    const summary = task && (await loadSummary(reader, console, task));
    if (task?.state !== 'CREATED') return { task: task ?? delegated, summary, isDelegated };
    const draft = draftOf(console, `/thalweg/v1/inbox/tasks/${key}`, StoredDraft);
    try {
        await draft.restore(inboxQuery(console));
        await draft.evaluate(reader);
    } catch (error) {
        if (![400, 403, 404].includes(error.status)) throw error;
        if (!draft.form) return { task, summary, isDelegated, problem: error.message };
    }
    return { task, summary, isDelegated, draft };
}

/** The processes and groups of all tasks that the reader may read, whichever are shown. */
async function loadChoices(reader, { kept, now }, state, total) {
    const mark = `${state} ${total}`;
    if (kept.inbox?.mark !== mark || now - kept.inbox.at > choicesTime) {
        const choices = await reader.search('/thalweg/v1/inbox/filters/search', { state });
        Object.assign(kept, { inbox: { ...choices, mark, at: now } });
    }
    return kept.inbox;
}

async function load(reader, console) {
    const { key, query } = console.route;
    const me = query.whose === 'my-groups' ? await reader.get('/v2/authentication/me') : undefined;
    const state = stateOf(query);
    // Most tasks are completed without being claimed first.
    const submitted = state === 'COMPLETED' && ['mine', 'done'].includes(query.whose);
    const filter = {
        state,
        priority: chosen(priorities, query.priority),
        ...(!submitted && chosen(filters, query.whose)?.(console, me?.groups)),
        ...filterOf(query, { group: 'candidateGroup', process: 'processDefinitionId' }),
    };
    const sort = state === 'COMPLETED' ? { field: 'completionDate', order: 'DESC' } : chosen(orders, query.order);
    const page = { limit: pageSize, sort: sort ?? orders.age, after: query.after, before: query.before };
    const words = { text: query.text, timeZone: query.text && timeZone() };
    const path = searchPath + inboxQuery(console, { ...words, delegated: query.whose === 'handed', submitted });
    const { tasks, open } = await allOf({
        tasks: reader.search(path, filter, page),
        open: key && loadTask(reader, console),
    });
    return { tasks, state, choices: await loadChoices(reader, console, state, tasks.page.totalItems), ...open };
}

// MARK: What is shown

const processOf = task => (task.processName ?? task.processDefinitionId) + tenantNote(task.tenantId);

/** Written like the dates in forms. */
function moment(text, now) {
    const time = Date.parse(text);
    return h('time', { datetime: text, title: distance(time, now) }, dateTime(time, 'short'));
}

function due({ dueDate, completionDate }, now, isInList) {
    if (!dueDate) return undefined;
    const isLate = !completionDate && Date.parse(dueDate) < now;
    const word = isLate ? t('tasks.overdue') : isInList && t('tasks.due');
    return h('span', { class: isLate && 'late' }, word && `${word} `, moment(dueDate, now));
}

/** One of the values that tell similar tasks apart. */
const candidatesOf = task => [...task.candidateGroups, ...(task.candidateRoles ?? [])].join(', ');

function taskRow(console, task) {
    const { route, now } = console;
    const priority = priorityOf(task);
    const details = console.data.tasks.details[task.userTaskKey] ?? [];
    const requester = task.startedBy && t('requests.by', { name: task.startedBy });
    const ended = task.completionDate && [`${t('tasks.ended')} `, moment(task.completionDate, now)];
    const kind = { high: 'is-active', critical: 'is-bad' }[priority] ?? '';
    return h(
        'li',
        { key: task.userTaskKey },
        h(
            'a',
            {
                class: 'row-link',
                href: linkTo('tasks', task.userTaskKey, route.query),
                'aria-current': route.key === task.userTaskKey ? 'true' : undefined,
            },
            h(
                'strong',
                null,
                task.name ?? task.elementId,
                priority !== 'medium' && h('span', { class: `count ${kind}` }, t(`tasks.priority-${priority}`)),
            ),
            details.length > 0 && h('span', { class: 'task-details' }, details.map(detailText).join(' · ')),
            h('small', null, [processOf(task), task.businessId, requester].filter(Boolean).join(' · ')),
            h(
                'small',
                null,
                task.assignee ?? (candidatesOf(task) || t('tasks.free')),
                ' · ',
                ended ?? due(task, now, true) ?? moment(task.creationDate, now),
            ),
        ),
    );
}

function taskList(console) {
    const { data, route, now } = console;
    const { items, details } = data.tasks;
    const rows = items.map(task => taskRow(console, task));
    const time = name => task => task[name] && moment(task[name], now);
    const columns = [
        [t('column.name'), task => task.name ?? task.elementId],
        [t('tasks.details'), task => details[task.userTaskKey]?.map(detailText).join(' · ')],
        [t('column.process'), task => task.processName ?? task.processDefinitionId],
        [t('column.business-id'), task => task.businessId],
        [t('requests.requester'), task => task.startedBy],
        [t('tasks.assignee'), task => task.assignee],
        [t('tasks.groups'), candidatesOf],
        [t('tasks.priority'), task => String(task.priority)],
        [t('tasks.since'), time('creationDate')],
        [t('tasks.due-date'), time('dueDate')],
        [t('tasks.ended-at'), time('completionDate')],
    ];
    return listTable(console, {
        title: t('page.tasks'),
        items,
        key: task => task.userTaskKey,
        columns: columns.map(([title, cell]) => ({ title, cell })),
        body: rows.length === 0 ? nothing(t('tasks.none')) : h('ul', { class: 'task-list' }, rows),
        paging: pager(route, data.tasks, byPlace),
    });
}

function taskFacts(console, task) {
    const { now } = console;
    const { externalFormReference: external } = task;
    const instance = task.businessId ?? task.processInstanceKey;
    const href = linkTo('instance', task.processInstanceKey, { element: task.elementId });
    const readsInstance = mayOnInstances(console, 'READ', task.processDefinitionId);
    return facts([
        [t('column.process'), processOf(task)],
        [t('column.instance'), readsInstance ? h('a', { href }, instance) : task.businessId],
        [t('requests.requester'), task.startedBy],
        [t('tasks.assignee'), task.assignee ?? t('tasks.free')],
        [t('tasks.groups'), candidatesOf(task)],
        [t('tasks.priority'), `${t(`tasks.priority-${priorityOf(task)}`)} (${task.priority})`],
        [t('tasks.since'), moment(task.creationDate, now)],
        [t('tasks.due-date'), due(task, now)],
        [t('tasks.follow-up'), task.followUpDate && moment(task.followUpDate, now)],
        [t('tasks.external'), external && externalLink(external, external)],
        [t('column.state'), task.state !== 'CREATED' && t(`state.${task.state}`)],
        [t('tasks.ended-at'), task.completionDate && moment(task.completionDate, now)],
        [t('tasks.completed-by'), console.data.summary?.completedBy],
    ]);
}

const savingState = ({ saving, savingProblem: problem }) =>
    h(
        'p',
        { class: saving === 'failed' ? 'late' : 'none', role: 'status' },
        saving && t(`draft.${saving}`, { problem }),
    );

const instructions = text =>
    h(
        'section',
        { class: 'task-instructions', key: 'instructions', 'aria-label': t('tasks.instructions') },
        h('p', { class: 'form-title' }, t('tasks.instructions')),
        // Whoever types a line break into the modeler means one.
        h('div', { class: 'prose' }, sanitized(htmlOf(text.trim().replace(/(?<=\S) *\r?\n(?=[^\s|])/g, '  \n')))),
    );

function submission({ submitted, isTooLarge } = {}) {
    if (submitted) return formOf(submitted, { isLocked: true });
    return h('p', { class: 'none' }, t(isTooLarge ? 'tasks.result-too-large' : 'tasks.no-result'));
}

function openTask(console) {
    const { data, route } = console;
    const { task, draft, problem, isDelegated, summary } = data;
    if (!route.key) return h('section', { class: 'task is-empty' }, nothing(t('tasks.choose')));
    const back = h('p', { class: 'more' }, h('a', { href: linkTo('tasks', undefined, route.query) }, t('tasks.back')));
    if (!task) return h('section', { class: 'task' }, back, nothing(t('tasks.gone')));
    const isExcluded = Boolean(draft && summary?.excludesCaller);
    // An excluded assignee needs `claim` to unassign the task.
    const allowed = isExcluded && !task.assignee ? { ...draft.form.allowed, claim: false } : draft?.form.allowed;
    const options = {
        isLocked: !allowed?.complete,
        label: t('tasks.complete'),
        action: `completion${inboxQuery(console)}`,
        done: t('tasks.completed'),
        then: () => backToList(console),
    };
    const isForeign = allowed && !allowed.complete && task.assignee && task.assignee !== person(console);
    return h(
        'section',
        { class: 'task card', key: task.userTaskKey, 'aria-label': t('tasks.open') },
        back,
        h('h2', null, task.name ?? task.elementId),
        taskFacts(console, task),
        summary?.instructions && instructions(summary.instructions),
        task.state === 'COMPLETED' && submission(summary),
        problem && h('p', { class: 'problem', role: 'alert' }, problem),
        isExcluded && h('p', { class: 'problem' }, t('requests.excluded')),
        isForeign && h('p', { class: 'none' }, t('tasks.foreign', { name: task.assignee })),
        draft
            ? [taskActions(console, task, allowed, isDelegated), formOf(draft, options), savingState(draft)]
            : isDelegated && takeBackButton(console, task),
    );
}

function taskFilters(console) {
    const { query } = console.route;
    const { choices, state } = console.data;
    const filter = (name, label, options) =>
        choice(label, query[name] ?? options[0][0], options, setFilter(console, name));
    const any = ['', t('filter.any')];
    // The chosen value stays, even if no task has it any more.
    const found = (value, pairs) => [any, ...new Map([...(value ? [[value, value]] : []), ...pairs])];
    const isOffered = name =>
        ({ 'my-groups': console.about.hasLogin, handed: mayOnTasks(console, 'UPDATE') })[name] ?? true;
    const whose = Object.keys(filters).filter(isOffered);
    const groups = choices.groups.map(name => [name, name]);
    const processes = choices.items.map(process => [process.processDefinitionId, process.name]);
    const levels = Object.keys(priorities).map(name => [name, t(`tasks.priority-${name}`)]);
    return filterBar(
        textFilter(console, 'text', t('tasks.search'), 'search'),
        filter('whose', t('tasks.whose'), whose.map(name => [name, t(`tasks.${name}`)])),
        !chosen(fixedStates, query.whose) &&
            filter('state', t('filter.state'), ['open', 'completed'].map(name => [name, t(`tasks.are-${name}`)])),
        filter('group', t('tasks.group'), found(query.group, groups)),
        filter('process', t('column.process'), found(query.process, processes)),
        filter('priority', t('tasks.priority'), [any, ...levels]),
        state === 'CREATED' &&
            filter('order', t('tasks.order'), Object.keys(orders).map(name => [name, t(`tasks.by-${name}`)])),
    );
}

function view(console) {
    const { data, route } = console;
    const { tasks } = data;
    return [
        heading({
            title: t('page.tasks'),
            below: counted(data.state === 'CREATED' ? 'tasks.summary' : 'tasks.summary-completed', tasks.page),
            actions: [
                !console.about.hasLogin &&
                    button(
                        person(console) ? t('tasks.you', { name: person(console) }) : t('tasks.who'),
                        () => askForName(console),
                        { kind: 'plain' },
                    ),
                mayOnTasks(console, 'UPDATE') && button(t('reassign.title'), () => askToReassign(console)),
                button(t('mail.title'), asSomebody(console, () => askAboutMail(console))),
            ],
        }),
        taskFilters(console),
        tasks.isPartial && h('p', { class: 'banner', role: 'status', key: 'partial' }, t('tasks.partial')),
        h(
            'div',
            { class: `inbox${route.key ? ' is-open' : ''}` },
            h('div', null, taskList(console)),
            (tasks.items.length > 0 || route.key) && openTask(console),
        ),
    ];
}

export default {
    title: ({ data }) => data?.task?.name ?? t('page.tasks'),
    load,
    view,
    // The list beside the task may show all tenants.
    tenant: ({ task }, { route }) => route.tenant && task?.tenantId,
    pace: 500,
    // Who sees only the tasks that name them is told of none.
    quiet: 3_000,
    news: () => [['kind', 'task']],
};
