// The arguments of a task's job, as values for its form. They are the input mappings of `with` and of paths into it.

import { JSONText } from '../json.mjs';
import { changed, inside } from '../yaml/edit.mjs';
import { plainValue } from '../yaml/parse.mjs';
import { entriesIn, isObject, isScalar } from '../yaml/write.mjs';
import { childOf, childrenOf } from './document.mjs';
import { prune } from './kinds.mjs';
import { extensions } from './settings.mjs';

/**
 * @typedef {import('../yaml/edit.mjs').Path} Path
 * @typedef {import('./tree.mjs').Tag} Tag
 */

const string = String.raw`"(?:[^"\\]|\\["\\nrt])*"`;
const tokens = new RegExp(String.raw`"(?:[^"\\]|\\[^])*"|\/[/*]|[^]`, 'g');
const plainName = /^(?!(and|or|in|if|then|else|for|some|every|return|true|false|null|function)$)[A-Za-z_]\w*$/;
const entryPattern = new RegExp(String.raw`^(${string}|[\p{L}_][\p{L}\p{N}_]*)\s*:([^]*)$`, 'u');
/** The values that were written last, by their source. One that is half typed could not be read back as it is. */
const written = new Map();
const keptSources = 50;

/** @type {(source: string) => string} */
const unquoted = source => source.slice(1, -1).replace(/\\./g, escape => JSON.parse(`"${escape}"`));
/** @type {(text: string) => string} */
const quoted = text => `"${text.replace(/["\\\n\r\t]/g, sign => JSON.stringify(sign).slice(1, -1))}"`;

/** @type {(source: string) => string[] | undefined} the parts of one list or context, unless it has comments */
function partsOf(source) {
    const parts = [''];
    let depth = 0;
    for (const [token] of source.slice(1, -1).matchAll(tokens)) {
        depth += '([{'.includes(token) ? 1 : ')]}'.includes(token) ? -1 : 0;
        if (depth < 0 || ['//', '/*', '"'].includes(token)) return undefined;
        if (token === ',' && depth === 0) parts.push('');
        else parts[parts.length - 1] += token;
    }
    // In these, a comma or the brackets mean something else.
    const isUnclear = /\b(for|some|every)\b|\.\./.test(source.replaceAll(new RegExp(string, 'g'), ''));
    if (depth > 0 || isUnclear) return undefined;
    return parts.length === 1 && !parts[0].trim() ? [] : parts.map(one => one.trim());
}

/** @type {(source: string) => unknown} as a bundle would have it: what is not written out begins with `=` */
function valueOfFEEL(source) {
    if (new RegExp(`^${string}$`).test(source) && !source.startsWith('"=')) return unquoted(source);
    if (/^(true|false|null|-?(0|[1-9]\d*)(\.\d+)?)$/.test(source)) return plainValue(source);
    const parts = /^(\[[^]*\]|\{[^]*\})$/.test(source) && partsOf(source);
    if (parts && source[0] === '[') return parts.map(valueOfFEEL);
    const entries = parts && parts.map(part => entryPattern.exec(part) ?? []);
    if (!entries || entries.some(entry => entry.length === 0)) return `=${source}`;
    const key = (/** @type {string} */ text) => (text[0] === '"' ? unquoted(text) : text);
    return Object.fromEntries(entries.map(([, name, value]) => [key(name), valueOfFEEL(value.trim())]));
}

/** @type {(value: any) => string} */
function feelOf(value) {
    if (typeof value === 'string' && !value.startsWith('=')) return quoted(value);
    // A comment must not take the next bracket with it.
    if (typeof value === 'string') return value.slice(1) + (value.includes('//') ? '\n' : '');
    if (Array.isArray(value)) return `[${value.map(feelOf).join(', ')}]`;
    if (!isObject(value)) return value instanceof JSONText ? value.text : String(value);
    const key = (/** @type {string} */ name) => (plainName.test(name) ? name : quoted(name));
    return `{${entriesIn(value).map(([name, one]) => `${key(name)}: ${feelOf(one)}`).join(', ')}}`;
}

/** @type {(source: string) => unknown} */
const read = source =>
    written.has(source) ? written.get(source) : source.startsWith('=') ? valueOfFEEL(source.slice(1).trim()) : source;

/** @type {(row: Tag, value: unknown) => void} */
function write(row, value) {
    const source = typeof value === 'string' && value !== '' ? value : `=${feelOf(value)}`;
    written.delete(source);
    written.set(source, value);
    if (written.size > keptSources) written.delete(written.keys().next().value);
    row.set('source', source);
}

/** @type {(start: Path, path: Path) => boolean} */
const begins = (start, path) => start.every((key, index) => key === path[index]);

/**
 * The mappings that the form shows. It leaves out an expression to which other mappings add.
 * @type {(tag: Tag) => {row: Tag, path: string[], value: unknown}[]}
 */
export function argumentRows(tag) {
    /** @type {Tag[]} */
    const inputs = childrenOf(childOf(tag, extensions, 'zeebe:ioMapping'), 'zeebe:input');
    const all = inputs
        .filter(row => /^with(\.|$)/.test(row.get('target')))
        .map(row => ({ row, path: row.get('target').split('.').slice(1), value: read(row.get('source') ?? '') }));
    /** @param {Path} path */
    const isAddedTo = path => all.some(other => other.path.length > path.length && begins(path, other.path));
    return all.filter(one => !isScalar(one.value) || !isAddedTo(one.path));
}

/** @type {(tag: Tag, path: Path) => unknown} */
export const argumentAt = (tag, path) =>
    inside(argumentRows(tag).reduce((whole, one) => changed(whole, one.path, one.value), {}), path);

/** @type {(document: any, tag: Tag, path: Path, value: unknown) => void} `undefined` removes it */
export function setArgument(document, tag, path, value) {
    const list = document.ensure(tag, extensions, 'zeebe:ioMapping');
    const rows = argumentRows(tag);
    const holder = rows.filter(one => begins(one.path, path)).pop();
    const below = rows.filter(one => one !== holder && begins(path, one.path));
    if (holder) {
        const next = changed(holder.value, path.slice(holder.path.length), value);
        if (next === undefined) holder.row.remove();
        else write(holder.row, next);
    } else if (value !== undefined) {
        // A mapping of a whole object would replace what others have put into it.
        const isShared = (/** @type {number} */ end) =>
            rows.some(one => !below.includes(one) && begins(path.slice(0, end), one.path));
        let end = Math.min(1, path.length);
        while (end < path.length && isShared(end)) end += 1;
        const row = document.create(list, 'zeebe:input', { target: ['with', ...path.slice(0, end)].join('.') });
        write(row, changed(undefined, path.slice(end), value));
    }
    for (const { row } of below) row.remove();
    prune(list, tag);
}
