// The operation that removes elements.

import { assignLanes, laneAxis, withParts } from './arranging.mjs';
import { childrenOf, referred, Refusal } from './document.mjs';
import { endOf, sizeNames } from './geometry.mjs';

/** What was in a lane stays, and goes to the lane beside it. */
function closeLaneGap(document, lane, gone) {
    const axis = laneAxis(lane);
    const touches = (one, other) => Math.abs(endOf(one, axis) - other[axis]) < 2;
    const others = document.shapes.filter(
        ({ element }) => element.family === 'lane' && element.parent === lane.element.parent && !gone.has(element.id),
    );
    const isBeside = other =>
        document.tags.get(lane.element.id).parent.descendants().includes(document.tags.get(other.element.id));
    const before = others.filter(other => isBeside(other) && touches(other, lane));
    for (const other of before.length > 0 ? before : others.filter(one => isBeside(one) && touches(lane, one))) {
        const size = other[sizeNames[axis]] + lane[sizeNames[axis]];
        document.setBounds(other.element, { [axis]: Math.min(other[axis], lane[axis]), [sizeNames[axis]]: size });
    }
}

const listNames = ['incoming', 'outgoing', 'flowNodeRef'];

/** Removes elements with their parts, their lines, their drawings and the references to them. */
export function remove(document, ids) {
    const gone = withParts(document, ids);
    const addInner = id =>
        document.tags
            .get(id)
            ?.descendants()
            .forEach(tag => tag.get('id') && gone.add(tag.get('id')));
    [...gone].forEach(addInner);
    // A data object goes with its last reference.
    const elements = [...document.model.elements.values()];
    for (const { reference } of elements.filter(({ id, type }) => gone.has(id) && type === 'dataObjectReference')) {
        if (reference && elements.every(other => other.reference !== reference || gone.has(other.id)))
            gone.add(reference);
    }
    const lines = elements.filter(element => element.family === 'connection');
    // Twice, because an association may end at a flow.
    for (const line of [...lines, ...lines]) {
        if (gone.has(referred(line.source)) || gone.has(referred(line.target))) addInner(line.id);
    }
    const lanes = ids.map(id => document.plane.shapes.get(id)).filter(shape => shape?.element.family === 'lane');
    for (const lane of lanes) closeLaneGap(document, lane, gone);
    for (const tag of document.root.descendants()) {
        const isDrawing = gone.has(referred(tag.get('bpmnElement')));
        const isListed = listNames.includes(tag.name) && gone.has(referred(tag.text));
        if (isDrawing && tag.name === 'BPMNPlane') tag.parent.remove();
        else if (isDrawing || isListed || (tag !== document.root && gone.has(tag.get('id')))) tag.remove();
        for (const name of ['default', 'activityRef']) if (gone.has(referred(tag.get(name)))) tag.set(name, undefined);
    }
    for (const id of gone) document.plane.shapes.delete(id);
    if (lanes.length > 0)
        assignLanes(
            document,
            document.shapes.map(shape => shape.element.id),
        );
    if (childrenOf(document.root, 'bpmn:process').length === 0) throw new Refusal('refusal.last-pool');
}
