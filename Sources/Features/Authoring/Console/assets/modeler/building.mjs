// Operations that add and connect elements. Each returns the id of what it has made.

import { middleOf } from '../diagram/edges.mjs';
import { isContainer, isFlowNode, isSubProcess } from '../diagram/model.mjs';
import { extentOf } from '../diagram/scene.mjs';
import { assignLanes, laneAxis, makeRoom, reroute, scopeAt, stretchFor } from './arranging.mjs';
import { childOf, childrenOf, referred, Refusal } from './document.mjs';
import {
    around,
    bandWidth,
    centreOf,
    contains,
    elementAt,
    endOf,
    isBand,
    onBorder,
    overlaps,
    sizeNames,
    snapped,
} from './geometry.mjs';
import { setDefinition, setType } from './kinds.mjs';

const gap = 50;
const laneSize = 130;
/** What stands beside the flow. */
const asides = ['textAnnotation', 'dataObjectReference'];

export function sizeOf(type) {
    if (type.endsWith('Event')) return { width: 36, height: 36 };
    if (type.endsWith('Gateway')) return { width: 50, height: 50 };
    if (type === 'dataObjectReference') return { width: 36, height: 50 };
    if (isSubProcess({ type })) return { width: 320, height: 180, isExpanded: true };
    return type === 'textAnnotation' ? { width: 120, height: 50 } : { width: 100, height: 80 };
}

function createNode(document, type, scope, centre, host) {
    if (!document.tags.has(scope)) throw new Refusal('refusal.outside');
    const element = document.createElement(
        document.tags.get(scope),
        type,
        { attachedToRef: host },
        { attachedTo: host },
    );
    document.setBounds(element, { ...sizeOf(type), ...around(centre, sizeOf(type)) });
    if (type === 'userTask') setType(document, element.id, type);
    if (type === 'boundaryEvent' || type === 'intermediateCatchEvent') setDefinition(document, element.id, 'timer');
    if (type === 'dataObjectReference') {
        const object = document.create(document.tags.get(scope), 'bpmn:dataObject', {
            id: document.newID('DataObject'),
        });
        document.tags.get(element.id).set('dataObjectRef', object.get('id'));
    }
    if (type === 'transaction') {
        document
            .ensure(document.tags.get(element.id), 'bpmn:extensionElements', 'thalweg:region')
            .set('isolation', 'none');
    }
    if (isSubProcess(element)) createNode(document, 'startEvent', element.id, { x: centre.x - 110, y: centre.y });
    assignLanes(document, [element.id]);
    return element.id;
}

function attach(document, hostID, point) {
    const host = document.plane.shapes.get(hostID);
    if (host?.element.family !== 'activity') throw new Refusal('refusal.host');
    const count = document.shapes.filter(({ element }) => element.attachedTo === hostID).length;
    const usual = { x: endOf(host, 'x') - 20 - 40 * count, y: endOf(host, 'y') };
    return createNode(document, 'boundaryEvent', host.element.parent, onBorder(host, point ?? usual), hostID);
}

/** Keeps `incoming` and `outgoing` in step with a sequence flow. It takes the place of one that the file has lost. */
function noteEnd(document, nodeID, name, flowID) {
    const node = document.tags.get(nodeID);
    const listed = childrenOf(node, `bpmn:${name}`);
    // A new flow may get the id that the lost one had.
    const lost =
        listed.find(tag => referred(tag.text) === flowID) ?? listed.find(tag => !document.tags.has(referred(tag.text)));
    (lost ?? document.create(node, `bpmn:${name}`)).text = flowID;
}

const mayLeave = element => isFlowNode(element) && element.type !== 'endEvent' && !element.isTriggeredByEvent;
const mayEnter = element =>
    isFlowNode(element) && !['startEvent', 'boundaryEvent'].includes(element.type) && !element.isTriggeredByEvent;

const isCatching = element => element.family === 'event' && !element.isThrowing;

function processOf(document, element) {
    const parent = document.element(element.parent);
    return parent ? processOf(document, parent) : (referred(element.processID) ?? element.id);
}

/** The kind of line that may go from one element to another, if any. */
export function connectionBetween(document, source, target) {
    if (!source || !target || source === target) return undefined;
    const ends = [source, target];
    if (ends.some(end => end.family === 'connection' || end.family === 'lane')) return undefined;
    if (ends.some(end => end.type === 'textAnnotation')) return 'association';
    if (target.family === 'data')
        return source.family === 'activity' || isCatching(source) ? 'dataOutputAssociation' : undefined;
    if (source.family === 'data') return target.family === 'activity' ? 'dataInputAssociation' : undefined;
    if (source.attachedTo && source.definitions?.includes('compensate')) {
        return target.family === 'activity' && source.parent === target.parent ? 'association' : undefined;
    }
    if (processOf(document, source) !== processOf(document, target)) {
        const talks = (end, isSender) =>
            ['pool', 'activity'].includes(end.family) || (end.family === 'event' && end.isThrowing === isSender);
        return talks(source, true) && talks(target, false) ? 'messageFlow' : undefined;
    }
    return source.parent === target.parent && mayLeave(source) && mayEnter(target) ? 'sequenceFlow' : undefined;
}

/** The association belongs to the activity or event. Data flows into a property of an activity. */
function associateData(document, type, source, target) {
    const isInput = type === 'dataInputAssociation';
    const owner = document.tags.get(isInput ? target : source);
    const { id } = document.createElement(owner, type, {}, { source, target });
    const end = (name, text) => (document.create(document.tags.get(id), `bpmn:${name}`).text = text);
    if (isInput) {
        const name = '__targetRef_placeholder';
        const known = childrenOf(owner, 'bpmn:property').find(property => property.get('name') === name);
        end('sourceRef', source);
        end(
            'targetRef',
            (known ?? document.create(owner, 'bpmn:property', { id: document.newID('Property'), name })).get('id'),
        );
    } else {
        end('targetRef', target);
    }
    reroute(document, id);
    return id;
}

export function connect(document, sourceRef, targetRef) {
    const [source, target] = [sourceRef, targetRef].map(id => document.element(id));
    const type = connectionBetween(document, source, target);
    if (type?.startsWith('data')) return associateData(document, type, sourceRef, targetRef);
    const home = type !== 'messageFlow' && document.tags.get(source.parent ?? target?.parent);
    const parent = home || childOf(document.root, 'bpmn:collaboration');
    if (!type || !parent) throw new Refusal('refusal.connection');
    const { id } = document.createElement(
        parent,
        type,
        { sourceRef, targetRef },
        { source: sourceRef, target: targetRef },
    );
    if (type === 'sequenceFlow') {
        noteEnd(document, sourceRef, 'outgoing', id);
        noteEnd(document, targetRef, 'incoming', id);
    } else if (type === 'association' && source.attachedTo && target.family === 'activity') {
        document.tags.get(id).set('associationDirection', 'One');
        document.tags.get(targetRef).set('isForCompensation', true);
    }
    reroute(document, id);
    return id;
}

/** Whether one end of a flow can move to an element. `end` is `source` or `target`. */
export function canReconnect(document, flow, end, id) {
    const ends = { source: referred(flow.source), target: referred(flow.target), [end]: id };
    const [source, target] = [ends.source, ends.target].map(one => document.element(one));
    return !flow.type.startsWith('data') && connectionBetween(document, source, target) === flow.type;
}

/** Moves one end of a flow to another element. It keeps its id, name and condition. */
export function reconnect(document, flowID, end, id) {
    const flow = document.element(flowID);
    const old = document.tags.get(referred(flow[end]));
    if (!canReconnect(document, flow, end, id)) throw new Refusal('refusal.connection');
    if (old === document.tags.get(id)) return;
    document.tags.get(flowID).set(`${end}Ref`, id);
    flow[end] = id;
    if (flow.type === 'sequenceFlow') {
        const list = end === 'source' ? 'outgoing' : 'incoming';
        childrenOf(old, `bpmn:${list}`).find(tag => referred(tag.text) === flowID)?.remove();
        noteEnd(document, id, list, flowID);
        if (old.get('default') === flowID) old.set('default', undefined);
        // These take all their flows, so a condition would be hidden and have no effect.
        if (/^(parallel|eventBased)Gateway$|Event$/.test(document.element(flow.source).type)) {
            childOf(document.tags.get(flowID), 'bpmn:conditionExpression')?.remove();
        }
    }
    reroute(document, flowID);
}

/** Puts a new element into a sequence flow, which keeps its condition. */
function split(document, flow, type, point) {
    const scope = flow.parent;
    const target = flow.target;
    const needed = sizeOf(type).width + 2 * gap;
    const [before, after] = [flow.source, target].map(id => document.plane.shapes.get(id));
    let centre = point ?? snapped(middleOf(document.plane.edges.get(flow.id).points), [after, before]);
    const room = after.x - endOf(before, 'x');
    if (room > 0 && room < needed) {
        makeRoom(document, 'x', after.x - 1, Math.ceil((needed - room) / 10) * 10);
        centre = { x: endOf(before, 'x') + needed / 2, y: centreOf(after).y };
    }
    const id = createNode(document, type, scope, centre);
    childrenOf(document.tags.get(target), 'bpmn:incoming')
        .find(tag => referred(tag.text) === flow.id)
        ?.remove();
    document.tags.get(flow.id).set('targetRef', id);
    flow.target = id;
    noteEnd(document, id, 'incoming', flow.id);
    reroute(document, flow.id);
    connect(document, id, target);
    return id;
}

const canSplit = (document, element, type) =>
    element?.type === 'sequenceFlow' &&
    [element.source, element.target].every(id => document.plane.shapes.has(id)) &&
    !['startEvent', 'endEvent', ...asides].includes(type);

/** Adds an element where it was dropped. */
export function addAt(document, type, point) {
    const below = elementAt(document.plane, point);
    if (type === 'participant') return addPool(document);
    if (type === 'lane') return addLane(document, below?.id);
    if (type === 'boundaryEvent') {
        const near = document.shapes.filter(
            shape => shape.element.family === 'activity' && contains(shape, point, 18),
        );
        return attach(document, (near.find(shape => !isContainer(shape)) ?? near.at(-1))?.element.id, point);
    }
    const centre = snapped(point, document.shapes);
    if (canSplit(document, below, type)) return split(document, below, type, centre);
    return createNode(document, type, scopeAt(document, centre), centre);
}

/** Adds an element at the first free place from `centre` downwards. */
function addBelow(document, type, scope, start) {
    const centre = { ...start };
    const ancestors = new Set();
    for (let id = scope; id; id = document.element(id)?.parent) ancestors.add(id);
    const isInWay = shape =>
        shape.element.parent === scope &&
        !isBand(shape) &&
        shape.element.type !== 'group' &&
        !ancestors.has(shape.element.id);
    const obstacles = document.shapes.filter(isInWay);
    while (obstacles.some(shape => overlaps(shape, around(centre, sizeOf(type)), 20))) centre.y += 110;
    stretchFor(document, scope, around(centre, sizeOf(type)));
    return createNode(document, type, scope, centre);
}

/** Adds an element without a pointer: after the selected one, on it, inside it, or into the selected flow. */
export function addTo(document, type, selectedID) {
    const selected = document.element(selectedID);
    const shape = document.plane.shapes.get(selectedID);
    if (type === 'participant') return addPool(document);
    if (type === 'lane') return addLane(document, selectedID);
    if (type === 'boundaryEvent') return attach(document, selectedID);
    if (canSplit(document, selected, type)) return split(document, selected, type);
    const { width } = sizeOf(type);
    if (shape && isFlowNode(selected) && (asides.includes(type) || (mayLeave(selected) && type !== 'startEvent'))) {
        const y =
            centreOf(shape).y +
            (selected.attachedTo ? 80 : ({ textAnnotation: -90, dataObjectReference: 110 }[type] ?? 0));
        const id = addBelow(document, type, selected.parent, { x: endOf(shape, 'x') + gap + width / 2, y });
        if (connectionBetween(document, selected, document.element(id))) connect(document, selectedID, id);
        return id;
    }
    const frame = shape && (isBand(shape) || isContainer(shape)) ? shape : document.shapes.find(isBand);
    const { x, y } = frame ?? extentOf(document.plane);
    const start = snapped({ x: x + (frame ? 3 * bandWidth : 0) + width / 2, y: y + (frame ? laneSize / 2 : 18) });
    return addBelow(document, type, scopeAt(document, start), start);
}

/** The first pool takes in the process that is there. Further ones get a process of their own. */
export function addPool(document) {
    const own = document.element(referred(document.planeTag.get('bpmnElement')));
    if (isSubProcess(own)) throw new Refusal('refusal.pool');
    const collaboration =
        childOf(document.root, 'bpmn:collaboration') ??
        document.create(document.root, 'bpmn:collaboration', { id: document.newID('Collaboration') });
    const { x, y, width, height } = extentOf(document.plane);
    const process = own ?? document.createElement(document.root, 'process', { isExecutable: false });
    const facts = { processID: process.id, parent: undefined };
    const pool = document.createElement(
        collaboration,
        'participant',
        { processRef: process.id, name: own?.name },
        facts,
    );
    const hasLanes = document.shapes.some(isBand);
    const bounds = !own
        ? { x, y: y + height + gap, width: Math.max(width, 600), height: laneSize + gap }
        : hasLanes
          ? { x: x - bandWidth, y, width: width + bandWidth, height }
          : {
                x: x - 100,
                y: y - gap,
                width: Math.max(width + 150, 600),
                height: Math.max(height + 2 * gap, laneSize),
            };
    document.setBounds(pool, bounds);
    document.planeTag.set('bpmnElement', collaboration.get('id'));
    document.plane.element = collaboration.get('id');
    return pool.id;
}

/** Adds a lane at the end of the pool of an element. A pool without lanes is divided in two. */
export function addLane(document, nearID) {
    const near = document.element(nearID);
    const pools = () => document.shapes.filter(shape => document.tags.has(referred(shape.element.processID)));
    if (pools().length === 0) addPool(document);
    const isNear = shape => near && referred(shape.element.processID) === processOf(document, near);
    const pool = pools().find(isNear) ?? pools()[0];
    const process = referred(pool.element.processID);
    const axis = laneAxis(pool);
    const other = axis === 'y' ? 'x' : 'y';
    const set = document.ensure(document.tags.get(process), 'bpmn:laneSet');
    if (!set.get('id')) set.set('id', document.newID('LaneSet'));
    const createLane = (start, size) => {
        const lane = document.createElement(set, 'lane', {}, { parent: process });
        const length = { [other]: pool[other] + bandWidth, [sizeNames[other]]: pool[sizeNames[other]] - bandWidth };
        document.setBounds(lane, {
            ...length,
            [axis]: start,
            [sizeNames[axis]]: size,
            isHorizontal: pool.isHorizontal,
        });
        return lane.id;
    };
    if (childrenOf(set, 'bpmn:lane').length === 0) {
        createLane(pool[axis], pool[sizeNames[axis]]);
        assignLanes(document, document.element(process).children);
    }
    makeRoom(document, axis, endOf(pool, axis) + 1, laneSize);
    document.setBounds(pool.element, { [sizeNames[axis]]: pool[sizeNames[axis]] + laneSize });
    return createLane(endOf(pool, axis), laneSize);
}
