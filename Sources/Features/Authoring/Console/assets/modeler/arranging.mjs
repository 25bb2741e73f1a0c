// Operations that change where things are: moving, resizing, making room, and bending flows.

import { middleOf } from '../diagram/edges.mjs';
import { widthOf } from '../diagram/lettering.mjs';
import { isContainer, isFlowNode, isSubProcess } from '../diagram/model.mjs';
import { childrenOf, referred, Refusal } from './document.mjs';
import {
    around,
    centreOf,
    contains,
    endOf,
    isBand,
    onBorder,
    route,
    shifted,
    sizeNames,
    smallestFirst,
} from './geometry.mjs';

const padding = 30;
const leastSize = 50;

/** The axis along which the lanes of a pool follow each other. */
export const laneAxis = shape => (shape.isHorizontal ? 'y' : 'x');

/** The process or sub-process that gets what is put at a point. */
export function scopeAt(document, point, ignored = new Set()) {
    const isScope = shape => (isContainer(shape) && isSubProcess(shape.element)) || shape.element.processID;
    const [found] = smallestFirst(
        document.shapes.filter(shape => !ignored.has(shape.element.id) && isScope(shape) && contains(shape, point)),
    );
    if (found) return referred(found.element.processID) ?? found.element.id;
    const own = referred(document.plane.element);
    if (document.element(own)) return own;
    // A collaboration may have one process without a pool.
    const pooled = new Set(document.shapes.map(shape => referred(shape.element.processID)));
    const isFree = id => document.element(id)?.type === 'process' && !pooled.has(id);
    return document.shapes.map(shape => shape.element.parent).find(isFree);
}

/** These elements with all that belongs to them: what is inside, and what is attached. */
export function withParts(document, ids) {
    const all = new Set(ids);
    const elements = [...document.model.elements.values()];
    for (const id of all) {
        const process = referred(document.element(id)?.processID);
        if (process) all.add(process);
        for (const element of elements) {
            if (element.parent === id || referred(element.attachedTo) === id) all.add(element.id);
        }
        const frame = document.plane.shapes.get(id);
        if (!frame || !(process || isContainer(frame))) continue;
        for (const shape of document.shapes) {
            if (shape.element.family === 'artifact' && contains(frame, centreOf(shape))) all.add(shape.element.id);
        }
    }
    return all;
}

/** Lists flow nodes in the lanes that they are drawn in. */
export function assignLanes(document, ids) {
    for (const lane of document.shapes.filter(shape => shape.element.family === 'lane')) {
        const tag = document.tags.get(lane.element.id);
        const references = childrenOf(tag, 'bpmn:flowNodeRef');
        for (const id of ids) {
            const element = document.element(id);
            const shape = document.plane.shapes.get(referred(element?.attachedTo) ?? id);
            if (!shape || !isFlowNode(element)) continue;
            const isInside = element.parent === lane.element.parent && contains(lane, centreOf(shape));
            const known = references.find(reference => referred(reference.text) === id);
            if (!isInside) known?.remove();
            else if (!known) document.create(tag, 'bpmn:flowNodeRef').text = id;
        }
    }
}

/** The shapes at the ends of a line. Data flows into a property of an activity, which stands for it. */
const endsOf = (document, { source, target }) => [source, target].map(id => document.plane.shapes.get(referred(id)));

function redraw(document, element, points) {
    const old = document.plane.edges.get(element.id)?.points;
    const [before, after] = [middleOf(old ?? points), middleOf(points)];
    document.setPoints(element, points, { x: after.x - before.x, y: after.y - before.y });
}

export function reroute(document, id) {
    const element = document.element(id);
    const [source, target] = endsOf(document, element);
    if (source && target) redraw(document, element, route(source, target, element.type));
}

function rerouteAround(document, ids, by) {
    for (const { element, points } of document.edges) {
        const count = [element.source, element.target].filter(id => ids.has(referred(id))).length;
        if (count === 2 && by)
            redraw(
                document,
                element,
                points.map(point => shifted(point, by)),
            );
        else if (count > 0) reroute(document, element.id);
    }
}

/** Shifts everything beyond a line, and stretches the pools, lanes and sub-processes that it cuts. */
export function makeRoom(document, axis, at, amount) {
    const size = sizeNames[axis];
    const isFrame = shape => isBand(shape) || isContainer(shape) || shape.element.type === 'group';
    const shifts = new Map();
    for (const shape of document.shapes) {
        const isBeyond = (isFrame(shape) ? shape[axis] : centreOf(shape)[axis]) > at;
        shifts.set(shape.element.id, isBeyond ? amount : 0);
        if (isFrame(shape) && !isBeyond && endOf(shape, axis) > at) {
            document.setBounds(shape.element, { [size]: shape[size] + amount });
            shifts.delete(shape.element.id);
        }
    }
    for (const shape of document.shapes) {
        const { id, attachedTo } = shape.element;
        if (shifts.has(referred(attachedTo))) shifts.set(id, shifts.get(referred(attachedTo)));
        if (shifts.get(id)) document.setBounds(shape.element, { [axis]: shape[axis] + amount });
    }
    for (const { element, points } of document.edges) {
        // An end stays with its shape, even if the line cuts that.
        const ends = { 0: element.source, [points.length - 1]: element.target };
        const by = points.map((point, index) => shifts.get(referred(ends[index])) ?? (point[axis] > at ? amount : 0));
        if (by.every(one => one === 0)) continue;
        redraw(
            document,
            element,
            points.map((point, index) => ({ ...point, [axis]: point[axis] + by[index] })),
        );
    }
}

/** Enlarges the pool or sub-process of a scope until it holds these bounds. */
export function stretchFor(document, scope, bounds) {
    for (const axis of ['x', 'y']) {
        const frame = document.shapes.find(({ element }) => (referred(element.processID) ?? element.id) === scope);
        const lack = frame ? endOf(bounds, axis) + padding - endOf(frame, axis) : 0;
        if (lack > 0) makeRoom(document, axis, endOf(frame, axis) - 1, Math.ceil(lack / 10) * 10);
    }
}

/** Hands what has moved to the pool or sub-process that it is in now. */
function changeScopes(document, ids, moved) {
    const flows = [...document.model.elements.values()].filter(element => element.type === 'sequenceFlow');
    const adopt = (element, scope) => {
        if (element.parent === scope) return;
        const tag = document.tags.get(element.id);
        const declared = tag.descendants().map(inner => [inner, inner.space]);
        tag.remove();
        document.place(document.tags.get(scope), tag);
        // A prefix may have been declared on the old parent.
        for (const [inner, space] of declared) {
            if (inner.space !== space) inner.set(inner.prefix ? `xmlns:${inner.prefix}` : 'xmlns', space);
        }
        element.parent = scope;
    };
    const nodes = ids.map(id => document.element(id)).filter(element => isFlowNode(element) && !element.attachedTo);
    for (const element of nodes.filter(node => !moved.has(node.parent))) {
        const scope = scopeAt(document, centreOf(document.plane.shapes.get(element.id)), moved);
        if (!document.tags.has(scope)) throw new Refusal('refusal.outside');
        adopt(element, scope);
    }
    for (const element of [...moved].map(id => document.element(id))) {
        const host = document.element(referred(element?.attachedTo));
        if (host) adopt(element, host.parent);
    }
    for (const flow of flows.filter(({ source, target }) => moved.has(source) || moved.has(target))) {
        const [source, target] = [flow.source, flow.target].map(id => document.element(id));
        if (source?.parent !== target?.parent) throw new Refusal('refusal.scopes');
        if (source) adopt(flow, source.parent);
    }
}

/** Lanes move only with their pool, and a boundary event stays on its activity. */
export function move(document, chosen, by) {
    const ids = chosen.filter(id => document.plane.shapes.has(id) && document.element(id).family !== 'lane');
    const moved = withParts(document, ids);
    for (const shape of document.shapes.filter(({ element }) => moved.has(element.id))) {
        const host = document.plane.shapes.get(referred(shape.element.attachedTo));
        const centre = shifted(centreOf(shape), by);
        const isSliding = host && !moved.has(host.element.id);
        document.setBounds(shape.element, isSliding ? around(onBorder(host, centre), shape) : shifted(shape, by));
    }
    changeScopes(document, ids, moved);
    rerouteAround(document, moved, by);
    assignLanes(
        document,
        [...moved].filter(id => !moved.has(document.element(id)?.parent)),
    );
}

/** For each way to align: the axis, and where on a shape the common line lies, from 0 to 1. */
export const alignments = {
    left: ['x', 0],
    centre: ['x', 0.5],
    right: ['x', 1],
    top: ['y', 0],
    middle: ['y', 0.5],
    bottom: ['y', 1],
};

/** Moves the others into line with the first. What is in or on another of them moves only with that. */
export function align(document, chosen, way) {
    const [axis, share] = alignments[way];
    const isFree = ({ element }) => ![element.parent, referred(element.attachedTo)].some(id => chosen.includes(id));
    const shapes = chosen.flatMap(id => document.plane.shapes.get(id) ?? []).filter(isFree);
    const line = shape => shape[axis] + share * shape[sizeNames[axis]];
    for (const shape of shapes.slice(1)) {
        const by = line(shapes[0]) - line(shape);
        if (by !== 0) move(document, [shape.element.id], { x: 0, y: 0, [axis]: by });
    }
}

/** Where the name of an event, a gateway, a data object or a line is, if it has one. */
export function labelBounds({ element, label, points, ...shape }) {
    if (!element.name || !['event', 'gateway', 'data', 'connection'].includes(element.family)) return undefined;
    const width = Math.min(90, Math.ceil(widthOf(element.name, 11)) + 2);
    const top = points ? middleOf(points) : { x: centreOf(shape).x, y: endOf(shape, 'y') };
    return label ?? { x: top.x - width / 2, y: top.y + 5, width, height: width < 90 ? 14 : 27 };
}

export function moveLabel(document, id, by) {
    const drawn = document.plane.shapes.get(id) ?? document.plane.edges.get(id);
    const bounds = drawn && labelBounds(drawn);
    if (bounds) document.setLabel(drawn.element, { ...bounds, ...shifted(bounds, by) });
}

export const isResizable = shape => isBand(shape) || ['activity', 'artifact'].includes(shape.element.family);

/** Moves the lower right corner, but not past what is inside. */
export function resize(document, id, by) {
    for (const axis of ['x', 'y']) {
        const shape = document.plane.shapes.get(id);
        const end = endOf(shape, axis);
        const isInside = other => other !== shape && !other.element.attachedTo && contains(shape, centreOf(other));
        const isAcross = isBand(shape) && axis === laneAxis(shape);
        const least = other => (isBand(other) ? other[axis] + leastSize : endOf(other, axis) + 10);
        const pool = document.shapes.find(({ element }) => element.processID === shape.element.parent);
        // All lanes of a pool are equally long.
        const frame = shape.element.family === 'lane' && !isAcross && pool ? pool : shape;
        const inside = document.shapes.filter(
            other => isInside(other) || (frame !== shape && contains(frame, other)),
        );
        const limits = (isBand(shape) || isContainer(shape) ? inside : []).map(least);
        const amount = Math.max(by[axis], Math.min(0, Math.max(shape[axis] + leastSize, ...limits) - end));
        if (amount === 0) continue;
        if (isAcross) {
            makeRoom(document, axis, end - 1, amount);
            continue;
        }
        const lanes = isBand(shape) ? inside.filter(other => isBand(other) && contains(frame, centreOf(other))) : [];
        for (const other of new Set([shape, frame, ...lanes])) {
            document.setBounds(other.element, { [sizeNames[axis]]: other[sizeNames[axis]] + amount });
        }
    }
    const host = document.plane.shapes.get(id);
    const attached = document.shapes.filter(({ element }) => referred(element.attachedTo) === id);
    for (const event of attached) document.setBounds(event.element, around(onBorder(host, centreOf(event)), event));
    rerouteAround(document, new Set([id, ...attached.map(event => event.element.id)]));
}

/** Drags one part of a line sideways. The parts beside it stretch, and a part at an end gets a step. */
export function bend(document, id, index, to) {
    const { element, points } = document.plane.edges.get(id);
    const [from, next] = points.slice(index, index + 2);
    const axis = Math.abs(from.x - next.x) < Math.abs(from.y - next.y) ? 'x' : 'y';
    const part = [from, next].map(point => ({ ...point, [axis]: to[axis] }));
    const docked = (shape, point) => {
        if (!shape) return [point];
        const centre = centreOf(shape);
        if (to[axis] > shape[axis] && to[axis] < endOf(shape, axis)) return [point];
        const corner = { ...centre, [axis]: to[axis] };
        return [onBorder(shape, corner), corner];
    };
    const [source, target] = endsOf(document, element);
    const head = index === 0 ? docked(source, part[0]) : [...points.slice(0, index), part[0]];
    const isLast = index === points.length - 2;
    const tail = isLast ? docked(target, part[1]).reverse() : [part[1], ...points.slice(index + 2)];
    redraw(document, element, [...head, ...tail]);
}
