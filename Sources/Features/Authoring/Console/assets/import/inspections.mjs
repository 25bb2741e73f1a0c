// What a runner says about a step: its sample file, its table, and the rows that it would write.

import { command, download, probe } from '../api.mjs';
import { asked, besideOf, keepBeside } from '../editor/asking.mjs';
import { exactValue } from '../json.mjs';
import { ownPath } from '../resources.mjs';
import { inside, valueAt } from '../yaml/edit.mjs';
import { flowOf, isObject } from '../yaml/write.mjs';

/**
 * @typedef {import('../steps/form.mjs').Step} Step
 * @typedef {{name: string, path: string, size: number, until: number, tenantId: string}} Sample
 * @typedef {{found?: any, problem?: string, isStale: boolean}} Finding
 * @typedef {{columns: string[], rows: any[], schema: Record<string, any>, problems: string[]} & Record<string, any>}
 *     Facts as `thalweg files inspect --json` prints them
 */

export const sampleCollection = 'editor-samples';
const sampleLifetime = 24 * 3_600_000;
export const sampleMegabytes = 20;
const readingOptions = 'format encoding delimiter header columns element sheet items skipRows recordLength trim'.split(
    ' ',
);
const typingPause = 400;

/** @type {(value: unknown) => boolean} whether it is known without a run */
export const isFixed = value => typeof value === 'string' && value !== '' && !/^=|\$\{\{/.test(value);
/** @type {(step: {id?: string, path?: unknown[]}) => string} */
export const nameOf = step => step.id ?? String(step.path);

/** @type {(step: {draft: any, id?: string, path?: unknown[]}) => Sample | undefined} */
export function sampleOf(step) {
    const sample = inside(besideOf(step.draft).samples ?? {}, [nameOf(step)]);
    return sample?.until > Date.now() && sample.tenantId === step.draft.tenantId ? sample : undefined;
}

/** @type {(draft: any) => {name: string, path: string, size: number} | undefined} as if a sample had just arrived */
export function sampleTrigger(draft) {
    const sample = Object.keys(besideOf(draft).samples ?? {})
        .map(id => sampleOf({ draft, id }))
        .find(Boolean);
    return sample && { name: sample.name, path: sample.path, size: sample.size };
}

/** @type {(step: Step, file: File) => Promise<void>} A job can read it from there on any runner. */
export async function storeSample(step, file) {
    const { draft } = step;
    const { tenantId } = draft;
    const folder = [...crypto.getRandomValues(new Uint32Array(2))].map(number => number.toString(36)).join('');
    const name = `${folder}/${file.name.replaceAll('?', '_')}`;
    const path = ownPath(tenantId, { timeToLive: sampleLifetime })`/objects/${sampleCollection}/${name}`;
    const until = Date.now() + sampleLifetime;
    await command('PUT', path, file.slice(0, file.size, 'application/octet-stream'));
    const sample = { name: file.name, path: `object://${sampleCollection}/${name}`, size: file.size, until, tenantId };
    keepBeside(draft, { samples: { ...besideOf(draft).samples, [nameOf(step)]: sample } });
}

/** @type {(step: Step, name: string, kind: string, body: object, pause: number) => Finding} */
function inspection({ draft }, name, kind, body, pause) {
    const load = () => probe(`/thalweg/v1/inspections/${kind}`, { ...body, tenantId: draft.tenantId });
    const { value, problem, isStale } = asked(draft, name, body, load, { pause });
    return { found: value?.found ?? undefined, problem: problem ?? value?.problem ?? undefined, isStale };
}

/** @type {(step: Step) => Finding} */
export function fileOf(step) {
    const sample = sampleOf(step);
    const given = readingOptions.map(name => [name, step.get(['from', name])]);
    const options = given.filter(([, value]) => (typeof value === 'string' ? isFixed(value) : value != null));
    const from = { file: sample?.path, ...Object.fromEntries(options) };
    return sample ? inspection(step, `file ${nameOf(step)}`, 'file', { from }, typingPause / 4) : { isStale: false };
}

/** @type {(step: Step) => Facts} once the sample has been read */
export const factsOf = step => fileOf(step).found;

/** @type {(step: Step, side: (string | number)[]) => string | undefined} the one named there, if it is a database */
export function databaseAt(step, side) {
    const name = step.get([...side, 'connection']);
    const known = step.console.data.catalogue?.connections?.find((/** @type {any} */ one) => one.name === name);
    return ['postgres', 'sqlite', 'odbc'].includes(known?.kind) ? name : undefined;
}

/** @type {(step: Step, side: (string | number)[]) => Finding | undefined} `side` is the path of `from` or `to` */
export function tablesOf(step, side) {
    const connection = databaseAt(step, side);
    return connection ? inspection(step, `tables ${connection}`, 'tables', { connection }, 0) : undefined;
}

/**
 * @param {Step} step
 * @param {(string | number)[]} side
 * @param {object[]} [columns] for the statement that would create it
 * @returns {Finding | undefined}
 */
export function tableOf(step, side, columns) {
    const [connection, table] = [databaseAt(step, side), step.get([...side, 'table'])];
    const name = `${columns ? 'statement' : 'table'} ${nameOf(step)} ${side}`;
    return connection && isFixed(table)
        ? inspection(step, name, 'tables', { connection, table, columns }, typingPause)
        : undefined;
}

/** @type {(step: Step) => string} a bundle of this step alone, which reads the sample */
function trialText(step) {
    const { name, timeZone, inputs } = valueAt(step.draft.text, []);
    const { accept, runner, transform } = valueAt(step.draft.text, step.path ?? []);
    const { to } = transform;
    const isOpen = !isObject(to) || ('table' in to && !(to.table && to.connection));
    const own = { ...transform, from: { ...transform.from, file: '=trigger.path' } };
    const given = Object.entries(isObject(inputs) ? inputs : {}).filter(([, input]) => input?.default !== undefined);
    const only = {
        id: step.id,
        accept,
        runner,
        transform: isOpen ? { ...own, to: { file: 'work://rows.jsonl' } } : own,
    };
    return flowOf({ name, timeZone, inputs: { ...Object.fromEntries(given), trigger: 'object' }, steps: [only] });
}

/** @type {(draft: any, body: object) => Promise<any>} the report's only step, whose rows keep all their digits */
async function tried(draft, body) {
    const { processInstanceKey: key } = await command('POST', '/thalweg/v1/dry-runs', body);
    for (let pause = 60; draft.console.local.draft === draft; pause = Math.min(1.4 * pause, 2_000)) {
        await new Promise(resolve => setTimeout(resolve, pause));
        const text = await (await download(`/thalweg/v1/dry-runs/${key}`)).text();
        const { state, steps } = JSON.parse(text);
        if (state !== 'RUNNING') return { ...steps[0], rows: exactValue(text).steps[0]?.targets[0]?.rows ?? [] };
    }
    return undefined;
}

/** @type {(step: Step) => import('../editor/asking.mjs').Answer} a dry run of the step with its sample */
export function previewOf(step) {
    const { draft } = step;
    const { name, path, size } = /** @type {Sample} */ (sampleOf(step));
    const variables = { trigger: { name, path, size } };
    const body = { name: 'preview.bundle.yaml', content: trialText(step), tenantId: draft.tenantId, variables };
    return asked(draft, `preview ${nameOf(step)}`, body, () => tried(draft, body), { pause: typingPause });
}
