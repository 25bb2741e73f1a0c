// The steps of a run: how each went and when, and how that differs from the last good run.

import { allOf } from '../api.mjs';
import { lengthOf, linkToRun, newestFirst, runsPath } from '../bundles.mjs';
import { h } from '../element.mjs';
import { count, duration } from '../figures.mjs';
import { card, link, moment, nothing, stateSign } from '../parts.mjs';
import { tableCard } from '../resources.mjs';
import { linkTo, linkWith } from '../route.mjs';
import { t } from '../text.mjs';

/** Of each end of a run. The times of steps in the middle of a longer one are not shown. */
const elementLimit = 500;
const shownLength = 300;

/** What a run has done: counts by element, elements with their times, and its own variables as JSON by name. */
export async function loadTrace(reader, { processInstanceKey: key }) {
    const own = { processInstanceKey: key };
    const elements = order =>
        reader.search('/v2/element-instances/search', own, {
            limit: elementLimit,
            sort: { field: 'elementInstanceKey', order },
        });
    const { counts, first, variables } = await allOf({
        counts: reader.get(`/v2/process-instances/${key}/statistics/element-instances`),
        first: elements('ASC'),
        variables: reader.search('/v2/variables/search', { ...own, scopeKey: key }, { limit: 700 }),
    });
    const last = first.items.length === elementLimit ? (await elements('DESC')).items : [];
    return {
        counts: new Map(counts.items.map(item => [item.elementId, item])),
        elements: Map.groupBy([...first.items, ...last], element => element.elementId),
        values: new Map(variables.items.map(one => [one.name, one.isTruncated ? `${one.value}…` : one.value])),
    };
}

/** The state of a step, from when to when it ran, and how often it has ended well. */
export function stepOf(id, { counts, elements }, run) {
    const { active = 0, incidents = 0, completed = 0, canceled = 0 } = counts.get(id) ?? {};
    const found = { FAILED: incidents, RUNNING: active, COMPLETED: completed, CANCELED: canceled };
    const state = Object.keys(found).find(name => found[name] > 0) ?? (run.endDate ? 'UNUSED' : 'PENDING');
    const own = elements.get(id) ?? [];
    const ends = own.map(element => element.endDate);
    return {
        state,
        completed,
        startDate: own.map(element => element.startDate).sort()[0],
        endDate: ends.includes(null) ? undefined : ends.sort().at(-1),
    };
}

const stepName = ({ id, title }) => [id, title && title !== id && [' ', h('small', null, title)]];

/** The steps of the run that is shown. One that has failed ends with its incident, and so does what encloses it. */
function stepsOf({ outline, trace, run, incidents, waiting }) {
    const steps = outline.steps.map(step => ({ ...step, ...stepOf(step.id, trace, run) }));
    for (const [index, step] of [...steps.entries()].reverse()) {
        const end = steps.findIndex((other, place) => place > index && other.depth <= step.depth);
        const inside = steps.slice(index + 1, end < 0 ? undefined : end);
        const incident = incidents.find(one => one.elementId === step.id);
        const failed = inside.every(one => one.state !== 'RUNNING') && inside.find(one => one.state === 'FAILED');
        const endDate = incident?.creationTime ?? (failed ? failed.endDate : undefined);
        if (endDate) Object.assign(step, { state: 'FAILED', endDate });
        const active = inside.filter(one => ['RUNNING', 'WAITING'].includes(one.state));
        const waits =
            waiting.some(one => one.elementId === step.id && one.count >= trace.counts.get(step.id)?.active) ||
            (active.length > 0 && active.every(one => one.state === 'WAITING'));
        if (waits && step.state === 'RUNNING') step.state = 'WAITING';
    }
    return steps;
}

/** Whether all that the run could do now waits for a runner or a worker. */
export function isWaiting(data) {
    const states = stepsOf(data).map(step => step.state);
    return states.includes('WAITING') && !states.includes('RUNNING') && !data.run.hasIncident;
}

const lengthText = (step, now) => (step.startDate ? duration(lengthOf(step, now)) : '–');

function bar(step, begin, end, now) {
    if (!step.startDate) return undefined;
    const share = length => `${((100 * length) / Math.max(1, end - begin)).toFixed(2)}%`;
    const style = { '--begin': share(Date.parse(step.startDate) - begin), '--length': share(lengthOf(step, now)) };
    return h('span', { class: 'step-bar', 'data-state': step.state, style });
}

export function timeline(console) {
    const { data, route, now } = console;
    const steps = stepsOf(data);
    const begin = Date.parse(data.run.startDate);
    const ends = steps.filter(step => step.startDate).map(step => Date.parse(step.startDate) + lengthOf(step, now));
    const end = Math.max(begin, ...ends);
    const name = step => {
        const isChosen = route.query.step === step.id;
        const href = linkWith(route, { step: isChosen ? undefined : step.id });
        const props = { class: 'row-link step-name', href, 'aria-current': isChosen && 'true' };
        return h('a', { ...props, style: { '--depth': step.depth } }, stepName(step));
    };
    const progress = step => [
        step.state === 'RUNNING' && data.log.progress.get(step.id),
        step.completed > 1 && t('runs.times', { number: count(step.completed) }),
    ];
    const done = steps.filter(step => step.state === 'COMPLETED').length;
    const summary = t('runs.progress', { done, count: steps.length });
    return tableCard(
        {
            title: t('runs.steps'),
            items: steps,
            key: step => step.id,
            columns: [
                { title: t('runs.step'), cell: name },
                { title: t('column.state'), kind: 'narrow', cell: step => stateSign(step.state, 'runstate') },
                { title: t('column.lasted'), kind: 'number', cell: step => lengthText(step, now) },
                {
                    title: t('runs.timeline'),
                    kind: 'step-time',
                    cell: step => [bar(step, begin, end, now), h('small', null, progress(step).find(Boolean))],
                },
            ],
        },
        h(
            'p',
            { class: 'card-actions summary' },
            h('progress', { max: steps.length, value: done, 'aria-label': t('column.progress') }),
            ` ${summary}`,
        ),
    );
}

/** The last run before this one that completed, with what it did. */
export async function loadGoodRun(reader, { processDefinitionId, tenantId, processInstanceKey, startDate }) {
    const filter = { processDefinitionId, tenantId, state: 'COMPLETED', startDate: { $lte: startDate } };
    const { items } = await reader.search(runsPath, filter, { limit: 2, sort: newestFirst });
    const run = items.find(one => one.processInstanceKey !== processInstanceKey);
    return { run, trace: run && (await loadTrace(reader, run)) };
}

const shortValue = text =>
    text === undefined ? '–' : h('code', null, text.length > shownLength ? `${text.slice(0, shownLength)}…` : text);

function valueDifferences({ trace, good }) {
    const names = [...new Set([...trace.values.keys(), ...good.trace.values.keys()])];
    return tableCard({
        title: t('runs.differences'),
        items: names.filter(name => !name.startsWith('_') && trace.values.get(name) !== good.trace.values.get(name)),
        key: name => name,
        empty: t('runs.no-differences'),
        columns: [
            { title: t('column.name'), cell: name => name },
            { title: t('runs.good'), cell: name => shortValue(good.trace.values.get(name)) },
            { title: t('runs.this'), cell: name => shortValue(trace.values.get(name)) },
        ],
    });
}

export function comparison({ data, now }) {
    const { run, good } = data;
    if (!good) return nothing(t('loading'));
    if (!good.run) return card(t('runs.good'), nothing(t('runs.no-good')));
    const outcome = step => [stateSign(step.state, 'runstate'), step.startDate && ` ${lengthText(step, now)}`];
    const [old, own] = [good.run, run].map(one => one.processDefinitionVersion);
    const changes = linkTo('process', run.processDefinitionKey, { show: good.run.processDefinitionKey });
    return [
        tableCard(
            {
                title: t('runs.steps'),
                items: stepsOf(data),
                key: step => step.id,
                columns: [
                    { title: t('runs.step'), cell: stepName },
                    { title: t('runs.good'), cell: step => outcome(stepOf(step.id, good.trace, good.run)) },
                    { title: t('runs.this'), cell: outcome },
                ],
            },
            h(
                'p',
                { class: 'more' },
                `${t('runs.good')}: `,
                link(moment(good.run.startDate, now), linkToRun(good.run)),
                ' · ',
                old === own ? t('runs.same-version') : link(t('runs.other-version', { old, own }), changes),
            ),
        ),
        valueDifferences(data),
    ];
}
