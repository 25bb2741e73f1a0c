// Writes what the sample and the table suggest into the step. What the author has changed stays.

import { slotOf } from '../editor/asking.mjs';
import { inside } from '../yaml/edit.mjs';
import { isObject } from '../yaml/write.mjs';
import { factsOf, fileOf, nameOf, sampleOf, tableOf } from './inspections.mjs';
import { formulaOf, joinedForm, mapText, matchesOf, newColumns, proposedSchema } from './matching.mjs';

/**
 * @typedef {import('../steps/form.mjs').Step} Step
 * @typedef {{seen?: string, last?: Proposal, isWanted?: boolean, formulas?: Map<string, string>,
 *     options?: [string[], unknown][]}} Notes `options` are those of `from` that the sample has made necessary
 * @typedef {{schema: Record<string, any>, map?: string, key?: string[], guesses: string[][]}} Proposal
 */

/** @type {(step: Step) => Notes} */
export const notesOf = step => slotOf(step.draft, `proposal ${nameOf(step)}`);
/** @type {(step: Step) => boolean} */
export const loadsTable = step => step.get(['to', 'table']) !== undefined;
/** @type {(one: unknown, other: unknown) => boolean} */
const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);

/** @type {(step: Step, column: string) => string} the name under which the schema has a column of the file, or would */
export function fieldName(step, column) {
    const names = Object.keys(isObject(step.get(['schema'])) ? step.get(['schema']) : {});
    const others = factsOf(step).columns.filter(other => other !== column);
    const isAlike = (/** @type {string} */ name) => joinedForm(name) === joinedForm(column) && !others.includes(name);
    return names.includes(column) ? column : (names.find(isAlike) ?? column);
}

/** @type {(step: Step, column: string) => string} Lists and objects get no proposal, and pass as they are. */
export const typeOf = (step, column) =>
    step.get(['schema', fieldName(step, column), 'type']) ??
    (inside(factsOf(step).schema, [column]) ? 'string' : 'any');

/** @type {(step: Step) => import('./matching.mjs').Source[]} */
export const sourcesOf = step => factsOf(step).columns.map(name => ({ name, type: typeOf(step, name) }));

/** @type {(found: import('./inspections.mjs').Facts, table?: any) => Proposal} */
function proposalFor(found, table) {
    const schema = proposedSchema(found);
    const sources = found.columns.map(name => ({ name, type: inside(found.schema, [name, 'type']) ?? 'any' }));
    if (!table) return { schema, guesses: [] };
    if (!table.columns) return { schema, map: mapText(newColumns(sources), sources), guesses: [] };
    const matches = matchesOf(sources, table.columns);
    // As a number, 1.10 would reach a text column as 1.1.
    for (const { source, column } of matches) {
        const isRespelt = column.kind === 'text' && /^(number|integer|boolean)$/.test(source.type);
        if (isRespelt) schema[source.name] = { type: 'string' };
    }
    /** @type {import('./matching.mjs').Entry[]} */
    const entries = matches.map(match => [match.column.name, formulaOf(match)]);
    const isKnown = (/** @type {string} */ name) => matches.some(match => match.column.name === name && !match.isGuess);
    const key = table.primaryKey.length > 0 && table.primaryKey.every(isKnown) ? table.primaryKey : undefined;
    return { schema, map: mapText(entries, sources), key, guesses: entries.filter((_, at) => matches[at].isGuess) };
}

/** @type {(step: Step, next: Proposal, last?: Proposal) => [string[], unknown][]} */
function changesFor(step, next, last) {
    const schema = step.get(['schema']);
    /** @type {(path: string[], value: unknown, before: unknown) => [string[], unknown][]} */
    const unlessEdited = (path, value, before) => {
        const now = step.get(path);
        return (now === undefined || isSame(now, before)) && !isSame(now, value) ? [[path, value]] : [];
    };
    const names = [...new Set([next, last].flatMap(one => Object.keys(one?.schema ?? {})))];
    const known = [...names, ...factsOf(step).columns];
    const isOurs =
        schema === undefined || (isObject(schema) && Object.keys(schema).every(name => known.includes(name)));
    /** @type {(name: string) => [string[], unknown][]} */
    const field = name =>
        unlessEdited(['schema', name], inside(next.schema, [name]), inside(last?.schema ?? {}, [name]));
    const fields = isOurs ? names.flatMap(field) : [];
    const isMapped = loadsTable(step) && step.get(['flatMap']) === undefined && step.get(['group']) === undefined;
    if (!isMapped || next.map === undefined) return fields;
    const map = unlessEdited(['map'], next.map, last?.map);
    return [...fields, ...map, ...(map.length > 0 ? unlessEdited(['to', 'key'], next.key, last?.key) : [])];
}

/** @type {(step: Step) => Proposal | undefined} nothing while an answer is awaited */
function currentProposal(step) {
    const [file, table] = [fileOf(step), loadsTable(step) ? tableOf(step, ['to']) : undefined];
    const isReady = file.found?.columns.length > 0 && !file.isStale && !table?.isStale;
    return isReady ? proposalFor(file.found, table?.found) : undefined;
}

/** @type {(step: Step) => void} in place of the author's own */
export function takeProposal(step) {
    const { map, key } = currentProposal(step) ?? {};
    notesOf(step).formulas = undefined;
    /** @type {[string[], unknown][]} */
    const keys = key ? [[['to', 'key'], key]] : [];
    if (map) step.setAll([[['map'], map], ...keys]);
}

/** @type {(step: Step) => void} What was proposed for one sample's encoding would garble the next. */
export function expectSample(step) {
    const notes = notesOf(step);
    const ours = notes.options?.filter(([path, value]) => isSame(step.get(path), value)) ?? [];
    Object.assign(notes, { isWanted: true, options: undefined });
    step.setAll(ours.map(([path]) => [path, undefined]));
}

/** @type {(step: Step) => void} Acts when the sample or the table changes, so opening and undoing write nothing. */
export function propose(step) {
    const [notes, next, sample] = [notesOf(step), currentProposal(step), sampleOf(step)];
    const seen = JSON.stringify([sample?.path, next]);
    if (!next || !sample || seen === notes.seen) return;
    const { last } = notes;
    const isWanted = notes.isWanted || notes.seen !== undefined;
    Object.assign(notes, { seen, last: next, isWanted: false });
    if (!isWanted) return;
    const { proposedEncoding, format, widths } = factsOf(step);
    const isNamed = sample.name.toLowerCase().replace(/\.gz$/, '').endsWith(`.${format}`);
    const options = { encoding: proposedEncoding, format: !isNamed && format, columns: widths.length > 0 && widths };
    /** @type {[string[], unknown][]} */
    const missing = Object.entries(options)
        .filter(([name, value]) => value && step.get(['from', name]) === undefined)
        .map(([name, value]) => [['from', name], value]);
    notes.options = [...(notes.options ?? []), ...missing];
    // The page is being drawn just now.
    queueMicrotask(() => step.setAll([...missing, ...changesFor(step, next, last)]));
}
