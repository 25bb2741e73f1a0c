// A `map` as a list of columns, and the matches that are proposed between a file and a table.

import { feelName } from '../editor/names.mjs';

/**
 * @typedef {[name: string, formula: string]} Entry
 * @typedef {{name: string, type: string}} Source a column of the file, with the type of its field
 * @typedef {{name: string, type: string, kind: string, isRequired: boolean, hasDefault: boolean}} Column of the table
 * @typedef {{column: Column, source: Source, isGuess: boolean}} Match
 */

const tokens = /"(?:[^"\\]|\\[^])*"|`[^`]*`|\/[/*]|[^]/g;
const entryPattern = /^\s*("(?:[^"\\]|\\.)*"|`[^`]*`|[\p{L}_][\p{L}\p{N}_]*)\s*:([^]*)$/u;

/** @type {(text: string) => string | undefined} */
function unquoted(text) {
    if (!text.startsWith('"')) return text.replace(/^`(.*)`$/s, '$1');
    try {
        return JSON.parse(text);
    } catch {
        return undefined;
    }
}

/** @type {(text: unknown) => Entry[] | undefined} nothing unless it is a plain context, which can be written again */
export function entriesOfMap(text) {
    const inner = typeof text === 'string' ? /^\s*\{([^]*)\}\s*$/.exec(text)?.[1] : undefined;
    if (inner === undefined) return undefined;
    const parts = [''];
    let depth = 0;
    for (const [token] of inner.matchAll(tokens)) {
        depth += '([{'.includes(token) ? 1 : ')]}'.includes(token) ? -1 : 0;
        if (depth < 0 || ['"', '`', '//', '/*'].includes(token)) return undefined;
        if (token === ',' && depth === 0) parts.push('');
        else parts[parts.length - 1] += token;
    }
    if (depth > 0) return undefined;
    /** @type {any[]} */
    const entries = [];
    for (const part of inner.trim() ? parts : []) {
        const [, key, formula] = entryPattern.exec(part) ?? [];
        // `for a in x, b in y` has a comma of its own.
        if (key) entries.push([unquoted(key), formula.trim()]);
        else if (entries.length > 0) entries.at(-1)[1] += `,${part.trimEnd()}`;
        else return undefined;
    }
    const names = entries.map(([name]) => name);
    return names.includes(undefined) || new Set(names).size < names.length ? undefined : entries;
}

/** @type {(formula: string) => boolean} whether it leaves the entries around it as they are */
export const isWhole = formula => formula.trim() !== '' && entriesOfMap(`{a: ${formula}}`)?.length === 1;

/** @type {(name: string) => string} A bundle would fill in a `${{ }}`, even within a string. */
const feelText = name => JSON.stringify(name).replaceAll('${', '$\\u007b');

/** @type {(name: string, taken?: string[]) => string} `taken` are names that mean something else there */
export function referenceTo(name, taken = []) {
    if (/`|\$\{|^$/.test(name)) return `get value(row, ${feelText(name)})`;
    return name === 'row' || taken.includes(name) ? `row.${feelName(name)}` : feelName(name);
}

/** @type {(formula: string, sources: Source[]) => Source | undefined} the one that it only passes on */
export const sourceOf = (formula, sources) =>
    sources.find(({ name }) => formula === referenceTo(name) || formula === referenceTo(name, [name]));

/** @type {(entries: Entry[], sources: Source[]) => string} An entry hides its name from later ones. */
export function mapText(entries, sources) {
    const lines = entries.map(([name, formula], index) => {
        const source = sourceOf(formula, sources);
        const taken = entries.slice(0, index).map(([earlier]) => earlier);
        const key = feelName(name) === name ? name : feelText(name);
        return `  ${key}: ${source ? referenceTo(source.name, taken) : formula}`;
    });
    return lines.length === 0 ? '{}' : `{\n${lines.join(',\n')}\n}`;
}

/** @type {Record<string, string>} */
const spellings = { ä: 'ae', ö: 'oe', ü: 'ue', ß: 'ss', '%': ' percent ', '€': ' eur ' };

/** @type {(name: string) => string[]} */
const wordsOf = name =>
    name
        .normalize('NFC')
        .replace(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ')
        .toLowerCase()
        .replace(/[äöüß%€]/g, sign => spellings[sign])
        .normalize('NFD')
        .replace(/(?<=[a-z])\p{M}+/gu, '')
        .normalize('NFC')
        .match(/[\p{L}\p{N}\p{M}]+/gu) ?? [];

/** @type {(sources: {name: string}[]) => Entry[]} for a new table, with names that need no quotes in SQL */
export function newColumns(sources) {
    /** @type {Entry[]} */
    const entries = [];
    for (const source of sources) {
        // PostgreSQL cuts names at 63 bytes.
        let base = wordsOf(source.name)
            .join('_')
            .replace(/^(?=\d)|^$/, 'column_')
            .replace(/_$/, '');
        while (new TextEncoder().encode(base).length > 58) base = [...base].slice(0, -1).join('');
        // An entry named `row` would hide the row from later ones.
        let name = base === 'row' ? 'row_1' : base;
        for (let number = 2; entries.some(([other]) => other === name); number += 1) name = `${base}_${number}`;
        entries.push([name, referenceTo(source.name)]);
    }
    return entries;
}

/** @type {Record<string, string>} by the kind of a column: the type of field that only it would take */
const typesOfKinds = {
    decimal: 'number',
    float: 'number',
    boolean: 'boolean',
    date: 'date',
    time: 'time',
    timestamp: 'datetime',
    zonedTimestamp: 'datetime',
};

/** @type {(name: string) => string} as a load compares names */
export const joinedForm = name => name.toLowerCase().replace(/[\s_-]/g, '');

/** @type {[fits: (source: Source, column: Column) => boolean, isGuess: boolean][]} the surest first */
const likenesses = [
    [(source, column) => source.name === column.name, false],
    [(source, column) => wordsOf(source.name).join('') === wordsOf(column.name).join(''), false],
    [
        (source, column) => {
            const [short, long] = [source, column]
                .map(one => wordsOf(one.name).join(''))
                .sort((a, b) => a.length - b.length);
            return !column.hasDefault && short.length > 3 && (long.startsWith(short) || long.endsWith(short));
        },
        true,
    ],
    [(source, column) => !column.hasDefault && typesOfKinds[column.kind] === source.type, true],
];

/** @type {(sources: Source[], columns: Column[]) => Match[]} only where each of the two has no other choice */
export function matchesOf(sources, columns) {
    /** @type {Match[]} */
    const matches = [];
    for (const [fits, isGuess] of likenesses) {
        const [free, open] = [
            sources.filter(source => !matches.some(match => match.source === source)),
            columns.filter(column => !matches.some(match => match.column === column)),
        ];
        for (const column of open) {
            const [source, rival] = free.filter(one => fits(one, column));
            const isOnly = source && !rival && open.filter(one => fits(source, one)).length === 1;
            if (isOnly) matches.push({ column, source, isGuess });
        }
    }
    return columns.flatMap(column => matches.filter(match => match.column === column));
}

/** @type {(match: Match) => string} A load refuses a time of day for a date. */
export const formulaOf = ({ source, column }) =>
    source.type === 'datetime' && column.kind === 'date'
        ? `date(${referenceTo(source.name)})`
        : referenceTo(source.name);

/** @type {(source: Source, column?: Column) => [name: string, formula: string][]} to choose without typing */
export function readyFormulas({ name, type }, column) {
    const own = referenceTo(name);
    const places = /,\s*(\d+)\)/.exec(column?.type ?? '')?.[1] ?? (column?.kind === 'integer' ? 0 : 2);
    const numbers = { round: `round half up(${own}, ${places})`, negate: `-${own}`, absolute: `abs(${own})` };
    const texts = { trim: `trim(${own})`, upper: `upper case(${own})`, lower: `lower case(${own})` };
    return Object.entries({ number: numbers, string: texts, datetime: { day: `date(${own})` } }[type] ?? {});
}

/** @type {(source: Source) => [name: string, condition: string][]} each a `where` that leaves out a row of totals */
export function readyFilters({ name, type }) {
    const own = referenceTo(name);
    if (type !== 'string') return [['empty', `${own} != null`]];
    const text = `get or else(${own}, "")`;
    return [
        ['empty', `trim(${text}) != ""`],
        ['total', `not(matches(trim(${text}), "^(summe|gesamt|gesamtsumme|sum|total):?$", "i"))`],
    ];
}

/**
 * A table's texts are left out: once they are declared, a row of units would pass for data. Below a title they stay,
 * because the header is found by the names of the fields.
 * @type {(found: {schema: Record<string, any>, headerLine?: number}) => Record<string, any>}
 */
export const proposedSchema = ({ schema, headerLine }) =>
    Object.fromEntries(Object.entries(schema).filter(([, { type }]) => type !== 'string' || headerLine !== 1));
