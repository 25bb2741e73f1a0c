// A DMN file while it is changed. Like a model, it keeps every character that an operation does not touch.

import { parseXML, XMLError } from '../diagram/xml.mjs';
import { History, Refusal } from '../editor/history.mjs';
import { parseTree, Tag } from '../modeler/tree.mjs';

/** The order in which DMN's schema wants children. Other names come last. */
const order = [
    'description',
    'extensionElements',
    'question',
    'allowedAnswers',
    'variable',
    'informationRequirement',
    'knowledgeRequirement',
    'authorityRequirement',
    'input',
    'output',
    'annotation',
    'rule',
    'inputEntry',
    'outputEntry',
    'annotationEntry',
    'inputExpression',
    'inputValues',
    'outputValues',
    'defaultOutputEntry',
];
const rankOf = name =>
    name === 'DMNDI' ? order.length + 1 : order.includes(name) ? order.indexOf(name) : order.length;

export const childrenNamed = (tag, name) => tag?.children.filter(child => child.name === name) ?? [];
export const childNamed = (tag, ...names) => names.reduce((parent, name) => childrenNamed(parent, name)[0], tag);

export const hitPolicies = ['UNIQUE', 'FIRST', 'PRIORITY', 'ANY', 'COLLECT', 'RULE ORDER', 'OUTPUT ORDER'];
export const typeNames = [
    'string',
    'number',
    'boolean',
    'date',
    'time',
    'dateTime',
    'dayTimeDuration',
    'yearMonthDuration',
    'Any',
];

export class DecisionDocument {
    constructor(source) {
        if (parseXML(source).name !== 'definitions') throw new XMLError("A DMN file begins with 'definitions'");
        this.tree = parseTree(source);
        [this.root] = this.tree.children;
        this.ids = new Set(this.root.descendants().map(tag => tag.get('id')));
        this.lastNumbers = new Map();
    }

    get decisions() {
        return childrenNamed(this.root, 'decision');
    }

    decision(id) {
        return this.decisions.find(tag => tag.get('id') === id);
    }

    newID(stem) {
        let number = this.lastNumbers.get(stem) ?? 1;
        while (this.ids.has(`${stem}_${number}`)) number += 1;
        this.lastNumbers.set(stem, number);
        this.ids.add(`${stem}_${number}`);
        return `${stem}_${number}`;
    }

    /** Adds a tag of the parent's namespace where the schema wants it, or before `next`. */
    create(parent, name, attributes = {}, next = undefined) {
        const tag = new Tag(parent.prefix ? `${parent.prefix}:${name}` : name);
        parent.insert(tag, next ?? parent.children.find(other => rankOf(other.name) > rankOf(name)));
        for (const [key, value] of Object.entries(attributes)) tag.set(key, value);
        return tag;
    }

    ensure(tag, ...names) {
        return names.reduce((parent, name) => childNamed(parent, name) ?? this.create(parent, name), tag);
    }
}

// MARK: Columns and rules. `side` is `input` or `output`.

function addEntry(document, rule, side) {
    const id = document.newID(side === 'input' ? 'UnaryTests' : 'LiteralExpression');
    document.create(document.create(rule, `${side}Entry`, { id }), 'text');
}

export function addColumn(document, table, side) {
    if (side === 'input') {
        const input = document.create(table, side, { id: document.newID('Input') });
        const id = document.newID('InputExpression');
        const expression = document.create(input, 'inputExpression', { id, typeRef: 'string' });
        document.create(expression, 'text').text = input.get('id').replace('Input_', 'input');
    } else {
        const id = document.newID('Output');
        document.create(table, side, { id, name: id.replace('Output_', 'output'), typeRef: 'string' });
    }
    for (const rule of childrenNamed(table, 'rule')) addEntry(document, rule, side);
}

export function removeColumn(table, side, index) {
    if (side === 'output' && childrenNamed(table, side).length === 1) throw new Refusal('refusal.last-output');
    childrenNamed(table, side)[index].remove();
    for (const rule of childrenNamed(table, 'rule')) childrenNamed(rule, `${side}Entry`)[index]?.remove();
}

/** Before the rule `next`, or at the end. */
export function addRule(document, table, next) {
    const rule = document.create(table, 'rule', { id: document.newID('DecisionRule') }, next);
    for (const side of ['input', 'output']) childrenNamed(table, side).forEach(() => addEntry(document, rule, side));
    childrenNamed(table, 'annotation').forEach(() => document.ensure(document.create(rule, 'annotationEntry'), 'text'));
    return rule;
}

/** Below the rule, with all that it has. */
export function duplicateRule(document, table, index) {
    const [rule, next] = childrenNamed(table, 'rule').slice(index);
    const [copy] = parseTree(String(rule)).children;
    for (const tag of copy.descendants().filter(one => one.get('id'))) {
        tag.set('id', document.newID(tag.get('id').replace(/_[^_]*$/, '') || 'Rule'));
    }
    table.insert(copy, next);
}

/** One step up (-1) or down (1). */
export function moveRule(table, index, by) {
    const [upper, lower] = childrenNamed(table, 'rule').slice(Math.max(0, Math.min(index, index + by)));
    if (index + by < 0 || !lower) return;
    lower.remove();
    table.insert(lower, upper);
}

/** A rule that lacks cells gets them. */
export function setCell(document, rule, side, column, text) {
    while (childrenNamed(rule, `${side}Entry`).length <= column) addEntry(document, rule, side);
    document.ensure(childrenNamed(rule, `${side}Entry`)[column], 'text').text = text;
}

/** Sets the text at the end of a path. Without a text, the first tag of the path is removed. */
export function setOptional(document, tag, path, text) {
    if (text === '') childNamed(tag, path[0])?.remove();
    else document.ensure(tag, ...path).text = text;
}

export function setHitPolicy(table, policy) {
    table.set('hitPolicy', policy === 'UNIQUE' ? undefined : policy);
    if (policy !== 'COLLECT') table.set('aggregation', undefined);
}

// MARK: Decisions

/** Modeler shows only the decisions that have a shape in the file's diagram. */
function addShape(document, id) {
    const diagram = childNamed(document.root, 'DMNDI', 'DMNDiagram');
    const all = diagram?.descendants().filter(tag => tag.name === 'Bounds') ?? [];
    if (all.length === 0) return;
    const x = Math.max(...all.map(bounds => Number(bounds.get('x')) || 0)) + 230;
    const shape = document.create(diagram, 'DMNShape', { id: document.newID('DMNShape'), dmnElementRef: id });
    const bounds = shape.insert(new Tag(all[0].qualifiedName));
    for (const [name, value] of Object.entries({ height: 80, width: 180, x, y: 100 })) bounds.set(name, value);
}

export function addDecision(document, id = document.newID('decision')) {
    const decision = document.create(document.root, 'decision', { id, name: id });
    const table = document.create(decision, 'decisionTable', { id: document.newID('DecisionTable') });
    for (const side of ['input', 'output']) addColumn(document, table, side);
    addRule(document, table);
    addShape(document, id);
    return id;
}

/** Changes the id of a decision, and the references to it. */
export function setDecisionID(document, id, next) {
    if (next === id) return id;
    if (!/^[\p{L}_][\p{L}\p{N}_.-]*$/u.test(next)) throw new Refusal('refusal.id');
    if (document.ids.has(next)) throw new Refusal('refusal.taken');
    document.decision(id).set('id', next);
    for (const tag of document.root.descendants()) {
        if (tag.get('href') === `#${id}`) tag.set('href', `#${next}`);
        if (tag.get('dmnElementRef') === id) tag.set('dmnElementRef', next);
    }
    return next;
}

export const requirementOn = (decision, id) =>
    childrenNamed(decision, 'informationRequirement').find(
        tag => childNamed(tag, 'requiredDecision')?.get('href') === `#${id}`,
    );

/** Removes tags with what the diagram draws for them. */
function removeDrawn(document, tags) {
    const ids = new Set(tags.flatMap(tag => tag.descendants()).map(tag => tag.get('id')));
    const drawn = document.root
        .descendants()
        .filter(tag => tag.get('dmnElementRef') && ids.has(tag.get('dmnElementRef')));
    for (const tag of [...tags, ...drawn]) tag.remove();
}

export function setRequirement(document, decision, id, isRequired) {
    if (!isRequired) return removeDrawn(document, [requirementOn(decision, id)]);
    const requirement = document.create(decision, 'informationRequirement', { id: document.newID('Requirement') });
    return void document.create(requirement, 'requiredDecision', { href: `#${id}` });
}

export function removeDecision(document, id) {
    const uses = document.decisions.flatMap(other => requirementOn(other, id) ?? []);
    removeDrawn(document, [document.decision(id), ...uses]);
}

/** Versions are counted for the id of the file's definitions, so each new file has its own. */
export function newDecisions(id) {
    const document = new DecisionDocument(`<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/"
    xmlns:dmndi="https://www.omg.org/spec/DMN/20191111/DMNDI/" xmlns:dc="http://www.omg.org/spec/DMN/20180521/DC/"
    xmlns:modeler="http://camunda.org/schema/modeler/1.0" namespace="http://camunda.org/schema/1.0/dmn"
    modeler:executionPlatform="Camunda Cloud" modeler:executionPlatformVersion="8.6.0" name="DRD">
  <dmndi:DMNDI>
    <dmndi:DMNDiagram>
      <dmndi:DMNShape>
        <dc:Bounds height="80" width="180" x="160" y="100"/>
      </dmndi:DMNShape>
    </dmndi:DMNDiagram>
  </dmndi:DMNDI>
</definitions>
`);
    document.root.set('id', `Definitions_${crypto.getRandomValues(new Uint32Array(1))[0].toString(36)}`);
    addDecision(document, id);
    const [shape, added] = childNamed(document.root, 'DMNDI', 'DMNDiagram').children;
    shape.set('dmnElementRef', id);
    added.remove();
    return String(document.tree);
}

/** A DMN file with its history. `chosen` is the id of the decision that is shown. */
export class DecisionSession extends History {
    /** @throws {XMLError} */
    constructor(source) {
        super();
        this.enter({ source });
    }

    enter({ source, chosen }) {
        Object.assign(this, { document: new DecisionDocument(source), source });
        this.select([chosen]);
    }

    get state() {
        return { source: this.source, chosen: this.chosen };
    }

    /** @param {string[]} ids the first is that of a decision, or of something in one */
    select([id]) {
        const { decisions } = this.document;
        const holds = decision => id && decision.descendants().some(tag => tag.get('id') === id);
        this.chosen = (this.document.decision(id) ?? decisions.find(holds) ?? decisions[0])?.get('id');
    }

    /** @param {(document: DecisionDocument, decision: Tag, table: Tag) => *} operation may return an id to show */
    applied(operation) {
        const document = new DecisionDocument(this.source);
        const decision = document.decision(this.chosen);
        const result = operation(document, decision, childNamed(decision, 'decisionTable'));
        return { source: String(document.tree), chosen: typeof result === 'string' ? result : this.chosen };
    }
}
