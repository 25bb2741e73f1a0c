// Where the arrow keys lead in a diagram.

import { flowsOf, isFlowNode } from './model.mjs';

const middle = ({ x, y, width, height }) => ({ x: x + width / 2, y: y + height / 2 });

/** All elements that can be reached, from left to right. */
export const stops = plane =>
    [...plane.shapes.values()].filter(shape => isFlowNode(shape.element)).sort((a, b) => a.x - b.x || a.y - b.y);

/** The nearest element above or below; what is beside counts as further away. */
function nearest(plane, from, sign) {
    const start = middle(from);
    let [best, least] = [undefined, Infinity];
    for (const shape of stops(plane)) {
        const { x, y } = middle(shape);
        const ahead = (y - start.y) * sign;
        const distance = ahead + Math.abs(x - start.x) * 2;
        if (shape !== from && ahead > 4 && distance < least) [best, least] = [shape, distance];
    }
    return best?.element.id;
}

/**
 * The element that a key leads to from another one.
 * @param {import('./model.mjs').Model} model
 * @param {object} plane
 * @param {string | undefined} id
 * @param {string} key the name of a key as browsers have it
 * @returns {string | undefined} nothing if it leads nowhere
 */
export function stepFrom(model, plane, id, key) {
    const all = stops(plane);
    const from = plane.shapes.get(id);
    if (!from || key === 'Home') return all[0]?.element.id;
    if (key === 'End') return all.at(-1)?.element.id;
    if (key === 'ArrowUp') return nearest(plane, from, -1);
    if (key === 'ArrowDown') return nearest(plane, from, 1);
    const flows = flowsOf(model).of(id);
    const ends =
        key === 'ArrowRight'
            ? flows.outgoing.map(flow => flow.target)
            : key === 'ArrowLeft'
              ? flows.incoming.map(flow => flow.source)
              : [];
    const found = ends.map(end => plane.shapes.get(end)).filter(shape => shape && isFlowNode(shape.element));
    found.sort((a, b) => a.y - b.y);
    // Back from where an event leads is what the event belongs to.
    return found[0]?.element.id ?? (key === 'ArrowLeft' ? from.element.attachedTo : undefined);
}

/**
 * The model as a list of lists: what the diagram shows, for those who read rather than look. Elements stand in the
 * order of the flows.
 * @returns {{element: object, children: object[]}[]}
 */
export function outlineOf(model) {
    const flows = flowsOf(model);
    const inside = scope => {
        const elements = scope.children.map(id => model.elements.get(id)).filter(isFlowNode);
        const open = new Set(elements);
        const ordered = [];
        const visit = first => {
            const ahead = [first];
            while (ahead.length > 0) {
                const element = ahead.pop();
                if (!open.delete(element)) continue;
                ordered.push(element);
                const next = flows.of(element.id).outgoing.map(flow => model.elements.get(flow.target));
                ahead.push(...next.filter(target => open.has(target)).reverse());
                ahead.push(...elements.filter(event => event.attachedTo === element.id && open.has(event)));
            }
        };
        elements.filter(element => element.type === 'startEvent').forEach(visit);
        elements.filter(element => !element.attachedTo && flows.of(element.id).incoming.length === 0).forEach(visit);
        elements.forEach(visit);
        return ordered.map(element => ({ element, children: element.children.length > 0 ? inside(element) : [] }));
    };
    return [...model.elements.values()]
        .filter(
            element => element.type === 'process' && element.children.some(id => isFlowNode(model.elements.get(id))),
        )
        .map(process => ({ element: process, children: inside(process) }));
}
