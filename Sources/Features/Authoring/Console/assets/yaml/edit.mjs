// Changes YAML in place: comments, order and style stay. A path is a list of keys and positions.

import { serialized } from '../json.mjs';
import { lineEnd, lineStart, parsed, Unwritable, valueOf } from './parse.mjs';
import { blockOf, entriesIn, flowOf, isObject, isScalar, textOf } from './write.mjs';

export { Unwritable };

/**
 * @typedef {(string | number)[]} Path
 * @typedef {import('./parse.mjs').Node} Node
 * @typedef {import('./parse.mjs').Part} Part
 * @typedef {{node: Node, part?: Part, parent?: Node, isInFlow?: boolean, rest: Path}} Place `rest` is what is not there
 */

/** @type {(value: any, path: Path) => any} */
export const inside = (value, path) =>
    path.reduce((one, key) => (!isScalar(one) && Object.hasOwn(one, key) ? one[key] : undefined), value);

/** @type {(text: string, path: Path) => any} */
export function valueAt(text, path) {
    const root = parsed(text);
    return root && inside(valueOf(root), path);
}

/** @type {(text: string, path: Path) => Place} as far along the path as the text goes, and not through an alias */
export function placeOf(text, path) {
    const root = parsed(text);
    if (!root) throw new Unwritable();
    /** @type {Place} */
    let place = { node: root, rest: path };
    for (let part; (part = place.node.parts.find(one => one.name === place.rest[0])); ) {
        const { node: parent, isInFlow, rest } = place;
        place = { node: part.node, part, parent, isInFlow: isInFlow || parent.isFlow, rest: rest.slice(1) };
    }
    return place;
}

/** @type {(text: string, start: number, end: number, added?: string) => string} */
const spliced = (text, start, end, added = '') => text.slice(0, start) + added + text.slice(end);
/** @type {(text: string, part: {start: number}) => number} */
const columnOf = (text, { start }) => start - lineStart(text, start);
/** @type {(path: Path, value: unknown) => any} */
export const nested = (path, value) =>
    path.reduceRight((inner, key) => (typeof key === 'number' ? [inner] : { [key]: inner }), value);
/** @type {(value: any) => any} in which the order of keys says nothing */
const sorted = value =>
    isObject(value)
        ? Object.fromEntries(entriesIn(value).sort(([a], [b]) => (a < b ? -1 : 1)).map(([k, one]) => [k, sorted(one)]))
        : Array.isArray(value)
          ? value.map(sorted)
          : value;
/** @type {(one: unknown, other: unknown) => boolean} */
const isSame = (one, other) => serialized(sorted(one)) === serialized(sorted(other));

/** @type {(text: string, place: Place, value: any, avoidsBlocks: boolean) => string} */
function replaced(text, { node, part, parent, isInFlow }, value, avoidsBlocks) {
    if (!part) return `${text.trim() && `${text.trimEnd()}\n`}${blockOf(value, -2, { avoidsBlocks }).trimStart()}\n`;
    // Quotes that a text needed while it was being typed do not stay.
    const quote = node.quote && textOf(String(node.value), isInFlow) === node.value ? node.quote : undefined;
    const line = typeof value === 'string' && !value.includes('\n') ? textOf(value, isInFlow, quote) : '';
    const isEmpty = node.end === node.start;
    if (isInFlow) return spliced(text, node.start, node.end, (isEmpty ? ' ' : '') + (line || flowOf(value)));
    const style = { isItem: parent?.kind === 'list', avoidsBlocks };
    const [head, ...below] = (line ? ` ${line}` : blockOf(value, columnOf(text, part), style)).split('\n');
    const end = lineEnd(text, node.end);
    /** @param {number} from */
    const comment = from => /\s+#.*/.exec(text.slice(from, lineEnd(text, from)))?.[0];
    const isBelow = lineStart(text, node.start) > node.after;
    const own = isBelow || node.isBlock ? comment(node.after) : node.parts[0] && !node.isFlow ? '' : comment(node.end);
    const gap = !isBelow && head && !isEmpty ? text.slice(node.after, node.start) : head && ' ';
    return spliced(text, node.after, end, [gap + head.trimStart() + (own ?? ''), ...below].join('\n'));
}

/** @type {(text: string, part: Part) => number} where its line begins, or the comments right above it */
function headOf(text, part) {
    const comment = `${' '.repeat(columnOf(text, part))}#`;
    let start = lineStart(text, part.start);
    while (start > 0 && text.startsWith(comment, lineStart(text, start - 1))) start = lineStart(text, start - 1);
    return start;
}

/** @type {(text: string, place: Place, name: string | number, value: unknown, avoidsBlocks: boolean) => string} */
function added(text, place, name, value, avoidsBlocks) {
    const { node, isInFlow } = place;
    const isItem = node.kind === 'list';
    if (node.parts.length === 0 || node.isPair) {
        return replaced(text, place, isItem ? [value] : { ...valueOf(node), [name]: value }, avoidsBlocks);
    }
    const [next, last] = [isItem && node.parts[Number(name)], node.parts[node.parts.length - 1]];
    if (node.isFlow || isInFlow) {
        const own = (isItem ? '' : `${textOf(String(name), true)}: `) + flowOf(value);
        const at = next ? next.start : last.node.end;
        return spliced(text, at, at, next ? `${own}, ` : `, ${own}`);
    }
    const column = columnOf(text, last);
    const head = ' '.repeat(column) + (isItem ? '-' : `${textOf(String(name))}:`);
    const own = head + blockOf(value, column, { isItem, avoidsBlocks });
    const at = next ? headOf(text, next) : lineEnd(text, last.node.end);
    return spliced(text, at, at, next ? `${own}\n` : `\n${own}`);
}

/** @type {(text: string, path: Path) => string} An item takes its comments with it. Those of a key stay. */
function removed(text, path) {
    const { node, part, parent, isInFlow, rest } = placeOf(text, path);
    if (rest.length > 0 || !part || !parent) throw new Unwritable();
    const { parts, kind } = parent;
    if (parts.length === 1) return replaced(text, placeOf(text, path.slice(0, -1)), kind === 'map' ? {} : [], false);
    const index = parts.indexOf(part);
    if (isInFlow) {
        const isLast = index === parts.length - 1;
        const [start, end] = isLast ? [parts[index - 1].node.end, node.end] : [part.start, parts[index + 1].start];
        const gap = isLast ? text.slice(start, part.start) : text.slice(node.end, end);
        return spliced(text, start, end, gap.includes('#') ? gap.replace(',', '') : '');
    }
    const [start, end] = [lineStart(text, part.start), lineEnd(text, node.end)];
    const comment = kind === 'map' && !node.isBlock && /#.*/.exec(text.slice(node.end, end))?.[0];
    if (comment) return spliced(text, part.start, end, comment);
    // It shares its line with a dash.
    if (text.slice(start, part.start).trim()) return spliced(text, part.start, end + text.slice(end).search(/\S/));
    return spliced(text, kind === 'map' ? start : headOf(text, part), end + 1);
}

/** @type {(text: string, path: Path, value: any, avoidsBlocks: boolean) => string} */
function written(text, path, value, avoidsBlocks) {
    const old = valueAt(text, path);
    if (isSame(old, value)) return text;
    if (value === undefined) return removed(text, path);
    const place = placeOf(text, path);
    const { node, rest } = place;
    if (rest.length > 0) {
        if (node.kind === 'alias') throw new Unwritable();
        return node.kind === (typeof rest[0] === 'number' ? 'list' : 'map')
            ? added(text, place, rest[0], nested(rest.slice(1), value), avoidsBlocks)
            : replaced(text, place, nested(rest, value), avoidsBlocks);
    }
    const isList = Array.isArray(value);
    if (isScalar(value) || node.kind !== (isList ? 'list' : 'map') || node.parts.length === 0) {
        return replaced(text, place, value, avoidsBlocks);
    }
    /** @type {Path} */
    const keys = isList ? [...value.keys()] : Object.keys(value);
    const gone = node.parts.map(part => part.name).filter(name => !keys.includes(name));
    /** @type {(next: string, key: string | number) => string} */
    const step = (next, key) => written(next, [...path, key], inside(value, [key]), avoidsBlocks);
    return [...keys, ...gone.reverse()].reduce(step, text);
}

/**
 * Reads the result again, so that a layout which is not foreseen here never changes what a file means.
 * @type {(path: Path, expected: unknown, change: (avoidsBlocks: boolean) => string) => string}
 */
function verified(path, expected, change) {
    // A comment further down can become a line of a new `|` block.
    for (const avoidsBlocks of [false, true]) {
        const text = change(avoidsBlocks);
        if (parsed(text) && isSame(valueAt(text, path), expected)) return text;
    }
    throw new Unwritable();
}

/** @type {(whole: any, path: Path, value: unknown) => any} a copy with this value, or without one for `undefined` */
export function changed(whole, [key, ...rest], value) {
    if (key === undefined) return value;
    const own = changed(inside(whole, [key]), rest, value);
    if (own === undefined && inside(whole, [key]) === undefined) return whole;
    if (typeof key === 'string') return Object.fromEntries(entriesIn({ ...(isObject(whole) && whole), [key]: own }));
    const list = Array.isArray(whole) ? whole : [];
    return [...list.slice(0, key), ...(own === undefined ? [] : [own]), ...list.slice(key + 1)];
}

/**
 * Creates what is missing on the way. `undefined` removes the key or item. Lists and objects change part by part.
 * @type {(text: string, path: Path, value: unknown) => string}
 * @throws {Unwritable}
 */
export function withValue(text, path, value) {
    if (!parsed(text)) throw new Unwritable();
    const outer = path.slice(0, -1);
    const expected = changed(valueAt(text, outer), path.slice(-1), value);
    return verified(outer, expected, avoidsBlocks => written(text, path, value, avoidsBlocks));
}

/** @type {(text: string, path: Path, index: number, value: unknown) => string} */
export function withItem(text, path, index, value) {
    const place = placeOf(text, path);
    if (place.node.kind === 'alias') throw new Unwritable();
    if (place.rest.length > 0 || place.node.kind !== 'list') return withValue(text, path, [value]);
    const old = valueOf(place.node);
    const expected = [...old.slice(0, index), value, ...old.slice(index)];
    return verified(path, expected, avoidsBlocks => added(text, place, index, value, avoidsBlocks));
}

/** @type {(text: string, path: Path, from: number, to: number) => string} An item moves with its comments. */
export function withMoved(text, path, from, to) {
    if (from === to) return text;
    const { node, isInFlow, rest } = placeOf(text, path);
    const next = from + Math.sign(to - from);
    const index = Math.min(from, next);
    if (rest.length > 0 || node.kind !== 'list' || !node.parts[index] || !node.parts[index + 1]) throw new Unwritable();
    const isFlow = node.isFlow || isInFlow;
    /** @type {(part: Part) => number[]} */
    const range = part => (isFlow ? [part.start, part.node.end] : [headOf(text, part), lineEnd(text, part.node.end)]);
    const [[a, b], [c, d]] = node.parts.slice(index, index + 2).map(range);
    const old = valueOf(node);
    const expected = [...old.slice(0, index), old[index + 1], old[index], ...old.slice(index + 2)];
    const swapped = spliced(text, a, d, text.slice(c, d) + text.slice(b, c) + text.slice(a, b));
    return withMoved(verified(path, expected, () => swapped), path, next, to);
}

/** @type {(text: string, path: Path, name: string) => string} gives a key another name, which must be free */
export function withKey(text, path, name) {
    const { part, parent, isInFlow, rest } = placeOf(text, path);
    if (rest.length > 0 || !part || parent?.parts.some(other => other.name === name)) throw new Unwritable();
    const renamed = spliced(text, part.start, part.keyEnd, textOf(name, isInFlow));
    return verified([...path.slice(0, -1), name], valueOf(part.node), () => renamed);
}

/** @type {(text: string, path: Path) => number} the line on which a path begins, from 1 */
export function lineOf(text, path) {
    const { part } = placeOf(text, path);
    return text.slice(0, part?.start ?? 0).split('\n').length;
}

/**
 * The path of the value or key that begins at a place. Without a column, of the innermost that begins on the line.
 * @type {(text: string, line: number, column?: number) => Path}
 */
export function pathAt(text, line, column = 0) {
    const lines = text.split('\n').slice(0, line);
    const end = lines.join('\n').length;
    const start = end - (lines.at(-1) ?? '').length;
    const offset = column === 0 ? -1 : start + [...text.slice(start, end)].slice(0, column - 1).join('').length;
    const path = [];
    for (let node = parsed(text); node && node.start !== offset; ) {
        const [from, to] = column ? [offset, offset] : [start, end];
        /** @type {Part[]} */
        const found = node.parts.filter(part => part.start <= to && part.node.end >= from);
        if (found.length !== 1) break;
        path.push(found[0].name);
        node = found[0].node;
    }
    return path;
}
