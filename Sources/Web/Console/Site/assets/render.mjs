// Brings a part of the document to what is described (element.mjs), changing as little as possible: what a person
// types, has focused or has scrolled stays.

const vectorSpace = 'http://www.w3.org/2000/svg';
/** What a node was last described as. */
const described = new WeakMap();
/** What is to be told to nodes when all stand in the document: before, they have no size and no focus. */
let arrived = [];
/** Read by `render`, and no attributes. */
const ownNames = new Set(['key', 'mount', 'changed', 'isOpaque']);
/** What people change themselves: set only when the description changes. */
const liveNames = new Set(['value', 'checked', 'open', 'indeterminate']);

function setStyle(node, before = {}, after = {}) {
    for (const name of Object.keys(before)) if (!(name in after)) node.style.removeProperty(name);
    for (const [name, value] of Object.entries(after))
        if (before[name] !== value) node.style.setProperty(name, value);
}

function setProperty(node, name, before, after) {
    if (name === 'style') return setStyle(node, before, after);
    if (before === after || ownNames.has(name)) return undefined;
    if (name.startsWith('on')) {
        // What a listener returns means nothing: `false` would keep the browser from going on.
        node[name] = after ? event => void after(event) : null;
    } else if (liveNames.has(name)) {
        node[name] = after ?? (name === 'value' ? '' : null);
    } else if (after === undefined || after === null || after === false) {
        node.removeAttribute(name);
    } else {
        node.setAttribute(name, after === true ? '' : after);
    }
    return undefined;
}

function setProperties(node, before, after) {
    for (const name of Object.keys(before)) if (!(name in after)) setProperty(node, name, before[name], undefined);
    for (const [name, value] of Object.entries(after)) setProperty(node, name, before[name], value);
}

function created(description, isVector) {
    if (typeof description === 'string') return document.createTextNode(description);
    const { tag, props, children } = description;
    const isInside = isVector || tag === 'svg';
    const node = isInside ? document.createElementNS(vectorSpace, tag) : document.createElement(tag);
    if (!props.isOpaque) renderChildren(node, children, isInside);
    // A choice can be made only among options that are there.
    setProperties(node, {}, props);
    described.set(node, description);
    if (props.mount) arrived.push(() => props.mount(node));
    if (props.changed) arrived.push(() => props.changed(node));
    return node;
}

function update(node, description) {
    if (typeof description === 'string') {
        if (node.data !== description) node.data = description;
        return;
    }
    const before = described.get(node);
    if (before === description) return;
    if (!description.props.isOpaque) renderChildren(node, description.children, node.namespaceURI === vectorSpace);
    setProperties(node, before.props, description.props);
    described.set(node, description);
    if (description.props.changed) arrived.push(() => description.props.changed(node));
}

const kindOf = description => (typeof description === 'string' ? '' : `${description.tag} ${description.key ?? ''}`);
const kindOfNode = node => (described.has(node) ? kindOf(described.get(node)) : '');

/** Most often the same things stand in the same order: then nothing has to be looked up. */
function updatedInPlace(parent, children) {
    let node = parent.firstChild;
    for (const child of children) {
        if (!node || (described.get(node) !== child && kindOfNode(node) !== kindOf(child))) return false;
        node = node.nextSibling;
    }
    if (node) return false;
    node = parent.firstChild;
    for (const child of children) {
        update(node, child);
        node = node.nextSibling;
    }
    return true;
}

function renderChildren(parent, children, isVector) {
    if (updatedInPlace(parent, children)) return;
    const left = new Map();
    for (const node of parent.childNodes) {
        const kind = kindOfNode(node);
        if (left.has(kind)) left.get(kind).push(node);
        else left.set(kind, [node]);
    }
    const nodes = children.map(child => {
        const node = left.get(kindOf(child))?.shift();
        if (node) update(node, child);
        return node ?? created(child, isVector);
    });
    // First away with what is gone, so that what stays need not move: moving takes the focus.
    for (const node of [...left.values()].flat()) {
        // A dialog gives the focus back to where it was.
        if (node.localName === 'dialog') node.close();
        node.remove();
    }
    for (const [index, node] of nodes.entries()) {
        const current = parent.childNodes[index];
        if (current !== node) parent.insertBefore(node, current ?? null);
    }
}

/** Makes the children of `container` what is described. */
export function render(container, ...children) {
    const list = children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false);
    renderChildren(
        container,
        list.map(child => (typeof child === 'object' ? child : String(child))),
        container.namespaceURI === vectorSpace,
    );
    const calls = arrived;
    arrived = [];
    for (const call of calls) call();
}
