// What the field for expressions suggests, and which findings it shows.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { load } from './site.mjs';

const { DecisionSession, newDecisions } = await load('decision-editor/document.mjs');
const { namesIn, suggestionsAt } = await load('editor/names.mjs');
const { notesByText, notesOf } = await load('editor/notes.mjs');
const { ModelSession } = await load('modeler/session.mjs');

const functions = [
    { name: 'or', signatures: [['list']] },
    { name: 'string', signatures: [['from']] },
    { name: 'string length', signatures: [['string']] },
];
const names = ['order.total', 'order.lines', 'owner'];

/** The texts after each suggestion at the end of a text. */
const completed = (text, isFEEL) =>
    suggestionsAt(text, text.length, { names, functions, isFEEL }).map(item => text.slice(0, item.start) + item.text);

test('names, their entries and functions are completed', () => {
    assert.deepEqual(completed('=1 +\no'), ['=1 +\norder', '=1 +\nowner', '=1 +\nor(']);
    assert.deepEqual(completed('=order.'), ['=order.lines', '=order.total']);
    assert.deepEqual(completed('=order.T'), ['=order.total']);
    assert.deepEqual(completed('=a and string le'), ['=a and string length(']);
    assert.deepEqual(completed('[1..ow', true), ['[1..owner']);
    assert.deepEqual(completed('Dear {{ow'), ['Dear {{owner']);
    assert.deepEqual(completed('="a" + ow'), ['="a" + owner']);
});

test('nothing is suggested in a text, a comment, a number or after a whole word', () => {
    for (const text of ['ow', '{{a}} ow', '="ow', '="\\" ow', '=1 // ow', '=/* ow', '=1.', '=owner', '=a or']) {
        assert.deepEqual(completed(text), [], text);
    }
});

test('a file gives the names that it sets and reads, but not what is being typed', () => {
    const source = readFileSync(new URL('../../../../docs/examples/order-process.bpmn', import.meta.url), 'utf8');
    for (const name of ['orderId', 'total', 'inStock']) {
        assert.ok(namesIn('model', new ModelSession(source)).includes(name), name);
    }
    const list = { path: 'items', components: [{ key: 'price' }] };
    const text = { text: 'Sum {{string length(who.name) + {a: "b"}.a}}', conditional: { hide: '=typ' } };
    const form = { components: [list, text] };
    assert.deepEqual(namesIn('form', { form }, { own: '=typ', functions }), ['items', 'items.price', 'who.name']);
    assert.deepEqual(namesIn('decision', new DecisionSession(newDecisions('d'))), ['input1']);
});

test('a finding stands at the expression that it quotes', () => {
    const warnings = [
        "a.bpmn:3: warning: 'Task': 'totl' is not known here. Did you mean 'total'? [similar-name]",
        "'Task': The source 'net' is a fixed text, because it does not start with '='. Write '=net'. [missing-equals]",
        "'Task': 'a +  b' is a number, but a boolean is needed here. [type-mismatch]",
        'Something about the whole file',
    ];
    const notes = notesOf({ warnings });
    assert.deepEqual(notes.map(note => note.elementId), ['Task', 'Task', 'Task', undefined]);
    const texts = ['=totl * 2', '=total', '=subtotl', 'totl', 'net', '=a +\n b'];
    const of = notesByText(notes, texts.map(text => ({ text })));
    assert.deepEqual(texts.map(text => of(text).map(note => notes.indexOf(note))), [[0], [], [], [], [1], [2]]);
});
