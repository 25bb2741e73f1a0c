// Reads complete YAML into a tree that knows where each part is written. Whether a bundle is valid, the server decides.

import { JSONText } from '../json.mjs';

/**
 * @typedef {object} Node
 * @property {'scalar' | 'map' | 'list' | 'alias'} kind
 * @property {number} start
 * @property {number} end
 * @property {number} after where its colon, dash or anchor ends
 * @property {unknown} [value] of a scalar
 * @property {Node} [target] of an alias
 * @property {boolean} [isPair] whether it is a map without braces in a list with brackets
 * @property {Part[]} parts of a map or list, and otherwise none
 * @property {boolean} [isFlow] whether it has braces or brackets
 * @property {boolean} [isBlock] whether it is a text after `|` or `>`
 * @property {string} [quote]
 * @typedef {{name: string | number, start: number, keyEnd: number, node: Node}} Part begins with its key or dash
 */

/** A text that cannot be read, or a change that it does not allow. */
export class Unwritable extends Error {}

const depthLimit = 100;
const quoted = String.raw`"(?:[^"\\]|\\[^])*"|'(?:[^']|'')*'`;
const plainStart = String.raw`(?:[^\s\-?:,[\]{}#&*!|>'"%@\x60]|[-?:](?=\S))`;
const patterns = {
    gap: /(?:\s|(?<!\S)#.*)*/y,
    start: /\ufeff?(?:\s|#.*|%.*)*(?:---(?=\s))?/y,
    end: /(?:\.\.\.(?:\s|#.*)*)?$/y,
    anchor: /&[\w-]+/y,
    alias: /\*[\w-]+/y,
    dash: /-(?=\s|$)/y,
    quoted: new RegExp(quoted, 'y'),
    plain: new RegExp(String.raw`${plainStart}(?:[ \t]*(?:[^\s:#]|:(?=\S)|(?<=\S)#))*`, 'y'),
    continued: /[ \t]*\n\s*(?!#)(?:[^\s:]|:(?=\S))(?:[ \t]*(?:[^\s:#]|:(?=\S)|(?<=\S)#))*/y,
    inFlow: new RegExp(String.raw`${plainStart}(?:\s*(?:[^\s:#,[\]{}]|:(?=[^\s,[\]{}])|(?<=\S)#))*`, 'y'),
    colon: /[ \t]*:(?=\s|$)/y,
    header: /[|>][-+\d]{0,2}(?=\s|$).*/y,
};
/** @type {Record<string, string>} */
const escapes = { 0: '\0', a: '\x07', b: '\b', t: '\t', n: '\n', v: '\v', f: '\f', r: '\r', e: '\x1b', N: '\x85' };
Object.assign(escapes, { _: '\xa0', L: '\u2028', P: '\u2029' });

/** @type {(gap: string) => string} */
const foldedGap = gap => gap.replace(/[^\n]/g, '').slice(1) || ' ';
/** @type {(text: string) => string} */
const folded = text => text.replace(/[ \t]*\n\s*/g, foldedGap);

/** @type {(source: string) => string} */
function unquoted(source) {
    const inside = source.slice(1, -1);
    if (source[0] === "'") return folded(inside).replaceAll("''", "'");
    const escaped = /\\(?:x(\w\w)|u(\w{4})|U(00\w{6})|(\n[ \t]*)|(.))|[ \t]*\n\s*/g;
    return inside.replace(escaped, (all, x, u, U, end, sign) => {
        const code = parseInt(x ?? u ?? U, 16);
        if (code <= 0x10ffff) return String.fromCodePoint(code);
        return end ? '' : sign ? (escapes[sign] ?? sign) : foldedGap(all);
    });
}

/**
 * What a scalar without quotes means. As for the server, `no` and `007` are texts. A number that JavaScript would
 * change is `JSONText`.
 * @type {(text: string) => unknown}
 */
export function plainValue(text) {
    if (/^(|~|null|Null|NULL)$/.test(text)) return null;
    if (/^(true|True|TRUE|false|False|FALSE)$/.test(text)) return /^t/i.test(text);
    if (!/^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/.test(text)) return text;
    return String(Number(text)) === text ? Number(text) : new JSONText(text);
}

/** @type {(text: string, offset: number) => number} */
export const lineStart = (text, offset) => (offset === 0 ? 0 : text.lastIndexOf('\n', offset - 1) + 1);
/** @type {(text: string, offset: number) => number} */
export const lineEnd = (text, offset) => (text.includes('\n', offset) ? text.indexOf('\n', offset) : text.length);

/** @type {(kind: Node['kind'], start: number, end: number, more: Partial<Node>) => Node} */
const nodeOf = (kind, start, end, more) => ({ kind, start, end, after: start, parts: [], ...more });

class Parser {
    at = 0;
    depth = 0;
    /** @type {Map<string, Node>} */
    anchors = new Map();

    /** @param {string} text */
    constructor(text) {
        this.text = text;
    }

    /** @param {keyof patterns} name */
    take(name) {
        patterns[name].lastIndex = this.at;
        const found = patterns[name].exec(this.text)?.[0];
        this.at += found?.length ?? 0;
        return found;
    }

    /** @param {keyof patterns} name */
    sees(name) {
        patterns[name].lastIndex = this.at;
        return patterns[name].test(this.text);
    }

    get column() {
        return this.at - lineStart(this.text, this.at);
    }

    /** @param {unknown} holds */
    need(holds) {
        if (!holds) throw new Unwritable();
    }

    /** @type {(read: () => Node) => Node} */
    anchored(read) {
        this.need((this.depth += 1) < depthLimit);
        const before = this.at;
        this.take('gap');
        const anchor = this.take('anchor');
        if (!anchor) this.at = before;
        const after = this.at;
        const node = { ...read(), after };
        if (anchor) this.anchors.set(anchor.slice(1), node);
        this.depth -= 1;
        return node;
    }

    /** The key that is here, with its colon, if there is one. */
    key() {
        const start = this.at;
        const source = this.take('quoted') ?? this.take('plain');
        const keyEnd = this.at;
        if (source && this.take('colon')) return { name: /^["']/.test(source) ? unquoted(source) : source, keyEnd };
        this.at = start;
        return undefined;
    }

    /** @type {(outer: number, isInMap?: boolean) => Node} `outer` is the column of its key or dash */
    block(outer, isInMap = false) {
        return this.anchored(() => {
            const after = this.at;
            this.take('gap');
            const [start, column, isDash] = [this.at, this.column, this.sees('dash')];
            const isBelow = start - column > after;
            if (this.sees('end') || (isBelow && column + (isDash && isInMap ? 1 : 0) <= outer)) {
                this.at = after;
                return nodeOf('scalar', after, after, { value: null });
            }
            const isMap = !isDash && this.key();
            this.at = start;
            if (!isDash && !isMap) return this.sees('header') ? this.blockText(outer) : this.inline(outer);
            this.need(isBelow || !isInMap);
            return this.collection(isDash, column);
        });
    }

    /** @type {(isList: boolean, column: number) => Node} */
    collection(isList, column) {
        /** @type {Part[]} */
        const parts = [];
        for (;;) {
            const start = this.at;
            const head = isList ? this.take('dash') && { name: parts.length, keyEnd: start } : this.key();
            if (!head) throw new Unwritable();
            parts.push({ ...head, start, node: this.block(column, !isList) });
            const end = this.at;
            this.take('gap');
            this.need(this.sees('end') || (this.at - this.column > end && this.column <= column));
            if (this.sees('end') || this.column < column || (isList && !this.sees('dash'))) {
                this.at = end;
                return nodeOf(isList ? 'list' : 'map', parts[0].start, end, { parts });
            }
        }
    }

    /** @type {(outer: number) => Node} */
    blockText(outer) {
        const [start, { text }] = [this.at, this];
        const [signs] = (this.take('header') ?? '').split(/\s/);
        let indent = /\d/.test(signs) ? Math.max(outer, 0) + Number(signs.replace(/\D/g, '')) : undefined;
        const lines = [];
        for (let at = this.at; at < text.length - 1; at = lineEnd(text, at + 1)) {
            const line = text.slice(at + 1, lineEnd(text, at + 1));
            const depth = line.search(/[^ ]/);
            if (depth >= 0 && depth < (indent ??= Math.max(depth, outer + 1))) break;
            lines.push(line.slice(indent ?? line.length));
            if (lines.at(-1) || signs.includes('+')) this.at = at + 1 + line.length;
        }
        let value = lines.join('\n').replace(/\n+$/, '');
        if (signs[0] === '>') value = value.replace(/(?<=^\S.*)\n+(?=\S)/gm, foldedGap);
        const ends = signs.includes('+') ? lines.length - lines.map(Boolean).lastIndexOf(true) : value ? 1 : 0;
        if (!signs.includes('-') && this.at < text.length) value += '\n'.repeat(ends);
        return nodeOf('scalar', start, this.at, { value, isBlock: true });
    }

    /**
     * @param {number} [outer] without it, the value is inside braces or brackets
     * @returns {Node}
     */
    inline(outer) {
        const [start, sign] = [this.at, this.text[this.at]];
        if (sign === '{' || sign === '[') return this.flow(sign === '[');
        const alias = this.take('alias');
        if (alias) {
            this.need(this.anchors.has(alias.slice(1)));
            return nodeOf('alias', start, this.at, { target: this.anchors.get(alias.slice(1)) });
        }
        const source = this.take('quoted');
        if (source) return nodeOf('scalar', start, this.at, { value: unquoted(source), quote: sign });
        this.need(this.take(outer === undefined ? 'inFlow' : 'plain'));
        for (let more; outer !== undefined && (more = this.take('continued')); ) {
            if (more.slice(more.lastIndexOf('\n') + 1).search(/\S/) > outer) continue;
            this.at -= more.length;
            break;
        }
        return nodeOf('scalar', start, this.at, { value: plainValue(folded(this.text.slice(start, this.at))) });
    }

    /** @type {() => Node} */
    inFlow() {
        return this.anchored(() => {
            const after = this.at;
            this.take('gap');
            if (!/[,\]}]/.test(this.text[this.at])) return this.inline();
            this.at = after;
            return nodeOf('scalar', after, after, { value: null });
        });
    }

    /** @type {(isList: boolean) => Node} */
    flow(isList) {
        const start = this.at++;
        /** @type {Part[]} */
        const parts = [];
        /** @param {string} sign */
        const passes = sign => this.take('gap') !== undefined && this.text[this.at] === sign && ++this.at;
        /** @type {() => Node} */
        const pair = () => {
            const part = entry(this.inline());
            return nodeOf('map', part.start, this.at, { parts: [part], isPair: true });
        };
        /** @type {(key: Node) => Part} */
        const entry = ({ kind, start: from, end, value, quote }) => {
            this.need(kind === 'scalar' && passes(':'));
            const name = quote ? String(value) : this.text.slice(from, end);
            return { name, start: from, keyEnd: end, node: this.inFlow() };
        };
        while (!passes(isList ? ']' : '}')) {
            const from = this.at;
            const item = { name: parts.length, start: from, keyEnd: from };
            let part = isList ? { ...item, node: this.inFlow() } : entry(this.inline());
            if (isList && passes(':')) {
                this.at = from;
                part = { ...part, node: pair() };
            }
            parts.push(part);
            this.need(part.node.end > from && (passes(',') || this.text[this.at] === (isList ? ']' : '}')));
        }
        return nodeOf(isList ? 'list' : 'map', start, this.at, { parts, isFlow: true });
    }
}

/** @type {{text?: string, root?: Node}} A page asks many times about the same text. */
let last = {};

/** @type {(text: string) => Node | undefined} nothing if it is no YAML */
export function parsed(text) {
    if (last.text === text) return last.root;
    last = { text };
    try {
        const parser = new Parser(text);
        parser.take('start');
        const root = parser.block(-1);
        parser.take('gap');
        if (parser.sees('end')) last.root = root;
    } catch (error) {
        if (!(error instanceof Unwritable)) throw error;
    }
    return last.root;
}

/** @type {WeakMap<Node, unknown>} Aliases share their values, so that a small text never makes a huge one. */
const values = new WeakMap();

/** @type {(node: Node) => any} */
export function valueOf(node) {
    if (node.kind === 'scalar') return node.value;
    if (node.target) return valueOf(node.target);
    if (!values.has(node)) {
        const entries = node.parts.map(part => [part.name, valueOf(part.node)]);
        values.set(node, node.kind === 'map' ? Object.fromEntries(entries) : entries.map(([, value]) => value));
    }
    return values.get(node);
}
