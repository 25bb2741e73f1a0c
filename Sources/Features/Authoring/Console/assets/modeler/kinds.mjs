// Operations that change what an element is: its type, its event definition and its id.

import { gateways, tasks } from '../diagram/model.mjs';
import { childOf, referred, Refusal } from './document.mjs';

const activities = [...tasks, 'callActivity'];
const intermediates = ['intermediateCatchEvent', 'intermediateThrowEvent'];

/** The types that an element can become. */
export const typesFor = ({ type }) =>
    [activities, gateways, intermediates, ['subProcess', 'transaction']].find(types => types.includes(type)) ?? [];

const caught = ['message', 'timer', 'signal', 'conditional'];
const definitions = {
    startEvent: ['none', ...caught, 'error', 'escalation'],
    intermediateCatchEvent: [...caught, 'link'],
    boundaryEvent: [...caught, 'error', 'escalation', 'compensate', 'cancel'],
    intermediateThrowEvent: ['none', 'message', 'signal', 'escalation', 'compensate', 'link'],
    endEvent: ['none', 'message', 'signal', 'error', 'escalation', 'compensate', 'terminate', 'cancel'],
};
export const definitionsFor = ({ type }) => definitions[type] ?? [];

export const definitionOf = tag => tag.children.find(child => child.name.endsWith('EventDefinition'));

/** Settings that only some types take. All other content stays when the type changes. */
const owners = {
    'zeebe:taskDefinition': ['serviceTask', 'sendTask', 'intermediateThrowEvent'],
    'zeebe:script': ['scriptTask'],
    'zeebe:calledDecision': ['businessRuleTask'],
    'zeebe:calledElement': ['callActivity'],
    'zeebe:userTask': ['userTask'],
    'zeebe:assignmentDefinition': ['userTask'],
    'zeebe:formDefinition': ['userTask'],
    'zeebe:taskSchedule': ['userTask'],
    'zeebe:taskListeners': ['userTask'],
    'zeebe:priorityDefinition': ['userTask'],
    'thalweg:assignment': ['userTask'],
    'thalweg:approval': ['userTask'],
    'thalweg:exclude': ['userTask'],
    'thalweg:serviceNode': ['serviceTask'],
    'thalweg:region': ['transaction'],
};
const ownAttributes = [
    'messageRef',
    'operationRef',
    'implementation',
    'instantiate',
    'scriptFormat',
    'calledElement',
];

/** Removes a tag that says nothing any more, and likewise its parents up to `top`. */
export function prune(tag, top) {
    if (!tag || tag === top || tag.attributes.size > 0 || tag.content.join('').trim() !== '') return;
    tag.remove();
    prune(tag.parent, top);
}

export function setType(document, id, type) {
    const tag = document.tags.get(id);
    tag.rename(type);
    const extensions = childOf(tag, 'bpmn:extensionElements');
    for (const [name, types] of Object.entries(owners))
        if (!types.includes(type)) childOf(extensions, name)?.remove();
    prune(extensions, tag);
    for (const name of [...ownAttributes, 'eventGatewayType']) tag.set(name, undefined);
    childOf(tag, 'bpmn:script')?.remove();
    if (['parallelGateway', 'eventBasedGateway'].includes(type)) tag.set('default', undefined);
    if (type === 'userTask') document.ensure(tag, 'bpmn:extensionElements', 'zeebe:userTask');
    const allowed = definitionsFor({ type });
    const kind = definitionOf(tag)?.name.replace('EventDefinition', '') ?? 'none';
    if (allowed.length > 0 && !allowed.includes(kind)) setDefinition(document, id, allowed[0]);
}

export function setDefinition(document, id, kind) {
    const tag = document.tags.get(id);
    for (const child of tag.children) if (/EventDefinition$|^eventDefinitionRef$/.test(child.name)) child.remove();
    // Only a plain start event has a form.
    if (kind !== 'none') childOf(tag, 'bpmn:extensionElements', 'zeebe:formDefinition')?.remove();
    prune(childOf(tag, 'bpmn:extensionElements'), tag);
    if (kind !== 'none') document.create(tag, `bpmn:${kind}EventDefinition`, { id: document.newID('Definition') });
}

const referenceAttribute = /^(default|bpmnElement|calledElement|\w+Ref)$/;
const referenceTag = /^(incoming|outgoing|\w+Refs?)$/;

/** Changes an id, and BPMN's references to it. */
export function setID(document, id, next) {
    if (next === id) return id;
    if (!/^[\p{L}_][\p{L}\p{N}_.-]*$/u.test(next)) throw new Refusal('refusal.id');
    if (document.ids.has(next)) throw new Refusal('refusal.taken');
    document.tags.get(id).set('id', next);
    renameReferences(document.root.descendants(), new Map([[id, next]]));
    return next;
}

/** @param {Map<string, string>} names the new id for each old one */
export function renameReferences(tags, names) {
    const renamed = text => text.trim().slice(0, -referred(text).length) + names.get(referred(text));
    for (const tag of tags) {
        for (const [name, value] of tag.attributes) {
            if (referenceAttribute.test(name) && names.has(referred(value))) tag.set(name, renamed(value));
        }
        const approvers = tag.name === 'exclude' && tag.get('approvers');
        if (approvers) tag.set('approvers', approvers.replace(/[^\s,]+/g, id => names.get(id) ?? id));
        if (referenceTag.test(tag.name) && names.has(referred(tag.text))) tag.text = renamed(tag.text);
    }
}
