// Copying elements within a model, or from one model to another.

import { isFlowNode } from '../diagram/model.mjs';
import { assignLanes, scopeAt, stretchFor, withParts } from './arranging.mjs';
import { childrenOf, ModelDocument, referred, Refusal } from './document.mjs';
import { centreOf, endOf, isBand, overlaps, shifted } from './geometry.mjs';
import { renameReferences } from './kinds.mjs';
import { parseTree } from './tree.mjs';

const gap = 40;
/** References to what is defined elsewhere in the file, and is copied along where the other file lacks it. */
const sharedReferences = ['messageRef', 'signalRef', 'errorRef', 'escalationRef', 'itemSubjectRef', 'dataObjectRef'];

/** The shapes and lines that are copied for a selection. Pools and lanes are not, nor an event without its activity. */
export function copiedIDs(document, selection) {
    const isCopied = id => {
        const shape = document.plane.shapes.get(id);
        return shape && !isBand(shape) && !shape.element.attachedTo;
    };
    const ids = withParts(document, selection.filter(isCopied));
    for (const { id, source, target } of document.model.elements.values()) {
        if (ids.has(referred(source)) && ids.has(referred(target))) ids.add(id);
    }
    return ids;
}

/** Declares on a copy the prefixes that meant something else, or nothing, where it is now. */
function keepNamespaces(original, copy) {
    const names = original.descendants().flatMap(tag => [
        tag.qualifiedName,
        ...[...tag.attributes.keys()].filter(name => name.includes(':')),
        ...[tag.get('xsi:type') ?? []].flat(),
    ]);
    for (const prefix of new Set(names.map(name => (name.includes(':') ? name.split(':')[0] : '')))) {
        const space = original.spaceOf(prefix);
        if (space && copy.spaceOf(prefix) !== space) copy.set(prefix ? `xmlns:${prefix}` : 'xmlns', space);
    }
}

class Pasting {
    /** The new id for each old one. */
    names = new Map();
    copies = [];

    constructor(origin, document) {
        Object.assign(this, { origin, document });
    }

    copy(original, parent) {
        const { document } = this;
        const copy = document.place(parent, parseTree(String(original)).children[0]);
        keepNamespaces(original, copy);
        this.copies.push(copy);
        for (const tag of copy.descendants()) {
            const id = tag.get('id');
            if (id) {
                const next = document.ids.has(id) ? document.newID(id.replace(/_\d+$/, '')) : id;
                document.ids.add(next);
                this.names.set(id, next);
                tag.set('id', next);
            }
        }
        for (const tag of copy.descendants()) this.copyShared(tag, parent);
    }

    copyShared(tag, scope) {
        const { origin, document } = this;
        for (const id of sharedReferences.map(name => referred(tag.get(name)))) {
            const shared = origin.tags.get(id);
            if (!shared || this.names.has(id) || String(document.tags.get(id)) === String(shared)) continue;
            this.copy(shared, shared.parent === origin.root ? document.root : scope);
        }
    }

    /** Points references at the copies, and removes those to what was left behind. */
    connect() {
        const isLost = id => id !== undefined && !this.names.has(referred(id));
        const all = this.copies.flatMap(copy => copy.descendants());
        for (const tag of all) {
            const ends = ['bpmn:sourceRef', 'bpmn:targetRef'].flatMap(name => childrenOf(tag, name));
            const isListed = ['incoming', 'outgoing'].includes(tag.name);
            if ((isListed ? [tag] : ends).some(end => isLost(end.text))) tag.remove();
            for (const name of ['default', 'activityRef']) if (isLost(tag.get(name))) tag.set(name, undefined);
        }
        renameReferences(all, this.names);
    }

    draw(ids, by, scope) {
        const { origin, document, names } = this;
        const elementOf = ({ element }) => {
            const parent = names.get(element.parent) ?? scope;
            const attachedTo = names.get(referred(element.attachedTo));
            const copy = { ...element, id: names.get(element.id), parent, attachedTo };
            document.model.elements.set(copy.id, copy);
            return copy;
        };
        for (const shape of origin.shapes.filter(({ element }) => ids.has(element.id))) {
            const { width, height, isExpanded } = shape;
            document.setBounds(elementOf(shape), { ...shifted(shape, by), width, height, isExpanded });
        }
        const isWhole = ({ element: { source, target } }) => [source, target].every(id => ids.has(referred(id)));
        for (const edge of origin.edges.filter(isWhole)) {
            document.setPoints(elementOf(edge), edge.points.map(point => shifted(point, by)));
        }
    }
}

function extentOfShapes(shapes) {
    const [x, y] = ['x', 'y'].map(axis => Math.min(...shapes.map(shape => shape[axis])));
    const [right, bottom] = ['x', 'y'].map(axis => Math.max(...shapes.map(shape => endOf(shape, axis))));
    return { x, y, width: right - x, height: bottom - y };
}

/**
 * Adds what was copied at the first free place from its own downwards.
 * @param {{source: string, scope: string, selection: string[]}} copied the state of a session
 * @returns {string[]} the new elements
 */
export function paste(document, copied) {
    const origin = new ModelDocument(copied.source, copied.scope);
    const ids = copiedIDs(origin, copied.selection);
    const shapes = origin.shapes.filter(({ element }) => ids.has(element.id));
    if (shapes.length === 0) throw new Refusal('refusal.copy');
    const outer = shapes.filter(({ element }) => !ids.has(element.parent));
    const bounds = extentOfShapes(shapes);
    const [pool] = document.shapes.filter(shape => document.tags.has(referred(shape.element.processID)));
    const by = { x: 0, y: 0 };
    if (!scopeAt(document, centreOf(bounds)) && pool)
        Object.assign(by, { x: pool.x + 2 * gap - bounds.x, y: pool.y + gap - bounds.y });
    const placed = () => ({ ...bounds, ...shifted(bounds, by) });
    const scope = scopeAt(document, centreOf(placed()), ids);
    if (!document.tags.has(scope)) throw new Refusal('refusal.outside');
    const obstacles = document.shapes.filter(shape => shape.element.parent === scope && !isBand(shape));
    while (obstacles.some(shape => overlaps(shape, placed(), gap / 2))) by.y += gap;
    stretchFor(document, scope, placed());
    const pasting = new Pasting(origin, document);
    const isInside = tag => tag.parent && (ids.has(tag.parent.get('id')) || isInside(tag.parent));
    const tags = [...ids].map(id => origin.tags.get(id)).filter(tag => !isInside(tag) && tag.name !== 'messageFlow');
    for (const tag of tags) pasting.copy(tag, document.tags.get(scope));
    pasting.connect();
    pasting.draw(new Set([...ids].filter(id => pasting.names.has(id))), by, scope);
    const added = outer.map(({ element }) => pasting.names.get(element.id));
    assignLanes(
        document,
        added.filter(id => isFlowNode(document.element(id))),
    );
    return added;
}
