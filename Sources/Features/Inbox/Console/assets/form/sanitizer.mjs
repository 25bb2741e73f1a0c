// Turns the HTML of a form into descriptions of harmless elements. The browser never parses it: whatever is not listed
// here cannot reach the page.

import { h } from '../element.mjs';
import { t } from '../text.mjs';

const words = text => new Set(text.split(/\s+/));
const kept = words(`a abbr b blockquote br caption code dd del details div dl dt em figcaption figure h1 h2 h3 h4 h5 h6
    hr i img ins kbd li mark ol p pre q s small span strong sub summary sup table tbody td tfoot th thead tr u ul`);
/** Landmarks would confuse the page's own. */
const blocks = words('address article aside center footer header main nav section');
const empty = words('br hr img');
/** Dropped with all that is in them. Of other unknown elements the text stays. */
const dropped = words('script style template title textarea svg math object iframe noscript select');
/** Elements that end where the next of their kind begins. */
const unclosed = words('p li dt dd tr td th');
const styleNames = new RegExp(
    '^(color|background(-color)?|(font|text|border|padding|margin|flex|list-style)(-[a-z-]+)?|' +
        '(max-|min-)?(width|height)|line-height|display|gap|align-items|justify-content|vertical-align|' +
        'white-space|grid-template-columns)$',
);
/** A comment, a declaration, a tag or text. */
const tokens = /<!--[^]*?(?:-->|$)|<![^<>]*>|<(\/?)([a-z][\w-]*)(?=[\s/>])((?:"[^"]*"|'[^']*'|[^<>"'])*)>|([^<]+|<)/gi;
const depthLimit = 60;
const entities = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: '\u00a0' };

function character(entity, name) {
    if (name[0] === '#') {
        const code = Number(name.replace('#', '0'));
        return code > 0 && code <= 0x10ffff ? String.fromCodePoint(code) : entity;
    }
    if (Object.hasOwn(entities, name)) return entities[name];
    // Only letters and digits get here.
    return globalThis.DOMParser ? new DOMParser().parseFromString(entity, 'text/html').body.textContent : entity;
}

/** The text for a part of the source. The server has left placeholders for values, which are never read as markup. */
const textOf = (source, inserts) =>
    source
        .replace(/&(#\d+|#x[\da-f]+|[a-z][a-z\d]*);/gi, character)
        .replace(/\ue000(\d+)\ue001/g, (_, index) => inserts[index] ?? '');

function addressOf(text, protocols) {
    try {
        const address = new URL(text);
        return protocols.includes(address.protocol) ? address : undefined;
    } catch {
        return undefined;
    }
}

const linkProps = address => ({ href: address.href, target: '_blank', rel: 'noopener noreferrer' });

/** Stands for content of another site, which the console does not load. */
export function externalLink(url, name) {
    const address = addressOf(url, ['https:', 'http:']);
    if (!address) return name;
    const note = h('small', null, t('input.external', { host: address.host }));
    return h('a', { class: 'form-external', ...linkProps(address) }, name, note);
}

export function image(source, alt, props = {}) {
    if (/^data:image\//i.test(source)) return h('img', { ...props, src: source, alt });
    return source ? externalLink(source, alt || t('input.image')) : alt;
}

function styleOf(text = '') {
    const declarations = text.split(';').map(part => part.split(/:(.*)/s).map(side => side.trim()));
    // No function but those for colours, so nothing is loaded.
    const isPlain = value => /^[\w\s#%.,'"/-]+$/.test(value.replace(/\b(rgb|hsl)a?\([\d\s%.,/]*\)/g, '0'));
    return Object.fromEntries(
        declarations
            .map(([name, value = '']) => [name.toLowerCase(), value])
            .filter(([name, value]) => styleNames.test(name) && isPlain(value)),
    );
}

function described({ tag, attributes, children }) {
    const { title, href = '', src = '', alt = '' } = attributes;
    const props = { title, style: styleOf(attributes.style) };
    for (const name of ['colspan', 'rowspan', 'start', 'width', 'height']) {
        if (/^\d{1,4}%?$/.test(attributes[name] ?? '')) props[name] = attributes[name];
    }
    if (tag === 'img') return image(src, alt, props);
    // The page has its own title, and the form stands below a heading of the second level.
    if (/^h\d$/.test(tag)) return h('h3', { ...props, class: `level-${tag[1]}` }, children);
    if (tag !== 'a') return h(tag, props, children);
    const address = addressOf(href, ['https:', 'http:', 'mailto:', 'tel:']);
    return address ? h('a', { ...props, ...linkProps(address) }, children) : h('span', props, children);
}

function attributesOf(source, inserts) {
    const pairs = [...source.matchAll(/([^\s=/"']+)(?:\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S*)))?/g)];
    return Object.fromEntries(
        pairs.map(([, name, ...values]) => [name.toLowerCase(), textOf(values.join(''), inserts)]),
    );
}

/**
 * @param {string} html
 * @param {string[]} [inserts] the texts for the placeholders in it
 * @param {string[]} [readable] the same for people, where they are no part of an attribute
 * @returns {Array<object | string>} descriptions (element.mjs)
 */
export function sanitized(html, inserts = [], readable = inserts) {
    const open = [{ children: [] }];
    const closeTo = length => {
        while (open.length > length) {
            const element = described(open.pop());
            open.at(-1).children.push(element);
        }
    };
    let skipped;
    for (const [, slash, name = '', rest, text] of html.matchAll(tokens)) {
        const tag = blocks.has(name.toLowerCase()) ? 'div' : name.toLowerCase();
        if (skipped) {
            if (slash && tag === skipped) skipped = undefined;
        } else if (text) {
            open.at(-1).children.push(textOf(text, readable));
        } else if (slash) {
            const place = open.findLastIndex(element => element.tag === tag);
            if (place > 0) closeTo(place);
        } else if (dropped.has(tag)) {
            if (!rest.endsWith('/')) skipped = tag;
        } else if (kept.has(tag) && open.length < depthLimit) {
            if (unclosed.has(tag) && open.at(-1).tag === tag) closeTo(open.length - 1);
            open.push({ tag, attributes: attributesOf(rest, inserts), children: [] });
            if (empty.has(tag)) closeTo(open.length - 1);
        }
    }
    closeTo(1);
    return open[0].children;
}
