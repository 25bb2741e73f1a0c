// What other modules add to the generated forms and to the editor's page.

/**
 * Drawn in a step's form: after the top-level argument `after`, or else below the usual fields. What a panel `owns`
 * is folded away in the generated form.
 * @typedef {import('./form.mjs').Step} Step
 * @type {{applies: (step: Step) => unknown, view: (step: Step) => unknown, owns?: (step: Step) => string[][],
 *     after?: string}[]}
 */
export const stepPanels = [];

/**
 * Entries above the steps of a bundle. `console.change({chosen: name})` opens one.
 * @typedef {(console: any, draft: any) => any} OfDraft
 * @type {{name: string, title: OfDraft, summary?: OfDraft, view: OfDraft}[]}
 */
export const pagePanels = [];

/**
 * The choices for fields, by their name.
 * @type {Record<string, (step: Step, path: (string | number)[]) => string[] | undefined>}
 */
export const pickers = {};
