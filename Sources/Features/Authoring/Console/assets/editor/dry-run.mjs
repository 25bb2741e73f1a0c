// The dry run of a bundle's or model's draft: what each step would write.

import { command, query } from '../api.mjs';
import { declaredForm } from '../declared.mjs';
import { h } from '../element.mjs';
import { askForm, tenantField } from '../forms.mjs';
import { sampleTrigger } from '../import/inspections.mjs';
import { format } from '../locale.mjs';
import { problemText } from '../notices.mjs';
import { parseOutline } from '../outline.mjs';
import { typedObject, variablesInput } from '../pages/variables.mjs';
import { button, link, table } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { hasText, t } from '../text.mjs';

/**
 * @typedef {{name: string, types: Record<string, number>, nulls: number, empty: number}} Column
 * @typedef {Record<string, unknown>} Row
 * @typedef {{name: string, note: ?string, bytes: ?number, rowCount: number, rows: Row[], columns: Column[]}} Target
 * @typedef {{elementId: string, action: string, outcome: string, reason: ?string, previewed: number, skipped: number,
 *     counts: Record<string, number>, targets: Target[], hasMoreTargets: boolean}} Step
 * @typedef {{state?: string, steps?: Step[], latestJob?: ?{elementId: string, hasRunner: boolean},
 *     isTruncated?: boolean, outputs?: ?Row}} Report
 * @typedef {{key: string, text: string, values: Record<string, string>, report?: Report, problem?: string}} Trial
 * @typedef {import('./draft.mjs').Draft & {trial?: Trial, isBundle: boolean, report: {model: string}}} Draft
 * @typedef {import('../console.mjs').Console & {local: {draft?: Draft}}} Console
 */

const path = '/thalweg/v1/dry-runs';
/** Milliseconds between two questions about a dry run that has not ended. */
const pause = 400;
/** @type {Record<string, string>} */
const signs = {
    RUNNING: 'active',
    COMPLETED: 'done',
    PREVIEWED: 'done',
    SKIPPED: 'ended',
    CANCELED: 'ended',
    STOPPED: 'warning',
    FAILED: 'bad',
};

/** @type {(count: number) => string} */
const number = count => format(Intl.NumberFormat, {}).format(count);

/**
 * Only none is 0%, and only all is 100%.
 * @param {number} count
 * @param {number} total
 * @returns {string}
 */
function share(count, total) {
    if (count === 0) return '0%';
    const percent = count === total ? 100 : Math.min(99, Math.round((100 * count) / total));
    return `${percent === 0 ? '<1' : percent}% (${number(count)})`;
}

/**
 * Asks for the report until the run has ended, or the reader has left the draft or started another run.
 * @param {Console} console
 * @param {Draft} draft
 * @param {Trial} trial
 * @returns {Promise<void>}
 */
async function follow(console, draft, trial) {
    draft.trial = trial;
    while (draft.trial === trial && console.local.draft === draft) {
        try {
            Object.assign(trial, { report: await query(`${path}/${trial.key}`), problem: undefined });
        } catch (error) {
            Object.assign(trial, { problem: problemText(error) });
        }
        console.draw();
        if (trial.report && trial.report.state !== 'RUNNING') return;
        await new Promise(resolve => setTimeout(resolve, trial.problem ? 10 * pause : pause));
    }
}

/**
 * @param {Console} console
 * @param {Draft} draft
 * @returns {void}
 */
export function askForDryRun(console, draft) {
    const inputs = draft.isBundle
        ? declaredForm(parseOutline(draft.report.model).inputs, { trigger: JSON.stringify(sampleTrigger(draft)) })
        : {
              fields: [{ ...variablesInput(), hint: t('preview.variables') }],
              read: (/** @type {any} */ values) => typedObject(values.variables),
          };
    const { savedName: name, text } = draft;
    // An author tries the same inputs again and again.
    const fields = [!draft.hasTenant && tenantField(), ...inputs.fields]
        .filter(Boolean)
        .map(field => ({ ...field, value: draft.trial?.values[field.name] ?? field.value }));
    askForm(console, {
        title: t('preview.start'),
        text: t('preview.about'),
        fields,
        async send(values) {
            const { tenantId = draft.tenantId } = draft.hasTenant ? {} : values;
            const variables = inputs.read(values);
            const started = await command('POST', path, { name, content: text, tenantId, variables });
            return { key: started.processInstanceKey, text, values };
        },
        done: t('preview.started'),
        then: trial => void follow(console, draft, trial),
    });
}

/**
 * @param {Target} target
 * @returns {unknown[]}
 */
function targetView({ name, note, bytes, rowCount, rows, columns }) {
    const sizes = [
        (rowCount > 0 || bytes === null) && t('preview.rows', { count: rowCount, text: number(rowCount) }),
        bytes !== null && t('preview.bytes', { text: number(bytes) }),
    ];
    /** @type {(column: Column) => string} */
    const types = column => {
        const found = Object.entries(column.types);
        return found.map(([type, count]) => (found.length > 1 ? `${type} (${number(count)})` : type)).join(', ');
    };
    // As JSON, so that "7" differs from 7, and an empty text from null.
    /** @type {(row: Row, key: string) => object} */
    const cell = (row, key) => h('code', null, JSON.stringify(Object.hasOwn(row, key) ? row[key] : null));
    /** @type {(key: string) => object} */
    const values = key => ({ title: key, cell: (/** @type {Row} */ row) => cell(row, key) });
    const first = {
        title: t('preview.first-rows', { name }),
        columns: columns.map(column => values(column.name)),
        items: rows,
        key: (/** @type {any} */ row) => String(rows.indexOf(row)),
    };
    /** @type {{title: string, kind?: string, cell: (column: Column) => string}[]} */
    const facts = [
        { title: t('preview.column'), cell: column => column.name },
        { title: t('preview.types'), cell: types },
        { title: t('preview.nulls'), kind: 'number', cell: column => share(column.nulls, rowCount) },
        { title: t('preview.empty'), kind: 'number', cell: column => share(column.empty, rowCount) },
    ];
    const key = (/** @type {any} */ column) => column.name;
    const census = { title: t('preview.columns', { name }), columns: facts, items: columns, key };
    return [
        h('h3', null, `${name}: ${sizes.filter(Boolean).join(', ')}`),
        note && h('p', null, note),
        columns.length > 0 && [table(first), table(census)],
    ];
}

/**
 * @param {Step} step
 * @param {boolean} open
 * @param {string} [name]
 * @returns {object}
 */
function stepView(step, open, name) {
    /** @type {(name: string) => string} */
    const named = key => (hasText(`preview.count.${key}`) ? t(`preview.count.${key}`) : key);
    const counts = Object.entries(step.counts).map(([key, count]) => `${named(key)} ${number(count)}`);
    const times = step.previewed + step.skipped;
    if (times > 1) counts.unshift(t('preview.times', { text: number(times) }));
    return h(
        'details',
        { key: step.elementId, open, 'data-step': step.elementId },
        h(
            'summary',
            null,
            h('strong', null, name || step.elementId),
            ' ',
            h('span', { class: `sign is-${signs[step.outcome]}` }, t(`preview.${step.outcome}`)),
        ),
        counts.length > 0 && h('p', null, counts.join(', ')),
        step.reason && h('p', { class: step.outcome === 'FAILED' && 'problem' }, step.reason),
        step.targets.map(targetView),
        step.hasMoreTargets && h('p', { class: 'more' }, t('preview.more-targets')),
    );
}

/**
 * @param {Draft} draft
 * @param {string | undefined} chosen the step at the cursor. If the report has it, the others are folded
 * @param {{nameOf: (id: string) => string, close: () => void}} [model] for a drawn one
 * @returns {object | undefined}
 */
export function dryRunCard({ trial, text, isBundle }, chosen, model) {
    if (!trial) return undefined;
    const { state = 'RUNNING', latestJob, isTruncated, outputs } = trial.report ?? {};
    const steps = trial.report?.steps ?? [];
    const hasChosen = steps.some(step => step.elementId === chosen);
    const progress = latestJob && t(latestJob.hasRunner ? 'preview.at' : 'preview.no-runner', latestJob);
    const notes = [progress, trial.text !== text && t('preview.outdated'), isTruncated && t('preview.truncated')];
    const sign = h('span', { class: `sign is-${signs[state]}`, role: 'status' }, t(`preview.state.${state}`));
    return h(
        'section',
        { class: 'card dry-run', key: 'dry-run' },
        h('h2', null, sign),
        trial.problem && h('p', { class: 'problem', role: 'alert' }, trial.problem),
        notes.filter(Boolean).map(note => h('p', { class: 'more' }, note)),
        steps.map(step => {
            const isOpen = !hasChosen || step.elementId === chosen || step.outcome === 'FAILED';
            return stepView(step, isOpen, model?.nameOf(step.elementId));
        }),
        outputs && h('p', null, t('preview.outputs'), ' ', h('code', null, JSON.stringify(outputs))),
        h('p', { class: 'more' }, link(t('preview.open'), linkTo(isBundle ? 'run' : 'instance', trial.key))),
        model && button(t('close'), model.close),
    );
}
