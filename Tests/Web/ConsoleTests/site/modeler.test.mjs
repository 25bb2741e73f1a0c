// The modeler's operations, without a browser. They also edit the BPMN MIWG models, if those are there.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { load } from './site.mjs';

const { align, bend, move, moveLabel, resize, isResizable } = await load('modeler/arranging.mjs');
const { addAt, addTo, connect, reconnect } = await load('modeler/building.mjs');
const { paste } = await load('modeler/clipboard.mjs');
const { remove } = await load('modeler/removing.mjs');
const { newModel, referred, Refusal } = await load('modeler/document.mjs');
const { centreOf, contains, overlaps } = await load('modeler/geometry.mjs');
const { argumentAt, argumentRows, setArgument } = await load('modeler/arguments.mjs');
const { propertiesOf, setProperty } = await load('modeler/properties.mjs');
const { ModelSession } = await load('modeler/session.mjs');
const { parseTree } = await load('modeler/tree.mjs');
const { decodedFile } = await load('editor/files.mjs');
const { isFlowNode } = await load('diagram/model.mjs');

const modelsIn = path => {
    const folder = fileURLToPath(new URL(`../../../../${path}`, import.meta.url));
    const names = existsSync(folder) ? readdirSync(folder, { recursive: true }) : [];
    return names
        .filter(name => name.endsWith('.bpmn'))
        .map(name => [name, decodedFile(readFileSync(join(folder, name)))]);
};
const isLong = 'THALWEG_LONG' in process.env;
const examples = modelsIn('docs/examples');
const interchange = modelsIn('../shared/testdata/bpmn-miwg');
const files = [...examples, ...interchange];
if (interchange.length === 0) {
    test('the BPMN MIWG models', { skip: 'optional: needs ../shared/testdata/bpmn-miwg' });
}

function drawing(source = newModel('p')) {
    const session = new ModelSession(source);
    const run = (operation, ...values) => {
        session.edit(document => operation(document, ...values));
        return session.selection[0];
    };
    const shape = id => session.document.plane.shapes.get(id);
    return {
        session,
        run,
        shape,
        element: id => session.document.element(id),
        tag: id => session.document.tags.get(id),
    };
}

/** Duplicate ids, references to nothing, and steps that are not drawn. */
function faultsOf({ root, tags, model }) {
    const all = root.descendants();
    const ids = all.map(tag => tag.get('id')).filter(Boolean);
    const known = new Set(ids);
    const references = all.flatMap(tag => [
        ...['sourceRef', 'targetRef', 'attachedToRef', 'default', 'bpmnElement', 'processRef'].map(name =>
            tag.get(name),
        ),
        ...['messageRef', 'errorRef', 'dataObjectRef', 'itemSubjectRef'].map(name => tag.get(name)),
        ['incoming', 'outgoing', 'flowNodeRef'].includes(tag.name) && tag.text,
    ]);
    const flows = [...tags.values()].filter(tag => tag.name === 'sequenceFlow');
    const crosses = flow => ['sourceRef', 'targetRef'].some(end => tags.get(flow.get(end))?.parent !== flow.parent);
    return [
        ...(known.size < ids.length ? ['duplicate ids'] : []),
        ...references.filter(id => id && !known.has(referred(id))).map(id => `no ${id}`),
        ...flows.filter(crosses).map(flow => `${flow.get('id')} leaves its scope`),
        ...(/="(NaN|undefined|-?Infinity)"/.test(String(root)) ? ['no number'] : []),
        ...(model.planes.length === 0 ? ['no plane'] : []),
    ];
}

test('a file is written back character by character', () => {
    const odd = `<?xml version='1.0'?>\r\n<!-- a --><a  b = 'c>"' ><![CDATA[<d>]]><e></e ><f\n/>&amp;<?g h?></a>\n`;
    for (const [name, source] of [...files, ['odd', odd]]) assert.equal(String(parseTree(source)), source, name);
});

test('renaming an element changes its name and nothing else', () => {
    for (const [name, source] of files) {
        const { session, run, tag } = drawing(source);
        const { id } = session.document.shapes.find(({ element }) => isFlowNode(element)).element;
        const before = tag(id).attributeSource;
        run(setProperty, id, 'name', '<"&\n$&');
        assert.equal(tag(id).get('name'), '<"&\n$&');
        assert.equal(
            session.source.replace(tag(id).attributeSource, () => before),
            source,
            name,
        );
    }
});

test('what the modeler does not know survives moving, retyping and a new id', () => {
    const foreign = '<x:note x:ref="StartEvent_1"><![CDATA[a < b]]><!-- why --></x:note>';
    const task = `<bpmn:task id="t" xmlns:x="urn:x" x:colour='red'>
        <bpmn:extensionElements>${foreign}</bpmn:extensionElements></bpmn:task>`;
    const { session, run, tag } = drawing(newModel('p').replace('</bpmn:process>', `${task}$&`));
    run(move, ['t'], { x: 200, y: 0 });
    for (const type of ['userTask', 'serviceTask']) run(setProperty, 't', 'type', type);
    run(setProperty, 't', 'id', 'work');
    assert.ok(session.source.includes(foreign));
    assert.equal(tag('work').attributeSource, ` id="work" xmlns:x="urn:x" x:colour='red'`);
    assert.doesNotMatch(session.source, /zeebe:userTask/);
    assert.deepEqual(faultsOf(session.document), []);
});

test('elements are appended, and put into a flow that keeps its condition', () => {
    const { session, run, shape, element, tag } = drawing();
    const gateway = run(addTo, 'exclusiveGateway', 'StartEvent_1');
    const ends = [1, 2].map(() => run(addTo, 'endEvent', gateway));
    const flow = session.document.edges.find(edge => edge.element.target === ends[0]).element.id;
    run(setProperty, flow, 'condition', '=a < 1');
    const task = run(addTo, 'serviceTask', flow);
    assert.deepEqual([element(flow).source, element(flow).target, element(flow).hasCondition], [gateway, task, true]);
    assert.ok(!overlaps(shape(task), shape(ends[0]), 20) && !overlaps(shape(ends[0]), shape(ends[1]), 20));
    run(setProperty, task, 'loop', 'parallel');
    run(setProperty, task, 'job-type', 'work');
    run(setProperty, task, 'documentation', 'Why');
    assert.deepEqual(
        tag(task).children.map(child => child.name),
        ['documentation', 'extensionElements', 'incoming', 'outgoing', 'multiInstanceLoopCharacteristics'],
    );
    assert.throws(() => run(connect, ends[0], task), /refusal.connection/);
    assert.throws(() => run(setProperty, task, 'id', gateway), /refusal.taken/);
});

test('lanes list what is drawn in them, and pools talk by messages', () => {
    const { session, run, shape, element, tag } = drawing();
    const task = run(addTo, 'userTask', 'StartEvent_1');
    const event = run(addTo, 'boundaryEvent', task);
    const lane = run(addTo, 'lane');
    const members = id => tag(id).children.map(child => child.text);
    assert.deepEqual([members('Lane_1'), members(lane)], [['StartEvent_1', task, event], []]);
    run(move, [task], { x: 0, y: centreOf(shape(lane)).y - centreOf(shape(task)).y });
    assert.deepEqual([members('Lane_1'), members(lane)], [['StartEvent_1'], [task, event]]);
    const pool = run(addTo, 'participant');
    assert.equal(element(run(connect, task, pool)).type, 'messageFlow');
    const before = session.source;
    assert.throws(() => run(move, [task], { x: 0, y: centreOf(shape(pool)).y - centreOf(shape(task)).y }), /scopes/);
    assert.equal(session.source, before);
    run(remove, [lane]);
    assert.deepEqual(members('Lane_1'), ['StartEvent_1', task, event]);
    run(remove, [task]);
    assert.deepEqual([session.document.edges, element(event), faultsOf(session.document)], [[], undefined, []]);
});

test('a sub-process grows with what is added to it', () => {
    const { run, shape, element } = drawing();
    const inner = run(addTo, 'subProcess', 'StartEvent_1');
    const end = run(addTo, 'endEvent', inner);
    let last = element(inner).children[0];
    for (let count = 0; count < 3; count += 1) last = run(addTo, 'scriptTask', last);
    assert.equal(element(last).parent, inner);
    assert.ok(contains(shape(inner), centreOf(shape(last)), -50) && !overlaps(shape(inner), shape(end)));
});

test('a message that two elements share is changed only for one', () => {
    const { session, run, tag } = drawing();
    const [one, other] = [1, 2].map(() => run(addTo, 'serviceTask'));
    for (const id of [one, other]) run(setProperty, id, 'type', 'receiveTask');
    run(setProperty, one, 'message', 'paid');
    run(setProperty, one, 'correlation', '=id');
    run(document => document.tags.get(other).set('messageRef', tag(one).get('messageRef')));
    run(setProperty, other, 'message', 'sent');
    const values = id => propertiesOf(session.document, id).filter(({ name }) => /message|correlation/.test(name));
    assert.deepEqual(
        [one, other].map(id => values(id).map(({ value }) => value)),
        [
            ['paid', '=id'],
            ['sent', '=id'],
        ],
    );
});

test('a copy has its own ids and flows, and takes its message into another model', () => {
    const { session, run, element, tag } = drawing();
    const task = run(addTo, 'userTask', 'StartEvent_1');
    const event = run(addTo, 'boundaryEvent', task);
    run(setProperty, event, 'trigger', 'message');
    run(setProperty, event, 'message', 'paid');
    const selection = [task, run(addTo, 'endEvent', task)];
    const copied = { ...session.state, selection };
    const other = drawing(newModel('q').replaceAll('bpmn:', 'b:').replace('xmlns:bpmn=', 'xmlns:b='));
    for (const target of [{ session, run, element, tag }, other]) {
        target.run(paste, copied);
        const [copy, boundary, end] = target.session.selection;
        assert.equal(target.element(boundary).attachedTo, copy);
        const flows = target.session.document.edges.filter(edge => edge.element.source === copy);
        assert.deepEqual(flows.map(flow => flow.element.target), [end]);
        assert.deepEqual(target.tag(copy).children.map(child => child.name), ['extensionElements', 'outgoing']);
        assert.equal(propertiesOf(target.session.document, boundary).find(one => one.name === 'message').value, 'paid');
        assert.equal(target.session.source.match(/:message /g).length, 1);
        assert.deepEqual(faultsOf(target.session.document), []);
    }
});

test('a flow is reconnected, a label is moved, and shapes are aligned', () => {
    const { session, run, shape, element, tag } = drawing();
    const gateway = run(addTo, 'exclusiveGateway', 'StartEvent_1');
    const [one, other] = [1, 2].map(() => run(addTo, 'userTask', gateway));
    const flow = session.document.edges.find(edge => edge.element.target === other).element.id;
    run(setProperty, flow, 'default', true);
    run(reconnect, flow, 'source', one);
    assert.deepEqual([element(flow).source, tag(gateway).get('default')], [one, undefined]);
    assert.deepEqual([gateway, one].map(id => String(tag(id)).includes(`>${flow}<`)), [false, true]);
    assert.throws(() => run(reconnect, flow, 'target', 'StartEvent_1'), /refusal.connection/);
    run(setProperty, gateway, 'name', 'Why?');
    run(moveLabel, gateway, { x: 0, y: -80 });
    assert.ok(shape(gateway).label.y < shape(gateway).y);
    run(move, [other], { x: 200, y: 0 });
    run(align, [gateway, other], 'middle');
    assert.equal(centreOf(shape(other)).y, centreOf(shape(gateway)).y);
});

test('the arguments of a job are mappings, and leave with it', () => {
    const jobs = [{ type: 'thalweg:file', arguments: [] }];
    const { session, run, tag } = drawing();
    const task = run(addTo, 'serviceTask', 'StartEvent_1');
    const shown = () => new Map(propertiesOf(session.document, task, jobs).map(one => [one.name, one.value]));
    run(setProperty, task, 'work', 'thalweg:file', jobs);
    const set = (path, value) => run(document => setArgument(document, document.tags.get(task), path, value));
    set(['action'], 'list');
    set(['limit'], 5);
    run(setProperty, task, 'result', 'found', jobs);
    assert.match(session.source, /target="with.action" source="list"[^]*target="with.limit" source="=5"/);
    assert.deepEqual(['inputs', 'outputs'].map(name => shown().get(name)), [[], []]);
    const values = { index: 0, values: ['with.to', '={table: "a, b", key: [id, "n"], "a b": f(1, 2)}'] };
    run(setProperty, task, 'inputs', values, jobs);
    assert.deepEqual(argumentAt(tag(task), ['to']), { table: 'a, b', key: ['=id', 'n'], 'a b': '=f(1, 2)' });
    // What is half typed stays in its field.
    for (const typed of ['=g("', '=5', 'x"']) {
        set(['to', 'key', 1], typed);
        assert.equal(argumentAt(tag(task), ['to', 'key', 1]), typed);
    }
    assert.equal(argumentRows(tag(task))[2].row.get('source'), '={table: "a, b", key: [id, "x\\""], "a b": f(1, 2)}');
    run(setProperty, task, 'inputs', { index: 0, values: ['with.from.file', 'a.csv'] }, jobs);
    set(['from', 'trim'], true);
    assert.match(session.source, /"with.from.file" source="a.csv"[^]*"with.from.trim" source="=true"/);
    run(setProperty, task, 'work', 'service', jobs);
    assert.doesNotMatch(String(tag(task)), /with\.|taskDefinition/);
    assert.ok(shown().has('selection-rule') && !shown().has('job-type'));
});

test('random edits keep a model whole, and undo brings back every character', () => {
    let state = Number(process.env.THALWEG_CRASH_SEED ?? 1);
    const below = count => (state = (state * 48_271) % 2_147_483_647) % count;
    const pick = list => list[below(list.length)];
    const types =
        'startEvent boundaryEvent endEvent userTask subProcess parallelGateway participant lane textAnnotation ' +
        'serviceTask transaction dataObjectReference';
    const offset = () => ({ x: below(400) - 200, y: below(400) - 200 });
    const setAny = (document, id) => {
        const { name, control, options } = pick(propertiesOf(document, id));
        const values = { flag: below(2) === 0, pairs: { index: 0, values: pick([['a', '=<'], undefined]) } };
        return setProperty(
            document,
            id,
            name,
            options ? pick(options) : (values[control] ?? pick(['', `a${state}`])),
        );
    };
    const somePart = source => {
        const { shapes } = new ModelSession(source).document;
        return { source, scope: '0', selection: shapes.filter(() => below(2)).map(shape => shape.element.id) };
    };
    const operations = [
        (document, { id }) => addTo(document, pick(types.split(' ')), id),
        document => addAt(document, pick(types.split(' ')), centreOf(pick(document.shapes))),
        (document, { id }) => connect(document, id, pick(document.shapes).element.id),
        (document, { id }) => move(document, [id], offset()),
        (document, { id }) => remove(document, [id]),
        (document, { id }) => align(document, [id, pick(document.shapes).element.id], pick(['left', 'middle'])),
        (document, { id }) => moveLabel(document, id, offset()),
        document => paste(document, somePart(String(document))),
        document => paste(document, somePart(pick(examples)[1])),
        document => {
            const flow = pick(document.edges)?.element.id;
            if (flow) reconnect(document, flow, pick(['source', 'target']), pick(document.shapes).element.id);
        },
        (document, { id }) => setAny(document, id),
        (document, { id }) => setAny(document, id),
        (document, { id }) => {
            if (document.plane.edges.has(id)) bend(document, id, 0, offset());
            else if (isResizable(document.plane.shapes.get(id))) resize(document, id, offset());
        },
    ];
    for (const [name, source] of isLong ? files : examples) {
        const session = new ModelSession(source);
        const known = faultsOf(session.document);
        // A model that is pasted into itself grows exponentially, until undo has no room for its first steps.
        const isEditable = () => session.document.shapes.length > 1 && session.source.length < source.length + 100_000;
        for (let step = 0; step < (isLong ? 60 : 12) && isEditable(); step += 1) {
            const { element } = pick([...session.document.shapes, ...session.document.edges]);
            const operation = pick(operations);
            try {
                session.edit(document => operation(document, element));
            } catch (error) {
                if (!(error instanceof Refusal)) throw error;
            }
            const faults = faultsOf(session.document).filter(fault => !known.includes(fault));
            assert.deepEqual(faults, [], `${name}, ${element.type} ${element.id}: ${operation}`);
        }
        const last = session.source;
        while (session.past.length > 0) session.undo();
        assert.equal(session.source, source, name);
        while (session.future.length > 0) session.redo();
        assert.equal(session.source, last, name);
    }
});

test('a flow that is drawn again takes the place of the lost one', () => {
    const whole = drawing();
    const task = whole.run(addTo, 'task', 'StartEvent_1');
    const merged = whole.session.source.replace(/<bpmn:sequenceFlow [^>]*>/, '');
    for (const source of [merged, merged.replaceAll('SequenceFlow_1', 'Flow_0x7k2')]) {
        const { session, run } = drawing(source);
        const listed = () => session.document.root.descendants().filter(tag => /^(incoming|outgoing)$/.test(tag.name));
        assert.equal(listed().length, 2);

        const flow = run(connect, 'StartEvent_1', task);

        assert.deepEqual(
            listed().map(tag => tag.text),
            [flow, flow],
        );
    }
});

test('an exclusion follows the id of its task, and can be cleared', () => {
    const [, source] = examples.find(([name]) => name.endsWith('expense-claim.bpmn'));
    const { run, tag } = drawing(source);
    const rule = () => tag('Approve').descendants().find(one => one.name === 'exclude');
    run(setProperty, 'Route', 'type', 'userTask');
    run(setProperty, 'Approve', 'exclude:Route', true);
    run(setProperty, 'Route', 'id', 'Check');
    assert.deepEqual([rule().get('requester'), rule().get('approvers')], ['true', 'Check']);
    run(setProperty, 'Check', 'type', 'task');
    for (const name of ['exclude:Check', 'exclude-requester']) run(setProperty, 'Approve', name, false);
    assert.equal(rule(), undefined);
});
