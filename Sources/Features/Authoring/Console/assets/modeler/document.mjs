// A BPMN file while it is changed: its XML, and the geometry of the plane that is shown.

import { innerPlane, planesOf } from '../diagram/layout.mjs';
import { families, isSubProcess, modelSpace, parseModel } from '../diagram/model.mjs';
import { parseTree, Tag } from './tree.mjs';

export { Refusal } from '../editor/history.mjs';

export const spaces = {
    bpmn: modelSpace,
    bpmndi: 'http://www.omg.org/spec/BPMN/20100524/DI',
    dc: 'http://www.omg.org/spec/DD/20100524/DC',
    di: 'http://www.omg.org/spec/DD/20100524/DI',
    xsi: 'http://www.w3.org/2001/XMLSchema-instance',
    zeebe: 'http://camunda.org/schema/zeebe/1.0',
    thalweg: 'urn:thalweg:bpmn:1',
};

/** The order in which BPMN's schema wants children. */
const order = [
    /^documentation$/,
    /^(extensionElements|extension)$/,
    /^(auditing|monitoring|categoryValueRef|import|Bounds|waypoint)$/,
    /^incoming$/,
    /^outgoing$/,
    /^(ioSpecification|property|sourceRef)$/,
    /^(dataInputAssociation|targetRef)$/,
    /^dataOutputAssociation$/,
    undefined,
    /EventDefinition$|LoopCharacteristics$/,
    /^(laneSet|childLaneSet|participant)$/,
    /(Event|[tT]ask|Gateway|[sS]ubProcess|Flow|Reference)$|^(callActivity|transaction|dataObject)$/,
    /^(textAnnotation|association|group)$/,
    /^(BPMNDiagram|BPMNLabel|completionCondition|resourceRole|performer|supports|relationship)$/,
];
function rankOf(name) {
    const found = order.findIndex(pattern => pattern?.test(name));
    return found < 0 ? order.indexOf(undefined) : found;
}

/** References may have a prefix. */
export const referred = text => text?.trim().split(':').pop();

const isNamed = (tag, name) => tag.name === name.split(':')[1] && tag.space === spaces[name.split(':')[0]];
/** @param {string} name with one of the prefixes of `spaces`, whichever the file uses */
export const childrenOf = (tag, name) => tag?.children.filter(child => isNamed(child, name)) ?? [];
export const childOf = (tag, ...names) => names.reduce((parent, name) => childrenOf(parent, name)[0], tag);

/** @param {string} [scope] a collapsed sub-process, or the number of one of the file's planes */
export function planeNamed(model, scope) {
    const isInner = isSubProcess(model.elements.get(scope));
    const planes = planesOf(model);
    return isInner ? innerPlane(model, scope) : (planes[scope] ?? planes[0]);
}

export class ModelDocument {
    constructor(source, scope) {
        this.model = parseModel(source);
        this.plane = planeNamed(this.model, scope);
        this.tree = parseTree(source);
        [this.root] = this.tree.children;
        const all = this.root.descendants();
        this.ids = new Set(all.map(tag => tag.get('id')));
        this.tags = new Map(
            all
                .filter(tag => tag.space === modelSpace)
                .map(tag => [tag.get('id'), tag])
                .reverse(),
        );
        this.tags.delete(undefined);
    }

    toString() {
        return String(this.tree);
    }

    element(id) {
        return this.model.elements.get(id);
    }
    get shapes() {
        return [...this.plane.shapes.values()];
    }
    get edges() {
        return [...this.plane.edges.values()];
    }
    get planeTags() {
        return this.root.children.flatMap(diagram => childrenOf(diagram, 'bpmndi:BPMNPlane'));
    }

    newID(stem) {
        let number = 1;
        while (this.ids.has(`${stem}_${number}`)) number += 1;
        this.ids.add(`${stem}_${number}`);
        return `${stem}_${number}`;
    }

    /** A name as it is written inside a tag. A namespace that the file lacks is declared. */
    qualified(tag, name) {
        const [usual, local] = name.split(':');
        let prefix = tag.prefixOf(spaces[usual]);
        if (prefix === undefined) {
            prefix = usual;
            while (tag.spaceOf(prefix) !== undefined) prefix += '_';
            this.root.set(`xmlns:${prefix}`, spaces[usual]);
        }
        return prefix ? `${prefix}:${local}` : local;
    }

    /** Puts a tag among the children of another, where the schema wants it. */
    place(parent, tag) {
        const isOrdered = !['extensionElements', 'BPMNPlane'].includes(parent.name);
        return parent.insert(tag, isOrdered && parent.children.find(other => rankOf(other.name) > rankOf(tag.name)));
    }

    create(parent, name, attributes = {}) {
        const tag = this.place(parent, new Tag(this.qualified(parent, name)));
        for (const [key, value] of Object.entries(attributes)) tag.set(key, value);
        if (attributes.id) this.tags.set(attributes.id, tag);
        return tag;
    }

    /** The descendant with this path of names, which is created if need be. */
    ensure(tag, ...names) {
        return names.reduce((parent, name) => childOf(parent, name) ?? this.create(parent, name), tag);
    }

    /** Adds an element to the XML and to the model. */
    createElement(parentTag, type, attributes = {}, facts = {}) {
        const id = this.newID(type[0].toUpperCase() + type.slice(1));
        this.create(parentTag, `bpmn:${type}`, { id, ...attributes });
        const element = { id, type, family: families.get(type), parent: parentTag.get('id'), children: [], ...facts };
        this.model.elements.set(id, element);
        return element;
    }

    // MARK: Diagram interchange

    /** The plane in the XML. One that was laid out for want of coordinates is written now. */
    get planeTag() {
        if (this.knownPlaneTag) return this.knownPlaneTag;
        const own = this.planeTags.filter(tag => tag.get('bpmnElement') === this.plane.element);
        const drawingsIn = tag => new Map(tag.children.map(child => [referred(child.get('bpmnElement')), child]));
        const hasAll = drawings => this.shapes.every(shape => drawings.has(shape.element.id));
        const complete = own.find(tag => hasAll(drawingsIn(tag)));
        this.knownPlaneTag = complete ?? this.emptyPlaneTag();
        this.drawings = drawingsIn(this.knownPlaneTag);
        if (!complete) {
            for (const shape of this.shapes) this.setBounds(shape.element, shape);
            for (const edge of this.edges) this.setPoints(edge.element, edge.points);
        }
        return this.knownPlaneTag;
    }

    emptyPlaneTag() {
        const subject = this.plane.element ?? childOf(this.root, 'bpmn:collaboration')?.get('id');
        const old = this.planeTags.find(tag => referred(tag.get('bpmnElement')) === subject);
        for (const child of old?.children ?? []) child.remove();
        if (old) return old;
        const diagram = this.create(this.root, 'bpmndi:BPMNDiagram', { id: this.newID('Diagram') });
        return this.create(diagram, 'bpmndi:BPMNPlane', { id: this.newID('Plane'), bpmnElement: subject });
    }

    drawingOf({ id }, name) {
        const { planeTag } = this;
        if (!this.drawings.has(id)) {
            this.drawings.set(id, this.create(planeTag, name, { id: this.newID(`${id}_di`), bpmnElement: id }));
        }
        return this.drawings.get(id);
    }

    /** The label keeps its place beside what has moved. */
    moveLabel(drawing, { x, y }) {
        const bounds = childOf(drawing, 'bpmndi:BPMNLabel', 'dc:Bounds');
        if (x) bounds?.set('x', Math.round(Number(bounds.get('x')) + x));
        if (y) bounds?.set('y', Math.round(Number(bounds.get('y')) + y));
    }

    /** Gives the label of a shape or a line a place of its own. */
    setLabel(element, bounds) {
        const name = element.family === 'connection' ? 'bpmndi:BPMNEdge' : 'bpmndi:BPMNShape';
        const tag = this.ensure(this.drawingOf(element, name), 'bpmndi:BPMNLabel', 'dc:Bounds');
        for (const key of ['x', 'y', 'width', 'height']) tag.set(key, Math.round(bounds[key]));
    }

    /** @param {{x?: number, y?: number, width?: number, height?: number, isExpanded?: boolean}} changes */
    setBounds(element, changes) {
        const drawing = this.drawingOf(element, 'bpmndi:BPMNShape');
        const before = this.plane.shapes.get(element.id);
        const shape = { isHorizontal: true, ...before, ...changes, element };
        if (!childOf(drawing, 'dc:Bounds')) {
            if (isSubProcess(element)) drawing.set('isExpanded', Boolean(shape.isExpanded));
            if (['pool', 'lane'].includes(element.family)) drawing.set('isHorizontal', shape.isHorizontal);
            if (element.type === 'exclusiveGateway') drawing.set('isMarkerVisible', true);
        }
        const bounds = this.ensure(drawing, 'dc:Bounds');
        for (const name of ['x', 'y', 'width', 'height']) {
            if (Number(bounds.get(name)) !== shape[name]) bounds.set(name, Math.round(shape[name] * 100) / 100);
        }
        if (before) this.moveLabel(drawing, { x: shape.x - before.x, y: shape.y - before.y });
        this.plane.shapes.set(element.id, shape);
    }

    /** @param {{x: number, y: number}} [labelShift] */
    setPoints(element, points, labelShift) {
        const drawing = this.drawingOf(element, 'bpmndi:BPMNEdge');
        const old = childrenOf(drawing, 'di:waypoint');
        for (const tag of old.slice(points.length)) tag.remove();
        for (const [index, point] of points.entries()) {
            const tag = old[index] ?? this.create(drawing, 'di:waypoint');
            for (const axis of ['x', 'y']) tag.set(axis, Math.round(point[axis]));
        }
        if (labelShift) this.moveLabel(drawing, labelShift);
        this.plane.edges.set(element.id, { element, points });
    }
}

/**
 * Applies one operation to a file. Undo needs nothing but the text from before.
 * @param {(document: ModelDocument) => string | string[] | undefined} operation returns what to select
 * @throws {Refusal}
 */
export function edited(source, scope, operation) {
    const document = new ModelDocument(source, scope);
    const selected = operation(document);
    return { source: String(document), selected };
}

export const newModel = id => `<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions ${Object.entries(spaces)
    .filter(([prefix]) => prefix !== 'thalweg')
    .map(([prefix, space]) => `xmlns:${prefix}="${space}"`)
    .join('\n    ')}
    xmlns:modeler="http://camunda.org/schema/modeler/1.0"
    id="Definitions_1" targetNamespace="urn:thalweg:models"
    modeler:executionPlatform="Camunda Cloud" modeler:executionPlatformVersion="8.6.0">
  <bpmn:process id="${id}" isExecutable="true">
    <bpmn:startEvent id="StartEvent_1"/>
  </bpmn:process>
  <bpmndi:BPMNDiagram id="Diagram_1">
    <bpmndi:BPMNPlane id="Plane_1" bpmnElement="${id}">
      <bpmndi:BPMNShape id="StartEvent_1_di" bpmnElement="StartEvent_1">
        <dc:Bounds x="182" y="182" width="36" height="36"/>
      </bpmndi:BPMNShape>
    </bpmndi:BPMNPlane>
  </bpmndi:BPMNDiagram>
</bpmn:definitions>
`;
