// Rules as spreadsheets exchange them: cells with tabs between them, and values as the reader writes them.

import { Refusal } from '../editor/history.mjs';
import { numberText, readNumber } from '../locale.mjs';
import * as dmn from './document.mjs';

const { childNamed, childrenNamed } = dmn;
export const pasteLimit = 2_000;

/** The inputs, the outputs and the note. */
export function columnsOf(table) {
    const column = side => (tag, place) => {
        const source = side === 'input' ? childNamed(tag, 'inputExpression') : tag;
        const name = side === 'input' ? childNamed(source, 'text')?.text : tag.get('name');
        return { side, place, tag, name: name ?? '', type: source?.get('typeRef') ?? '' };
    };
    return [...['input', 'output'].flatMap(side => childrenNamed(table, side).map(column(side))), { side: 'note' }];
}

export const cellOf = (rule, { side, place }) => childrenNamed(rule, `${side}Entry`)[place];

export const textOf = (rule, column) =>
    (column.side === 'note' ? childNamed(rule, 'description') : childNamed(cellOf(rule, column), 'text'))?.text ?? '';

export function setText(document, rule, { side, place }, text) {
    if (side === 'note') dmn.setOptional(document, rule, ['description'], text);
    else dmn.setCell(document, rule, side, place, text);
}

// MARK: Text with tabs

/** Spreadsheets quote a cell that has a line break or a tab, and some also one that has quotes. Others are FEEL's. */
export function rowsIn(text) {
    const source = text.replace(/^\ufeff/, '').replace(/\r\n?/g, '\n').replace(/\n+$/, '');
    const quoted = /"((?:[^"]|"")*)"(?=[\t\n]|$)/y;
    const plain = /[^\t\n]*/y;
    const rows = [[]];
    for (let at = 0; at <= source.length; at += 1) {
        quoted.lastIndex = at;
        plain.lastIndex = at;
        const [whole, inside = ''] = quoted.exec(source) ?? [];
        const isQuoted = /[\t\n]|(?<!\\)""/.test(inside);
        const cell = isQuoted ? whole : plain.exec(source)[0];
        rows.at(-1).push(isQuoted ? inside.replaceAll('""', '"') : cell);
        at += cell.length;
        if (source[at] === '\n') rows.push([]);
    }
    return rows;
}

const escaped = cell => (/[\t\n\r"]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);

// MARK: Values

const comparison = /^(<=|>=|<|>|!=|=|)(\s*)(.+)$/s;
const interval = /^([[\](])\s*(.+?)\s*\.\.\s*(.+?)\s*([[\])])$/s;

/** A value, a comparison or an interval with its values converted; nothing if `convert` refuses one. */
function withValues(text, convert) {
    const [, open, low, high, close] = interval.exec(text) ?? [];
    if (open) return convert(low) && convert(high) && `${open}${convert(low)}..${convert(high)}${close}`;
    const [, sign, space, value = ''] = comparison.exec(text) ?? [];
    return convert(value) && sign + space + convert(value);
}

/** A day before the month only with points, because `05/06/2030` may be either. */
function readDate(text) {
    const [, day, month, year] = /^(\d\d?)\.(\d\d?)\.(\d{4})$/.exec(text) ?? [];
    const iso = year ? `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}` : text;
    return /^\d{4}-\d\d-\d\d$/.test(iso) ? `date("${iso}")` : undefined;
}

const readBoolean = text => (/^(true|wahr)$/i.test(text) ? 'true' : /^(false|falsch)$/i.test(text) && 'false');

const numberTypes = ['number', 'integer', 'long', 'double'];
const mayBe = (type, kinds) => ['', 'Any', ...kinds].includes(type);

/**
 * A spreadsheet's cell as FEEL, according to the type of its column. What looks like FEEL stays as it is.
 * @param {string[]} names the variables of the file
 */
export function cellAsFEEL(cell, { side, type }, names = []) {
    const text = cell.trim();
    if (side === 'note' || ['', '-', 'null'].includes(text) || names.includes(text)) return text;
    const value =
        (mayBe(type, numberTypes) && withValues(text, readNumber)) ||
        (mayBe(type, ['date']) && withValues(text, readDate)) ||
        (mayBe(type, ['boolean']) && readBoolean(text));
    const isFEEL = /^["<>[\]?{]|^!=|^\(.*\.\.|^[a-z][a-z ]*[a-z]\(|^if |"\s*\+|\+\s*"/.test(text);
    return value || (mayBe(type, ['string']) && !isFEEL ? JSON.stringify(text) : text);
}

function cellForSheet(text, { side, type }) {
    if (side === 'note' || !mayBe(type, numberTypes)) return text;
    const local = value => /^-?\d+(\.\d+)?$/.test(value) && numberText(value);
    // Without the space, a list of numbers would come back as one number.
    return withValues(text.trim(), local) || (/^[-\d., ]+$/.test(text) ? text.replace(/, */g, ', ') : text);
}

// MARK: Copying and pasting

/** @returns {{rows: string[][], text: string}} the cells of some rules as they are, and for a spreadsheet */
export function copyRules(table, indices) {
    const [rules, columns] = [childrenNamed(table, 'rule'), columnsOf(table)];
    const rows = indices.map(index => columns.map(column => textOf(rules[index], column)));
    const line = row => row.map((text, place) => escaped(cellForSheet(text, columns[place]))).join('\t');
    return { rows, text: rows.map(line).join('\n') };
}

/**
 * The rules in a spreadsheet's text, without empty rows and the headings.
 * @param {number} first the column at which they begin
 * @returns {{rows: string[][], rewritten: number}} and how many cells are not as they were
 * @throws {Refusal}
 */
export function readRules(table, text, first, names) {
    const columns = columnsOf(table).slice(first);
    const all = rowsIn(text).filter(row => row.some(cell => cell.trim()));
    if (all.some(row => row.slice(columns.length).some(cell => cell.trim()))) throw new Refusal('refusal.columns');
    const isTitle = (cell, { tag, name }) =>
        !tag || [tag.get('label'), name].some(title => title?.toLowerCase() === cell.trim().toLowerCase());
    const own = all.map(row => row.slice(0, columns.length));
    const hasTitles = own.length > 1 && columns[0].tag && own[0].every((cell, place) => isTitle(cell, columns[place]));
    const given = own.slice(hasTitles ? 1 : 0);
    const rows = given.map(row => row.map((cell, place) => cellAsFEEL(cell, columns[place], names)));
    const cells = given.flat();
    return { rows, rewritten: rows.flat().filter((cell, index) => cell !== cells[index].trim()).length };
}

/**
 * Writes cells from a rule and a column on, and adds the rules that are missing.
 * @param {{index: number, first?: number, isInserting?: boolean}} at with `isInserting`, all rules are new
 * @throws {Refusal}
 */
export function pasteRules(document, table, rows, { index, first = 0, isInserting }) {
    const [rules, columns] = [childrenNamed(table, 'rule'), columnsOf(table).slice(first)];
    if (rows.length > pasteLimit) throw new Refusal('refusal.rules');
    if (rows.some(row => row.slice(columns.length).some(Boolean))) throw new Refusal('refusal.columns');
    rows.forEach((row, offset) => {
        const rule = isInserting
            ? dmn.addRule(document, table, rules[index])
            : (rules[index + offset] ?? dmn.addRule(document, table));
        row.slice(0, columns.length).forEach((text, place) => {
            if (text !== textOf(rule, columns[place])) setText(document, rule, columns[place], text);
        });
    });
}
