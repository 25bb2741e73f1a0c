// One run of a bundle: its steps, log, inputs and results, and the ways on from a failure.

import { allOf, command, download, saveFile } from '../api.mjs';
import { latestVersion, lengthOf, markFailures, mayMoveRuns, runSign, scheduleOf } from '../bundles.mjs';
import { h } from '../element.mjs';
import { bytes, duration } from '../figures.mjs';
import { formButton } from '../forms.mjs';
import { spread } from '../json.mjs';
import { askToRun, cancelRun, outlineOf } from '../outline.mjs';
import { button, card, columns, heading, isOutcomeUnknown, link, moment, nothing, stateSign } from '../parts.mjs';
import { codeBlock, linkToItem, pollTime } from '../resources.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo, linkWith } from '../route.mjs';
import { t } from '../text.mjs';
import { editorLink } from './bundles.mjs';
import { failedExpressions, loadFailedExpressions } from './failed-expressions.mjs';
import { loadChanges } from './instance-changes.mjs';
import { resolveIncident, resolveLabel } from './resolution.mjs';
import { loadLog, logCard } from './run-log.mjs';
import { askToRetry } from './run-retry.mjs';
import { comparison, isWaiting, loadGoodRun, loadTrace, timeline } from './run-steps.mjs';
import { explanation, loadWaiting } from './waiting.mjs';

const shownIncidents = 5;

const filesPath = run => `/thalweg/v1/process-instances/${run.processInstanceKey}/files`;

async function load(reader, console) {
    const { key, query } = console.route;
    const run = /^\d+$/.test(key) && (await reader.find(`/v2/process-instances/${key}`));
    if (!run) return {};
    const outline = await outlineOf(reader, run.processDefinitionKey);
    if (outline?.source === undefined) {
        // Schedules lead here for any process.
        location.replace(linkTo('instance', key));
        return undefined;
    }
    await markFailures(reader, [run]);
    const incidents = `/v2/process-instances/${key}/incidents/search`;
    return allOf({
        run,
        outline,
        trace: console.data?.run?.endDate ? console.data.trace : loadTrace(reader, run),
        log: loadLog(reader, console, run),
        changes: loadChanges(reader, key),
        latest: latestVersion(reader, run),
        incidents: run.endDate ? [] : reader.search(incidents, { state: 'ACTIVE' }).then(found => found.items),
        files: !run.endDate && reader.find(filesPath(run)),
        failed: loadFailedExpressions(reader, { processInstanceKey: key }),
        waiting: run.state === 'ACTIVE' ? loadWaiting(reader, console, key) : [],
        good: console.data?.good ?? (query.compare && loadGoodRun(reader, run)),
    });
}

const allows = (console, verb) => mayOnInstances(console, verb, console.data.run.processDefinitionId);

function failure(console, incident) {
    const { run, latest } = console.data;
    const { elementId: step, errorMessage, incidentKey, processInstanceKey } = incident;
    const isOwn = processInstanceKey === run.processInstanceKey;
    // An error that was thrown has ended its step already.
    const isResolvable = Boolean(incident.jobKey) || incident.errorType !== 'UNHANDLED_ERROR_EVENT';
    const mayRetry = isResolvable && mayOnInstances(console, 'UPDATE', incident.processDefinitionId);
    const isOld = isOwn && latest?.version > run.processDefinitionVersion;
    const mayMove = mayRetry && isOld && !isOutcomeUnknown(incident) && mayMoveRuns(console, run.processDefinitionId);
    const resolve = () => resolveIncident(console, incident);
    const move = () => askToRetry(console, run, latest, step);
    return h(
        'section',
        { class: 'card is-bad run-failure', key: incidentKey },
        h('h2', null, t('runs.failed-at', { step })),
        h('p', { class: 'problem' }, errorMessage),
        !isResolvable && h('p', { class: 'more' }, t('runs.no-retry')),
        h(
            'div',
            { class: 'actions' },
            mayMove && button(t('runs.retry-with', latest), move, { kind: 'primary' }),
            mayRetry && button(resolveLabel(incident, 'runs.retry'), resolve, { disabled: console.isBusy }),
            isOwn
                ? editorLink(console, t('runs.fix'), (latest ?? run).processDefinitionKey, { step })
                : link(t('runs.called'), linkTo('run', processInstanceKey)),
        ),
    );
}

/** The rejection, or the error of a `fail` step, that has ended the run. */
function ending({ run, trace }) {
    if (run.isRejected && trace.values.has('_rejection')) {
        const { step, message } = JSON.parse(trace.values.get('_rejection')) ?? {};
        const reason = h('p', null, String(message ?? ''));
        return h('section', { class: 'card', key: 'ending' }, h('h2', null, t('runs.rejected', { step })), reason);
    }
    const error = run.state === 'TERMINATED' && trace.values.get('_failure');
    if (!error) return false;
    const title = h('h2', null, t('runs.ended-failed'));
    const details = codeBlock('_failure', spread(error));
    return h('section', { class: 'card is-bad run-failure', key: 'ending' }, title, details);
}

function actions(console, run) {
    const mayCancel = !run.endDate && !run.parentProcessInstanceKey && allows(console, 'CANCEL');
    const mayRepeat = !run.parentProcessInstanceKey && ['CREATE', 'UPDATE'].every(verb => allows(console, verb));
    const termination = `/thalweg/v1/process-instances/${run.processInstanceKey}/termination`;
    const cancellation = {
        title: t('runs.cancel'),
        kind: 'danger',
        text: t('runs.cancel-question'),
        fields: [console.data.outline.hasUndo && { name: 'undoes', label: t('runs.cancel-undo'), type: 'checkbox' }],
        send: ({ undoes }) => (undoes ? command('POST', termination, { compensate: true }) : cancelRun(run)),
        done: t('runs.canceled'),
    };
    return [
        h('a', { class: 'button', href: linkTo('instance', run.processInstanceKey) }, t('runs.diagram')),
        mayCancel && formButton(console, cancellation),
        mayRepeat && button(t('runs.again'), () => askToRun(console, run, { run, mayCancel })),
    ];
}

/** The run that this one repeats, and who has changed the inputs since the request. */
function origin({ items }) {
    const key = items.find(change => change.kind === 'AGAIN')?.details.processInstanceKey;
    const names = [...new Set(items.flatMap(change => change.details?.editors ?? []).map(editor => editor.name))];
    return [
        names.length > 0 && t('runs.edited-by', { names: names.join(', ') }),
        key && link(t('runs.again-of', { key }), linkTo('run', key)),
    ];
}

function head(console, run) {
    const { processDefinitionId: id, tenantId, parentProcessInstanceKey: parent } = run;
    const schedule = scheduleOf(run);
    const sign = isWaiting(console.data) ? stateSign('WAITING', 'runstate') : runSign(run);
    const details = [
        moment(run.startDate, console.now),
        run.startedBy && t('requests.by', { name: run.startedBy }),
        ...origin(console.data.changes),
        (run.endDate || !run.hasIncident) && duration(lengthOf(run, console.now)),
        `${t('column.version')} ${run.processDefinitionVersion}`,
        schedule && link(`${t('runs.schedule')} ${schedule}`, linkToItem('schedules', schedule, tenantId)),
        parent && link(t('runs.caller'), linkTo('run', parent)),
    ];
    return heading({
        above: [link(t('page.runs'), '#/runs'), ' › ', link(id, linkToItem('bundles', id, tenantId))],
        title: `${run.processDefinitionName ?? id} · ${run.processInstanceKey}`,
        below: [sign, details.filter(Boolean).map((detail, index) => [index > 0 ? ' · ' : ' ', detail])],
        actions: actions(console, run),
    });
}

function valuesCard(title, names, values, empty) {
    const item = name => {
        const text = spread(values.get(name));
        const value = text.includes('\n') ? codeBlock(name, text) : h('code', null, text);
        return h('div', { key: name }, h('dt', null, name), h('dd', null, value));
    };
    const items = names.filter(name => values.has(name)).map(item);
    return card(title, items.length > 0 ? h('dl', { class: 'run-values' }, items) : nothing(empty));
}

/** What the run keeps as `work://NAME`. */
function filesCard(console) {
    const { run, files } = console.data;
    if (!files?.items?.length) return false;
    const item = ({ name, size }) => {
        const path = `${filesPath(run)}/${encodeURIComponent(name)}`;
        const save = async () => saveFile(await download(path), name.split('/').pop());
        const offer = button(t('resource.download'), () => console.act(save));
        return h('div', { key: name }, h('dt', null, name), h('dd', null, offer, ' ', bytes(size)));
    };
    const list = h('dl', { class: 'run-values' }, files.items.map(item));
    return card(t('runs.files'), list, files.hasMore && h('p', { class: 'more' }, t('runs.more-files')));
}

function details(console) {
    const { outline, trace } = console.data;
    const { step } = console.route.query;
    const inputs = outline.inputs.map(input => input.name);
    const results = (step ? [step] : ['outputs', ...outline.steps.map(one => one.id)]).map(id => id.split('.')[0]);
    return [
        timeline(console),
        logCard(console),
        filesCard(console),
        columns(
            [valuesCard(t('runs.inputs'), inputs, trace.values, t('none'))],
            [valuesCard(t('runs.results'), results, trace.values, t('runs.no-results'))],
        ),
    ];
}

function view(console) {
    const { data, route } = console;
    if (!data.run) return [heading({ title: t('runs.unknown') }), nothing(t('runs.unknown-advice'))];
    const tab = (text, compare) => {
        const isShown = Boolean(route.query.compare) === Boolean(compare);
        return h('a', { href: linkWith(route, { compare }), 'aria-current': isShown && 'page' }, text);
    };
    return [
        head(console, data.run),
        ending(data),
        data.incidents.slice(0, shownIncidents).map(incident => failure(console, incident)),
        failedExpressions(console, data.failed),
        data.waiting.slice(0, shownIncidents).map(waiting => explanation(console, waiting)),
        h(
            'nav',
            { class: 'tabs', key: 'tabs', 'aria-label': t('tabs') },
            tab(t('runs.details')),
            tab(t('runs.compare'), 'good'),
        ),
        route.query.compare ? comparison(console) : details(console),
    ];
}

export default {
    title: ({ data, route }) => `${data?.run?.processDefinitionId ?? t('runs.run')} ${route.key}`,
    load,
    view,
    tenant: data => data.run?.tenantId,
    // No events tell of a log. Its last lines may arrive just after the run has ended.
    every: data => (data?.run?.endDate && !data.log.hasMore ? 3_000 : pollTime),
};
