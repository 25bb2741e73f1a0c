// Values as YAML, in the style of the manual's examples.

import { JSONText } from '../json.mjs';
import { plainValue } from './parse.mjs';

/** The longest list or object that stays on one line. */
const lineLength = 70;

/** @type {(value: unknown) => value is Record<string, any>} */
export const isObject = value => value instanceof Object && !Array.isArray(value) && !(value instanceof JSONText);
/** @type {(value: unknown) => boolean} */
export const isScalar = value => !isObject(value) && !Array.isArray(value);
/** @type {(value: object) => [string, unknown][]} */
export const entriesIn = value => Object.entries(value).filter(([, one]) => one !== undefined);

const unusual = /[^\P{Cc}\n\t]|[\u2028\u2029\ufeff]/gu;

/** @type {(text: string, isInFlow?: boolean, quote?: string) => string} `quote` is the one that the place has had */
export function textOf(text, isInFlow = false, quote = '') {
    if (quote === '"' || /[\n\t]/.test(text) || text.search(unusual) >= 0) {
        return JSON.stringify(text).replace(unusual, sign => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);
    }
    const isRisky =
        /^[\s\-?:,[\]{}#&*!|>'"%@`]|:(\s|$)|\s#|\s$|^<<$/.test(text) || (isInFlow && /[,[\]{}?]/.test(text));
    if (!quote && !isRisky && plainValue(text) === text) return text;
    return text.includes("'") && !/["\\]/.test(text) ? `"${text}"` : `'${text.replaceAll("'", "''")}'`;
}

/** @type {(value: any, isInFlow?: boolean) => string} on one line */
export function flowOf(value, isInFlow = true) {
    if (typeof value === 'string') return textOf(value, isInFlow);
    if (Array.isArray(value)) return `[${value.map(item => flowOf(item)).join(', ')}]`;
    if (!isObject(value)) return value instanceof JSONText ? value.text : String(value ?? null);
    return `{${entriesIn(value).map(([key, one]) => `${textOf(key, true)}: ${flowOf(one)}`).join(', ')}}`;
}

/**
 * What follows a colon or a dash, with the space or line break before it.
 * @param {any} value
 * @param {number} column of the key or dash
 * @param {{isItem?: boolean, avoidsBlocks?: boolean}} style
 * @returns {string}
 */
export function blockOf(value, column, { isItem, avoidsBlocks } = {}) {
    const next = `\n${' '.repeat(column + 2)}`;
    const isLines = typeof value === 'string' && /^\S.*\n/.test(value) && !value.endsWith('\n\n');
    if (isLines && !avoidsBlocks && value.search(unusual) < 0) {
        const lines = value.replace(/\n$/, '').split('\n');
        return ` |${value.endsWith('\n') ? '' : '-'}${lines.map(line => (line ? next + line : '\n')).join('')}`;
    }
    const line = flowOf(value, false);
    const isShort = Array.isArray(value) && value.every(isScalar) && line.length <= lineLength;
    if (isScalar(value) || isShort || line === '{}') return ` ${line}`;
    const lines = Array.isArray(value)
        ? value.map(item => `-${blockOf(item, column + 2, { isItem: true, avoidsBlocks })}`)
        : entriesIn(value).map(([key, one]) => `${textOf(key)}:${blockOf(one, column + 2, { avoidsBlocks })}`);
    return (isItem && isObject(value) ? ' ' : next) + lines.join(next);
}
