// BPMN's diagram interchange: where the shapes and edges of a model stand.

const coordinateLimit = 1_000_000;
const colorPattern = /^#(?:[0-9a-f]{3}|[0-9a-f]{6})$/i;

function number(text) {
    const value = Number(text);
    return text !== undefined && text !== '' && Math.abs(value) <= coordinateLimit ? value : undefined;
}

/** A rectangle with a size, or nothing. */
function boundsOf(node) {
    if (!node) return undefined;
    const [x, y, width, height] = ['x', 'y', 'width', 'height'].map(name => number(node.get(name)));
    if (x === undefined || y === undefined || !(width > 0) || !(height > 0)) return undefined;
    return { x, y, width, height };
}

function colorsOf(node) {
    const color = (of, ...names) => names.map(name => of?.get(name)).find(value => colorPattern.test(value ?? ''));
    return {
        fill: color(node, 'background-color', 'fill'),
        stroke: color(node, 'border-color', 'stroke'),
        ink: color(node.child('BPMNLabel'), 'color'),
    };
}

function labelOf(node) {
    return boundsOf(node.child('BPMNLabel')?.child('Bounds'));
}

function shapeOf(node, element) {
    const bounds = boundsOf(node.child('Bounds'));
    if (!bounds) return undefined;
    const isExpanded = node.get('isExpanded');
    return {
        ...bounds,
        element,
        label: labelOf(node),
        isExpanded: isExpanded === undefined ? undefined : isExpanded === 'true',
        isHorizontal: node.get('isHorizontal') !== 'false',
        ...colorsOf(node),
    };
}

function edgeOf(node, element) {
    const points = node.all('waypoint').map(point => ({ x: number(point.get('x')), y: number(point.get('y')) }));
    if (points.length < 2 || points.some(point => point.x === undefined || point.y === undefined)) return undefined;
    return { points, element, label: labelOf(node), ...colorsOf(node) };
}

/**
 * All planes that have something to draw.
 * @param {import('./xml.mjs').XMLElement} root
 * @param {import('./model.mjs').Model} model
 * @returns {{element: string, shapes: Map<string, object>, edges: Map<string, object>}[]}
 */
export function readPlanes(root, model) {
    const planes = [];
    for (const diagram of root.all('BPMNDiagram')) {
        const node = diagram.child('BPMNPlane');
        if (!node) continue;
        const plane = { element: node.get('bpmnElement'), shapes: new Map(), edges: new Map() };
        for (const child of node.children) {
            const id = child.get('bpmnElement')?.split(':').pop();
            const element = model.elements.get(id);
            if (!element) continue;
            if (child.name === 'BPMNShape') {
                const shape = shapeOf(child, element);
                if (shape) plane.shapes.set(id, shape);
            } else if (child.name === 'BPMNEdge') {
                const edge = edgeOf(child, element);
                if (edge) plane.edges.set(id, edge);
            }
        }
        // Where the model does not say it, a sub-process is open if what is in it is drawn here.
        for (const shape of plane.shapes.values()) {
            shape.isExpanded ??= shape.element.children.some(id => plane.shapes.has(id));
        }
        if (plane.shapes.size > 0) planes.push(plane);
    }
    return withoutGaps(planes, model);
}

/** A plane that lacks one of its steps would hide the instances that are there: it is laid out anew. */
function withoutGaps(planes, model) {
    const isStep = element => ['event', 'activity', 'gateway'].includes(element.family);
    const isMissing = element => isStep(element) && !planes.some(plane => plane.shapes.has(element.id));
    const scopes = new Set([...model.elements.values()].filter(isMissing).map(element => element.parent));
    const hasGap = plane =>
        [...plane.shapes.values()].some(({ element }) => isStep(element) && scopes.has(element.parent));
    return planes.filter(plane => !hasGap(plane));
}
