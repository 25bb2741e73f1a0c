// Values of variables as their texts: JavaScript's numbers would lose digits that the engine keeps.

/** JSON that goes into a request as it is written. */
export class JSONText {
    constructor(text) {
        this.text = text;
    }
}

/** A value as people type it: JSON where it is some, else a text. */
export function typedValue(text) {
    try {
        return JSON.parse(text);
    } catch {
        return text;
    }
}

export function isJSON(text) {
    try {
        JSON.parse(text);
        return true;
    } catch {
        return false;
    }
}

/** What was typed as JSON, with all its digits. */
export const typedJSON = text => new JSONText(isJSON(text) ? text : JSON.stringify(text));

/** Like `JSON.parse`, but a number that would change, even `1.0`, stays `JSONText` if the browser tells its source. */
export const exactValue = text =>
    JSON.parse(text, (_, value, { source } = {}) =>
        typeof value === 'number' && source && source !== String(value) ? new JSONText(source) : value,
    );

/** Like `JSON.stringify`, but for `JSONText` within. */
export function serialized(value) {
    if (value instanceof JSONText) return value.text;
    if (Array.isArray(value)) return `[${value.map(item => serialized(item) ?? 'null').join(',')}]`;
    if (typeof value !== 'object' || value === null) return JSON.stringify(value);
    const members = Object.entries(value)
        .map(([name, member]) => [name, serialized(member)])
        .filter(([, text]) => text !== undefined);
    return `{${members.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(',')}}`;
}

const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},:]|[^\s[\]{},:"]+/g;
/** What is nested deeper would be mostly blanks. */
const depthLimit = 100;

/** The value on several lines, if it is JSON that has any. */
export function spread(text) {
    if (!isJSON(text)) return text;
    const parts = [];
    let depth = 0;
    let before;
    const newLine = () => `\n${'  '.repeat(depth)}`;
    for (const [token] of text.matchAll(tokens)) {
        const isEnd = token === ']' || token === '}';
        const isAfterBegin = before === '[' || before === '{';
        if (isEnd) depth -= 1;
        // Nothing stands between the brackets of what is empty.
        if (before === ',' || isEnd !== isAfterBegin) parts.push(newLine());
        if (token === '[' || token === '{') depth += 1;
        if (depth > depthLimit) return text;
        if (token === ':') parts.push(': ');
        else parts.push(token.includes('\\') ? JSON.stringify(JSON.parse(token)) : token);
        before = token;
    }
    return parts.join('');
}
