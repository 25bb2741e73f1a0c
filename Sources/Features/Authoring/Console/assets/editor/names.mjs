// What can be written at a place in an expression: the names that its file has, and FEEL's functions.

const word = String.raw`[\p{L}_][\p{L}\p{N}_]*`;
const path = new RegExp(`^${word}(\\.${word})*$`, 'u');
const reads = new RegExp(`(?<![\\p{L}\\p{N}_.])${word}(?:\\.${word})*(?![\\p{L}\\p{N}_]|\\s*[(:])`, 'gu');
const keywords = new Set(
    'and between else every false for function if in instance null of or return satisfies some then true'.split(' '),
);
/** Strings and comments. One that is not closed ends with the text, and has no second group. */
const literals = /"(?:[^"\\]|\\[^])*(?:(")|\\?$)|\/\/.*(\n)?|\/\*[^]*?(?:(\*\/)|$)/g;
const shownItems = 50;

/** A name as an expression writes it. */
export const feelName = name => (path.test(name) && !name.includes('.') && !keywords.has(name) ? name : `\`${name}\``);

/** The attributes of a model that name a variable. */
const setters = ['resultVariable', 'inputElement', 'outputCollection', 'target', 'variable', 'selectionVar'];

const inserted = text => [...text.matchAll(/\{\{(?:#\w+)?([^]*?)\}\}/g)].map(match => match[1]);
const expressionsIn = text => (text.startsWith('=') ? [text] : inserted(text));
const stringsIn = value =>
    typeof value === 'string' ? [value] : Object.values(value instanceof Object ? value : {}).flatMap(stringsIn);

/** The paths of the variables that a form sets. */
export function keysOfForm(holder, prefix = '') {
    return [holder?.components ?? []].flat().flatMap(component => {
        const own = [component?.key, component?.path].find(name => name && typeof name === 'string');
        return [...(own ? [prefix + own] : []), ...keysOfForm(component, own ? `${prefix}${own}.` : prefix)];
    });
}

/** For each format: the names that a file declares, and its expressions, without the field's `own` text. */
const contents = {
    model({ document }, own) {
        const tags = document.root.descendants();
        const texts = tags.flatMap(tag => [...tag.attributes.values(), tag.text.trim()]);
        const data = tags.filter(tag => tag.name.startsWith('dataObject')).map(tag => tag.get('name'));
        return {
            declared: [...data, ...tags.flatMap(tag => setters.map(name => tag.get(name)))],
            expressions: texts.filter(text => text.startsWith('=') && text !== own.trim() && text !== `=${own}`),
        };
    },
    form: ({ form }, own) => ({
        declared: keysOfForm(form),
        expressions: stringsIn(form).filter(text => text !== own).flatMap(expressionsIn),
    }),
    decision({ document, chosen }, own) {
        const tags = document.root.descendants();
        const used = document.decision(chosen)?.descendants().filter(tag => tag.name === 'requiredDecision') ?? [];
        const isRead = tag => tag.name === 'text' && /^(input|literal)Expression$/.test(tag.parent.name);
        return {
            declared: [
                ...tags.filter(tag => tag.name === 'inputData').map(tag => tag.get('name')),
                ...used.map(tag => tag.get('href')?.split('#').pop()),
            ],
            expressions: tags.filter(isRead).map(tag => tag.text).filter(text => text !== own),
        };
    },
};

/**
 * The variables of a file, with their paths such as `order.total`.
 * @param {{own?: string, functions?: object[]}} options what is being typed into the field `own` is no name yet
 */
export function namesIn(formatName, session, { own = '', functions = [] } = {}) {
    const { declared, expressions } = contents[formatName](session, own);
    const spaced = functions.map(one => one.name).filter(name => name.includes(' '));
    spaced.sort((one, other) => other.length - one.length);
    const bare = text => spaced.reduce((rest, name) => rest.replaceAll(`${name}(`, '('), text.replace(literals, ' '));
    const read = expressions.flatMap(text => bare(text).match(reads) ?? []).filter(name => !keywords.has(name));
    return [...new Set([...declared.filter(name => path.test(name ?? '')), ...read])];
}

/** The expression that ends at the cursor; nothing in a plain text, a string or a comment. */
function expressionBefore(before, isFEEL) {
    const source = isFEEL || before.startsWith('=') ? before : /\{\{(?![^]*\}\})([^]*)$/.exec(before)?.[1];
    const last = [...(source ?? '').matchAll(literals)].at(-1);
    return last && !last.slice(1).some(Boolean) ? undefined : source;
}

/**
 * @param {{names: (string | {parts: string[], sample?: string})[], functions: {name: string, signatures: string[][]}[],
 *     isFEEL?: boolean}} known with `isFEEL`, the text is an expression without beginning with `=`
 * @returns {{label: string, text: string, start: number, description?: string}[]} `text` replaces what is between
 *     `start` and the offset
 */
export function suggestionsAt(text, offset, { names, functions, isFEEL }) {
    const source = expressionBefore(text.slice(0, offset), isFEEL)?.slice(-200);
    if (source === undefined || /^[\p{L}\p{N}_]/u.test(text.slice(offset))) return [];
    const typed = /[\p{L}\p{N}_.]*$/u.exec(source)[0].split('..').at(-1);
    const parts = typed.split('.');
    const begun = parts.pop();
    const isBegun = (name, start) => name.toLowerCase().startsWith(start.toLowerCase());
    const inner = names
        .map(name => (name.parts ? name : { parts: name.split('.') }))
        .filter(({ parts: own }) => own.length > parts.length && parts.every((part, index) => own[index] === part));
    const labels = inner.map(name => name.parts[parts.length]);
    const sampleOf = label => inner.find(name => name.parts.slice(parts.length).join() === label)?.sample;
    const words = parts.length === 0 ? ['true', 'false', 'null'] : [];
    const variables = [...new Set([...labels.sort(), ...words])].filter(label => isBegun(label, begun));
    // A whole name or keyword needs no list, which would only take the next Enter.
    if (variables.includes(begun) || keywords.has(typed)) return [];
    const phrase = /[a-z ]*$/i.exec(source)[0];
    const tails = [...phrase.matchAll(/\b[a-z]|^$| $/gi)].map(match => phrase.slice(match.index).trimStart());
    const call = ({ name, signatures }) => {
        const tail = tails.find(one => isBegun(name, one) && one.length >= typed.length);
        const description = `(${signatures[0].join(', ')})`;
        return tail === undefined ? [] : [{ label: name, text: `${name}(`, start: offset - tail.length, description }];
    };
    const calls = parts.length === 0 ? functions.flatMap(call).sort((one, other) => one.start - other.start) : [];
    const items = variables.map(label => ({
        label,
        text: labels.includes(label) ? feelName(label) : label,
        start: offset - begun.length,
        ...(sampleOf(label) && { description: sampleOf(label) }),
    }));
    return [...items, ...calls].slice(0, shownItems);
}
