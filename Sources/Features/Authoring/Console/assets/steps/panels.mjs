// What other modules add to the generated forms and to the editor's page.

import { connectionNotes, neededBy } from '../import/allowances.mjs';
import { sampleOf, tableOf, tablesOf } from '../import/inspections.mjs';
import { isListed, mappingView } from '../import/mapping.mjs';
import { sampleView } from '../import/sample.mjs';
import { triggerPanel } from '../trigger/view.mjs';

/** @type {(step: Step) => boolean} */
const takesSample = step =>
    step.draft.isBundle &&
    step.action === 'transform' &&
    step.get(['expression']) === undefined &&
    ['query', 'rows', 'text'].every(source => step.get(['from', source]) === undefined);

const reading = ['delimiter', 'encoding', 'sheet', 'header', 'skipRows'].map(name => ['from', name]);

/** @type {(step: Step, path: (string | number)[], name: string) => string[] | undefined} */
const columnsBeside = (step, path, name) =>
    tableOf(step, path.slice(0, path.lastIndexOf(name)))?.found?.columns?.map(
        (/** @type {any} */ column) => column.name,
    );

/**
 * Drawn in a step's form: after the top-level argument `after`, or else below the usual fields. What a panel `owns`
 * is folded away in the generated form.
 * @typedef {import('./form.mjs').Step} Step
 * @type {{applies: (step: Step) => unknown, view: (step: Step) => unknown, owns?: (step: Step) => string[][],
 *     after?: string}[]}
 */
export const stepPanels = [
    {
        applies: takesSample,
        after: 'from',
        view: sampleView,
        owns: step => (sampleOf(step) ? [['schema'], ...reading] : []),
    },
    { applies: step => neededBy(step).length > 0, after: 'to', view: connectionNotes },
    {
        applies: takesSample,
        after: 'to',
        view: mappingView,
        owns: step => (sampleOf(step) && isListed(step) ? [['map'], ['to', 'key']] : []),
    },
];

/**
 * Entries above the steps of a bundle. `console.change({chosen: name})` opens one.
 * @typedef {(console: any, draft: any) => any} OfDraft
 * @type {{name: string, title: OfDraft, summary?: OfDraft, view: OfDraft}[]}
 */
export const pagePanels = [triggerPanel];

/**
 * The choices for fields, by their name.
 * @type {Record<string, (step: Step, path: (string | number)[]) => string[] | undefined>}
 */
export const pickers = {
    table: (step, path) => tablesOf(step, path.slice(0, -1))?.found?.tables,
    key: (step, path) => columnsBeside(step, path, 'key'),
    replace: (step, path) => columnsBeside(step, path, 'replace'),
};
