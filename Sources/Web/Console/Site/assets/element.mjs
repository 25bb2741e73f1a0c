// Descriptions of elements: what pages and diagrams return, and what becomes nodes of a document (render.mjs) or text.

/**
 * Describes an element.
 * @param {string} tag its name; SVG below `svg` is recognised when it is rendered
 * @param {object|null} props attributes; `on…` functions are listeners, `key` tells it from its siblings
 * @param {...*} children descriptions, texts, numbers, lists of them; null, undefined and false are nothing
 */
export function h(tag, props, ...children) {
    return { tag, props: props ?? {}, key: props?.key, children: flattened(children) };
}

function flattened(children, into = []) {
    for (const child of children) {
        if (Array.isArray(child)) flattened(child, into);
        else if (child !== null && child !== undefined && child !== false && child !== true) {
            into.push(typeof child === 'object' ? child : String(child));
        }
    }
    return into;
}

/**
 * Makes a function that gives the same description of a thing for as long as a text says that it is the same: the
 * renderer does not look into what it has seen before.
 */
export function remembering() {
    const known = new WeakMap();
    return (thing, text, describe) => {
        if (!known.has(thing) || known.get(thing).text !== text) known.set(thing, { text, description: describe() });
        return known.get(thing).description;
    };
}

const escapes = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };
const escaped = text => String(text).replace(/[&<>"]/g, character => escapes[character]);

const asText = value =>
    typeof value === 'object'
        ? Object.entries(value)
              .map(([name, part]) => `${name}:${part}`)
              .join(';')
        : value;

/** The element as markup: for tests, and for saving a diagram as a file. */
export function markup(node) {
    if (typeof node === 'string') return escaped(node);
    const attributes = Object.entries(node.props)
        .filter(([name, value]) => name !== 'key' && typeof value !== 'function' && value !== false && value != null)
        .map(([name, value]) => ` ${name}="${value === true ? '' : escaped(asText(value))}"`);
    return `<${node.tag}${attributes.join('')}>${node.children.map(markup).join('')}</${node.tag}>`;
}
