// The cards of the instance page.

import { h } from '../element.mjs';
import { duration, total } from '../figures.mjs';
import { jobColumns } from '../lists.mjs';
import { advice, button, card, errorTitle, moment, nothing, stateSign, table } from '../parts.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { lockWaits } from './regions.mjs';
import { changeText, withChanges } from './instance-changes.mjs';
import { resolveIncident, resolveLabel } from './resolution.mjs';

const nameOf = ({ drawn }, id) => drawn.model?.elements.get(id)?.name ?? id;

/** Only there if there are some: an operator sees at once that nothing is wrong. */
export function incidents(console, data) {
    const { items } = data.incidents;
    if (items.length === 0) return undefined;
    return h(
        'section',
        { class: 'card is-bad', key: 'incidents' },
        h('h2', null, t('page.incidents'), ' ', h('span', { class: 'count is-bad' }, total(data.incidents.page))),
        h(
            'ul',
            { class: 'incident-list' },
            items.map(incident =>
                h(
                    'li',
                    { key: incident.incidentKey },
                    h(
                        'div',
                        { class: 'what' },
                        h('strong', null, nameOf(data, incident.elementId), ': ', errorTitle(incident)),
                        h('span', { class: 'message' }, incident.errorMessage),
                        h('small', null, moment(incident.creationTime, console.now), ' · ', advice(incident)),
                    ),
                    mayOnInstances(console, 'UPDATE', incident.processDefinitionId) &&
                        button(resolveLabel(incident), () => resolveIncident(console, incident), { kind: 'primary' }),
                ),
            ),
        ),
    );
}

/** Everything that has the instance wait, what comes soonest first. */
export function waits({ now }, data) {
    if (!data.waits) return undefined;
    const { lookups, messages, signals, timers, tasks } = data.waits;
    const lines = [
        ...lookups.items.map(lookup => [
            lookup.messageLookupKey,
            lookup.elementId,
            t('waits.group', { group: lookup.groupId }),
            [h('code', null, lookup.messageName), ', ', t('waits.asked'), ' ', moment(lookup.startDate, now)],
        ]),
        ...lockWaits(data),
        ...timers.items.map(timer => [timer.timerKey, timer.elementId, t('waits.timer'), moment(timer.dueAt, now)]),
        ...data.jobs.items
            .filter(job => !job.endTime)
            .map(job => [job.jobKey, job.elementId, t('waits.worker'), h('code', null, job.type)]),
        ...tasks.items.map(task => [
            task.userTaskKey,
            task.elementId,
            t('waits.person'),
            h(
                'a',
                {
                    href: linkTo('tasks', task.userTaskKey),
                },
                task.assignee ??
                    ([...task.candidateGroups, ...(task.candidateRoles ?? [])].join(', ') || t('waits.anybody')),
            ),
        ]),
        ...messages.items.map(message => [
            message.messageSubscriptionKey,
            message.elementId,
            t('waits.message'),
            [
                h('code', null, message.messageName),
                ' ',
                t('waits.with-key'),
                ' ',
                h('code', null, message.correlationKey),
            ],
        ]),
        ...signals.items.map(signal => [
            signal.signalSubscriptionKey,
            signal.elementId,
            t('waits.signal'),
            h('code', null, signal.signalName),
        ]),
    ];
    return card(
        t('waits.title'),
        table({
            title: t('waits.title'),
            items: lines,
            key: ([key]) => key,
            empty: t('waits.none'),
            columns: [
                { title: t('column.element'), cell: ([, id]) => nameOf(data, id) },
                { title: t('column.waits-for'), cell: ([, , kind, what]) => [kind, ' ', what] },
            ],
        }),
    );
}

export function jobs({ now }, data) {
    const shared = jobColumns(now);
    return card(
        t('jobs.title'),
        table({
            title: t('jobs.title'),
            items: data.jobs.items,
            key: job => job.jobKey,
            empty: t('jobs.none'),
            columns: [
                shared.state,
                {
                    title: t('column.type'),
                    cell: job => [h('code', null, job.type), h('small', null, ` ${nameOf(data, job.elementId)}`)],
                },
                shared.worker,
                shared.retries,
                shared.changed,
            ],
        }),
    );
}

export function calls({ now }, { called }) {
    if (called.items.length === 0) return undefined;
    return card(
        t('calls.title'),
        table({
            title: t('calls.title'),
            items: called.items,
            key: instance => instance.processInstanceKey,
            columns: [
                {
                    title: t('column.state'),
                    kind: 'narrow',
                    cell: instance => stateSign(instance.hasIncident ? 'INCIDENT' : instance.state),
                },
                {
                    title: t('column.instance'),
                    cell: instance =>
                        h(
                            'a',
                            {
                                href: linkTo('instance', instance.processInstanceKey),
                            },
                            instance.processInstanceKey,
                        ),
                },
                {
                    title: t('column.process'),
                    cell: instance => instance.processDefinitionName ?? instance.processDefinitionId,
                },
                { title: t('column.started'), cell: instance => moment(instance.startDate, now) },
            ],
        }),
    );
}

/** From when to when an element ran, within the time of all that are listed. */
function span(item, items, now) {
    const end = one => (one.endDate ? Date.parse(one.endDate) : now);
    const first = Date.parse(items.at(-1).startDate);
    const whole = Math.max(1, Math.max(...items.map(end)) - first);
    const part = length => `${((100 * length) / whole).toFixed(1)}%`;
    const begin = Date.parse(item.startDate);
    const style = { '--begin': part(begin - first), '--length': part(end(item) - begin) };
    return h('span', { class: `span${item.endDate ? '' : ' is-active'}`, style, 'aria-hidden': 'true' });
}

/** The sub-processes around an element, the outermost first. */
function scopesOf({ model }, id) {
    const names = [];
    for (let scope = model?.elements.get(model.elements.get(id)?.parent); scope?.parent; ) {
        names.unshift(scope.name ?? scope.id);
        scope = model.elements.get(scope.parent);
    }
    return names.length > 0 && h('small', null, `${names.join(' › ')} › `);
}

/** What happened, the newest first. */
export function elements({ now }, { history, drawn, changes, completers }) {
    if (history.items.length === 0) return card(t('history.title'), nothing(t('history.none')));
    const lasted = item => duration((item.endDate ? Date.parse(item.endDate) : now) - Date.parse(item.startDate));
    const completion = name => name && h('small', null, ' ', t('requests.completed-by', { name }));
    const step = item => [
        scopesOf(drawn, item.elementId),
        item.elementName ?? nameOf({ drawn }, item.elementId),
        completion(completers[item.elementInstanceKey]),
        span(item, history.items, now),
    ];
    return card(
        t('history.title'),
        table({
            title: t('history.title'),
            items: withChanges(history, changes),
            key: item => item.changeKey ?? item.elementInstanceKey,
            columns: [
                {
                    title: t('column.state'),
                    kind: 'narrow',
                    cell: item => item.state && stateSign(item.hasIncident ? 'INCIDENT' : item.state),
                },
                {
                    title: t('column.element'),
                    cell: item => (item.changeKey ? h('span', { class: 'change-mark' }, changeText(item)) : step(item)),
                },
                { title: t('column.began'), cell: item => moment(item.startDate ?? item.changeDate, now) },
                { title: t('column.lasted'), kind: 'number', cell: item => item.startDate && lasted(item) },
            ],
        }),
        history.page.totalItems > history.items.length &&
            h(
                'p',
                { class: 'more' },
                t('history.newest', { shown: history.items.length, number: total(history.page) }),
            ),
    );
}
