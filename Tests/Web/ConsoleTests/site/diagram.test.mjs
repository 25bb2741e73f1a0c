// How models are read and drawn. Run with: node --test Tests/Web/ConsoleTests/site/

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { notation, rows } from './notation.mjs';
import { load } from './site.mjs';

const { innerPlane, planeOf, planesOf } = await load('diagram/layout.mjs');
const { isFlowNode, parseModel } = await load('diagram/model.mjs');
const { drawnPlane, extentOf } = await load('diagram/scene.mjs');
const { outlineOf, stepFrom } = await load('diagram/walking.mjs');
const { parseXML, XMLError } = await load('diagram/xml.mjs');
const { wrapped } = await load('diagram/lettering.mjs');
const { markup } = await load('element.mjs');

const examples = new URL('../../../../docs/examples/', import.meta.url);
const example = name => readFileSync(new URL(name, examples), 'utf8');
const withoutDiagram = source => source.replace(/<bpmndi:BPMNDiagram[^]*<\/bpmndi:BPMNDiagram>/, '');
const drawn = model => drawnPlane(planesOf(model)[0], model);

const small = content => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
    <process id="p">${content}</process></definitions>`;

test('XML is read with its namespaces, entities and CDATA', () => {
    const root = parseXML(`\ufeff<?xml version="1.0"?><!DOCTYPE a [<!ENTITY x "y">]><!-- <b> -->
        <n:a xmlns:n="urn:one" n:id='5 &gt; 4'><b xmlns="urn:two">x &amp; y<![CDATA[<z>]]></b><c/></n:a>`);

    assert.deepEqual([root.space, root.name, root.get('id')], ['urn:one', 'a', '5 > 4']);
    assert.deepEqual([root.child('b').space, root.child('b').text], ['urn:two', 'x & y<z>']);
    assert.equal(root.child('c').space, '');
});

test('what is no XML is refused, and so is what has no end of levels', () => {
    const bad = [
        '',
        'text',
        '<a>',
        '<a></b>',
        '<a><b></a></b>',
        '</a>',
        '<a',
        `${'<a>'.repeat(300)}${'</a>'.repeat(300)}`,
    ];
    for (const source of bad) assert.throws(() => parseXML(source), XMLError, source.slice(0, 20));
    assert.throws(() => parseModel('<html></html>'), /Expected 'definitions'/);
});

test('every element and marker of the notation is drawn as something of its own', () => {
    const model = parseModel(notation());
    const pictures = new Map(drawn(model).map(node => [node.key, markup(node.children[0])]));

    assert.equal(pictures.size, rows.flat().length);
    for (const [id, picture] of pictures) {
        assert.match(picture, /<(path|circle|rect) /, id);
        assert.doesNotMatch(picture, /NaN|undefined/, id);
    }
    const inner = [...pictures].map(([id, picture]) => [
        id,
        picture.replace(/^.*?translate.*?>/, '').replace(/<text.*?<\/text>/, ''),
    ]);
    const seen = new Map();
    for (const [id, picture] of inner) {
        const place = `${id.split('_')[0]} ${picture}`;
        assert.equal(seen.get(place), undefined, `${id} looks like ${seen.get(place)}`);
        seen.set(place, id);
    }
});

/** The pictures of elements by id, what lies below first. Each has a shape of 100 by 80, or is a line. */
function picturesOf(content, shapes, edges = []) {
    const bounds = '<Bounds x="0" y="0" width="100" height="80"/>';
    const points = '<waypoint x="0" y="0"/><waypoint x="200" y="0"/>';
    const plane = [
        ...shapes.map(([id, more = '']) => `<BPMNShape bpmnElement="${id}" ${more}>${bounds}</BPMNShape>`),
        ...edges.map(id => `<BPMNEdge bpmnElement="${id}">${points}</BPMNEdge>`),
    ];
    const diagram = `<BPMNDiagram><BPMNPlane>${plane.join('')}</BPMNPlane></BPMNDiagram>`;
    const model = parseModel(small(content).replace('</definitions>', `${diagram}</definitions>`));
    return new Map(drawn(model).map(node => [node.key, markup(node)]));
}

test('what is closed has a plus, and what is open lies below what is in it', () => {
    const pictures = picturesOf(
        '<task id="t"/><callActivity id="shut"/><callActivity id="open"/><subProcess id="empty"/>' +
            '<subProcess id="full"><task id="inner"/></subProcess>',
        [['t'], ['shut'], ['open', 'isExpanded="true"'], ['empty'], ['inner'], ['full']],
    );

    const withPlus = [...pictures].filter(([, picture]) => picture.includes('M0-4V4M-4 0H4'));
    assert.deepEqual(Object.keys(Object.fromEntries(withPlus)), ['shut', 'empty']);
    assert.deepEqual([...pictures.keys()].slice(0, 2), ['open', 'full']);
});

test('a flow with a message has an envelope, its ends are not covered, and names keep their line breaks', () => {
    const pictures = picturesOf(
        '<task id="t" name="a&#10;b"/><messageFlow id="bare"/><messageFlow id="letter" messageRef="m"/>',
        [['t']],
        ['bare', 'letter'],
    );

    assert.deepEqual([...pictures.keys()], ['t', 'bare', 'letter']);
    assert.doesNotMatch(pictures.get('bare'), /translate\(100 0\)/);
    assert.match(pictures.get('letter'), /translate\(100 0\)"><path class="hollow"/);
    assert.match(pictures.get('t'), />a<\/tspan><tspan[^>]*>b</);
});

test('names are text, whatever is in them', () => {
    const model = parseModel(small('<task id="t" name="&lt;script&gt;alert(1)&lt;/script&gt;" />'));

    const picture = drawn(model).map(markup).join('');

    assert.doesNotMatch(picture, /<script/);
    assert.match(picture, /&lt;script&gt;/);
});

test('colours are taken from the model only if they are colours', () => {
    const source = notation().replace(
        'bpmnElement="task_8_0"',
        'bpmnElement="task_8_0" fill="#ABCDEF" stroke="red;background:url(x)"',
    );

    const task = drawn(parseModel(source)).find(node => node.key === 'task_8_0');

    assert.deepEqual(task.props.style, { '--given-fill': '#ABCDEF' });
});

test('all examples are drawn as they were, and also without their diagrams', () => {
    for (const name of readdirSync(examples).filter(file => file.endsWith('.bpmn'))) {
        for (const source of [example(name), withoutDiagram(example(name))]) {
            const model = parseModel(source);
            const [plane] = planesOf(model);
            const nodes = [...model.elements.values()].filter(isFlowNode);

            assert.equal(nodes.filter(node => !plane.shapes.has(node.id)).length, 0, name);
            assert.doesNotMatch(drawn(model).map(markup).join(''), /NaN|undefined/, name);
            assert.ok(extentOf(plane).width > 100, name);
        }
    }
});

test('a layout made here runs from left to right, and nothing lies on anything else', () => {
    const model = parseModel(withoutDiagram(example('order-process.bpmn')));

    const [plane] = planesOf(model);

    const shapes = [...plane.shapes.values()].filter(shape => !shape.element.attachedTo);
    for (const [index, one] of shapes.entries()) {
        for (const other of shapes.slice(index + 1)) {
            const isApart =
                one.x + one.width <= other.x ||
                other.x + other.width <= one.x ||
                one.y + one.height <= other.y ||
                other.y + other.height <= one.y;
            assert.ok(isApart, `${one.element.id} and ${other.element.id}`);
        }
    }
    for (const { element } of plane.edges.values()) {
        const [from, to] = [plane.shapes.get(element.source), plane.shapes.get(element.target)];
        assert.ok(from.x < to.x, element.id);
    }
});

test('a diagram whose coordinates are no numbers is laid out anew', () => {
    const source = example('one-task.bpmn')
        .replaceAll(/(<dc:Bounds x=")[^"]*/g, '$1here')
        .replaceAll(/height="\d+"/g, '');

    const [plane] = planesOf(parseModel(source));

    assert.equal(plane.shapes.size, 3);
    assert.ok([...plane.shapes.values()].every(shape => Number.isFinite(shape.x)));
});

test('a circle of flows and a flow to itself have a layout', () => {
    const flow = (from, to) => `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}" />`;
    const model = parseModel(
        small(`<task id="a" /><task id="b" /><task id="c" />
        ${flow('a', 'b')}${flow('b', 'c')}${flow('c', 'a')}${flow('b', 'b')}${flow('a', 'nowhere')}`),
    );

    const [plane] = planesOf(model);

    assert.equal(plane.shapes.size, 3);
    assert.equal(plane.edges.size, 4);
    assert.doesNotMatch(drawn(model).map(markup).join(''), /NaN|undefined/);
});

test('a collapsed sub-process can be opened though it has no plane of its own', () => {
    const model = parseModel(small('<subProcess id="s"><task id="inside" /></subProcess>'));

    assert.deepEqual([...innerPlane(model, 's').shapes.keys()], ['inside']);
});

test('arrow keys follow the flows, and go to what is above and below', () => {
    const model = parseModel(example('order-process.bpmn'));
    const [plane] = planesOf(model);
    const walk = (id, ...keys) => keys.reduce((at, key) => stepFrom(model, plane, at, key), id);

    const start = walk(undefined, 'Home');

    assert.equal(model.elements.get(start).type, 'startEvent');
    assert.equal(model.elements.get(walk(start, 'ArrowRight')).name, 'Check stock');
    assert.equal(walk(start, 'ArrowRight', 'ArrowLeft'), start);
    assert.equal(walk(start, 'ArrowLeft'), undefined);
    const collect = [...model.elements.values()].find(element => element.name === 'Collect payment').id;
    assert.equal(model.elements.get(walk(collect, 'ArrowDown')).type, 'boundaryEvent');
    assert.equal(walk(collect, 'ArrowDown', 'ArrowLeft'), collect);
});

test('the outline has every element once, in the order of the flows', () => {
    const model = parseModel(example('subprocess-retry.bpmn'));

    const [process, ...others] = outlineOf(model);

    const names = items => items.flatMap(({ element, children }) => [element.name ?? element.id, ...names(children)]);
    assert.equal(others.length, 0);
    assert.deepEqual(names(process.children).slice(0, 7), [
        'Start',
        'Gateway_Try',
        'Attempt',
        'Attempt begun',
        'Work',
        'Attempt ended',
        'Failed',
    ]);
    assert.equal(new Set(names(process.children)).size, [...model.elements.values()].filter(isFlowNode).length);
});

test('texts are wrapped at words, and cut where there is no more room', () => {
    const room = { size: 12, width: 60 };

    assert.deepEqual(wrapped('Check the stock', room), ['Check the', 'stock']);
    assert.deepEqual(wrapped('Check the stock again', { ...room, lines: 2 }), ['Check the', 'stoc…']);
    assert.equal(wrapped('Donaudampfschifffahrt', room).join(''), 'Donaudampfschifffahrt');
    assert.deepEqual(wrapped('one\ntwo', room), ['one', 'two']);
});

test('a process that its document does not draw has a diagram all the same', () => {
    const other = '<bpmn:process id="other"><bpmn:task id="alone" /></bpmn:process>';
    const model = parseModel(example('one-task.bpmn').replace('<bpmndi:BPMNDiagram', `${other}<bpmndi:BPMNDiagram`));

    assert.deepEqual([...planeOf(model, 'other').shapes.keys()], ['alone']);
    assert.equal(planeOf(model, 'one-task'), model.planes[0]);
    assert.equal(planeOf(model), model.planes[0]);
});
