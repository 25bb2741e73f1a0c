// What people have to do: an inbox, and the task that is open.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { counted } from '../figures.mjs';
import { button, choice, dialog, facts, field, heading, moment, nothing } from '../parts.mjs';
import { mayOnTasks } from '../rights.mjs';
import { linkTo, linkWith } from '../route.mjs';
import { t } from '../text.mjs';
import { typedObject, variablesField } from './variables.mjs';

const pageSize = 100;
const nameKey = 'person';

/** Servers without accounts know nobody: people say who they are. */
const person = ({ about }) => (about.hasLogin ? about.caller.username : localStorage.getItem(nameKey)) ?? '';

const filters = {
    all: () => ({}),
    mine: console => ({ assignee: person(console) || '–' }),
    free: () => ({ assignee: { $exists: false } }),
    late: ({ now }) => ({ dueDate: { $lt: new Date(now).toISOString() } }),
};

async function load(reader, console) {
    const { key, query } = console.route;
    const whose = Object.hasOwn(filters, query.whose ?? '') ? query.whose : 'all';
    const filter = { state: 'CREATED', ...filters[whose](console) };
    if (query.group) filter.candidateGroup = query.group;
    const [tasks, task, variables] = await Promise.all([
        reader.search('/v2/user-tasks/search', filter, { limit: pageSize, sort: { field: 'creationDate' } }),
        key && reader.find(`/v2/user-tasks/${encodeURIComponent(key)}`),
        key &&
            reader
                .search(`/v2/user-tasks/${encodeURIComponent(key)}/variables/search`, {}, { limit: 200 })
                .catch(error => {
                    if (error.status === 404) return { items: [] };
                    throw error;
                }),
    ]);
    return { tasks, task, variables };
}

const personDialog = then => console =>
    dialog(console, {
        title: t('tasks.who'),
        confirm: t('save'),
        isReady: Boolean(console.question.values.name?.trim()),
        body: field(
            t('tasks.name'),
            h('input', {
                autocomplete: 'username',
                value: person(console),
                oninput: event => console.answer({ name: event.target.value }),
            }),
            t('tasks.who-hint'),
        ),
        onconfirm: () => {
            localStorage.setItem(nameKey, console.question.values.name.trim());
            console.dismiss();
            console.reload();
            then?.();
        },
    });

function claim(console, task) {
    const act = () =>
        console.act(
            () =>
                command('POST', `/v2/user-tasks/${task.userTaskKey}/assignment`, {
                    assignee: person(console),
                    allowOverride: false,
                }),
            t('tasks.claimed'),
        );
    if (person(console)) act();
    else console.ask(personDialog(act), { name: '' });
}

const completeDialog = task => console => {
    const { text = '' } = console.question.values;
    return dialog(console, {
        title: t('tasks.complete-title', { name: task.name ?? task.elementId }),
        confirm: t('tasks.complete'),
        isReady: typedObject(text) !== undefined,
        body: variablesField(console),
        onconfirm: async () => {
            const isDone = await console.act(
                () =>
                    command('POST', `/v2/user-tasks/${task.userTaskKey}/completion`, {
                        variables: typedObject(text),
                    }),
                t('tasks.completed'),
            );
            if (isDone) console.go(linkTo('tasks', undefined, console.route.query));
        },
    });
};

const isDue = (task, now) => task.dueDate && Date.parse(task.dueDate) < now;

function taskRow(console, task) {
    const { route, now } = console;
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
            h('strong', null, task.name ?? task.elementId),
            h(
                'span',
                null,
                [task.processName ?? task.processDefinitionId, task.businessId].filter(Boolean).join(' · '),
            ),
            h(
                'small',
                null,
                task.assignee ?? (task.candidateGroups.join(', ') || t('tasks.free')),
                ' · ',
                task.dueDate
                    ? h(
                          'span',
                          { class: isDue(task, now) ? 'late' : '' },
                          t('tasks.due'),
                          ' ',
                          moment(task.dueDate, now),
                      )
                    : moment(task.creationDate, now),
            ),
        ),
    );
}

function openTask(console) {
    const {
        data: { task, variables },
        now,
        route,
    } = console;
    if (!route.key) return h('section', { class: 'task is-empty' }, nothing(t('tasks.choose')));
    if (!task) return h('section', { class: 'task' }, nothing(t('tasks.gone')));
    const isOpen = task.state === 'CREATED';
    const allows = verb => mayOnTasks(console, verb, task.processDefinitionId);
    const release = () =>
        console.act(() => command('DELETE', `/v2/user-tasks/${task.userTaskKey}/assignee`), t('tasks.released'));
    return h(
        'section',
        { class: 'task card', key: task.userTaskKey, 'aria-label': t('tasks.open') },
        h('p', { class: 'more' }, h('a', { href: linkTo('tasks', undefined, route.query) }, t('tasks.back'))),
        h('h2', null, task.name ?? task.elementId),
        facts([
            [t('column.process'), task.processName ?? task.processDefinitionId],
            [
                t('column.instance'),
                h(
                    'a',
                    { href: linkTo('instance', task.processInstanceKey, { element: task.elementId }) },
                    task.businessId ?? task.processInstanceKey,
                ),
            ],
            [t('tasks.assignee'), task.assignee ?? t('tasks.free')],
            [t('tasks.groups'), task.candidateGroups.join(', ')],
            [t('tasks.since'), moment(task.creationDate, now)],
            [t('tasks.due'), task.dueDate && moment(task.dueDate, now)],
            [t('column.state'), !isOpen && t(`state.${task.state}`)],
        ]),
        h('h3', null, t('variables.title')),
        variables.items.length === 0
            ? nothing(t('variables.none'))
            : h(
                  'dl',
                  { class: 'variables' },
                  variables.items.map(variable =>
                      h(
                          'div',
                          { key: variable.variableKey },
                          h('dt', null, variable.name),
                          h('dd', null, h('code', null, variable.value, variable.isTruncated && '…')),
                      ),
                  ),
              ),
        isOpen &&
            h(
                'div',
                { class: 'actions' },
                task.assignee
                    ? allows('UPDATE') && button(t('tasks.release'), release)
                    : allows('CLAIM') && button(t('tasks.claim'), () => claim(console, task)),
                allows('COMPLETE') &&
                    button(t('tasks.complete'), () => console.ask(completeDialog(task)), { kind: 'primary' }),
            ),
    );
}

function view(console) {
    const {
        data: { tasks },
        route,
    } = console;
    const groups = [...new Set([...tasks.items.flatMap(task => task.candidateGroups), route.query.group])].filter(
        Boolean,
    );
    return [
        heading({
            title: t('page.tasks'),
            below: counted('tasks.summary', tasks.page),
            actions:
                !console.about.hasLogin &&
                button(
                    person(console) ? t('tasks.you', { name: person(console) }) : t('tasks.who'),
                    () => console.ask(personDialog(), { name: person(console) }),
                    { kind: 'plain' },
                ),
        }),
        h(
            'div',
            { class: 'filters' },
            choice(
                t('tasks.whose'),
                route.query.whose ?? 'all',
                Object.keys(filters).map(name => [name, t(`tasks.${name}`)]),
                value => console.go(linkWith(route, { whose: value })),
            ),
            choice(
                t('tasks.group'),
                route.query.group ?? '',
                [['', t('filter.any')], ...groups.sort().map(name => [name, name])],
                value => console.go(linkWith(route, { group: value })),
            ),
        ),
        h(
            'div',
            { class: `inbox${route.key ? ' is-open' : ''}` },
            tasks.items.length === 0
                ? nothing(t('tasks.none'))
                : h(
                      'ul',
                      { class: 'task-list' },
                      tasks.items.map(task => taskRow(console, task)),
                  ),
            openTask(console),
        ),
    ];
}

export default {
    title: ({ data }) => data?.task?.name ?? t('page.tasks'),
    load,
    view,
    pace: 500,
    // Who sees only the tasks that name them is told of none.
    quiet: 3_000,
    news: () => [['kind', 'task']],
};
