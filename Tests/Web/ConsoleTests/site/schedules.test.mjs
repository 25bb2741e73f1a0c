// What the form of a schedule makes of a definition. Run with: node --test Tests/Web/ConsoleTests/site/

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { load } from './site.mjs';

const { serialized } = await load('json.mjs');
const { definitionForm } = await load('pages/schedule-editor.mjs');

const texts = (...names) => Object.fromEntries(names.map(name => [name, { type: 'string' }]));
const object = (...names) => ({ type: 'object', properties: texts(...names) });
const properties = {
    ...texts('cron', 'timeZone', 'calendar'),
    expect: object('successEvery', 'finishWithin'),
    message: object('name'),
    file: object('pattern', 'connection', 'path', 'collection'),
    publish: object('name', 'correlationKey', 'timeToLive'),
};

function saved(definition, typed = {}) {
    const form = definitionForm({ schema: { properties }, triggers: new Map(), suggestions: {} }, definition);
    const values = Object.fromEntries(form.fields.filter(Boolean).map(({ name, value }) => [name, value ?? '']));
    return JSON.parse(serialized(form.read({ ...values, ...typed })));
}

const trigger = { processDefinitionId: 'p', message: { name: 'm' } };
const days = { calendar: 'c', timeZone: 'Europe/Berlin' };
const expect = { successEvery: '25h', finishWithin: 'PT2H' };

test('a schedule or trigger keeps its expectation', () => {
    const timed = { processDefinitionId: 'p', cron: '0 2 * * *', ...days };
    const expecting = [timed, trigger, { ...trigger, ...days }].map(one => ({ ...one, expect }));
    for (const definition of [timed, trigger, ...expecting]) {
        assert.deepEqual(saved(definition), definition);
    }
});

test('a trigger’s calendar goes with the expectation that it serves', () => {
    const emptied = { 'declared expect.successEvery': '', 'declared expect.finishWithin': '' };
    assert.deepEqual(saved({ ...trigger, ...days, expect }, emptied), trigger);
});

test('a trigger keeps the message that it publishes', () => {
    const definition = { ...trigger, publish: { name: 'paid', correlationKey: '=trigger.correlationKey' } };
    assert.deepEqual(saved(definition), definition);
});

test('changing one setting keeps the others, also those without a field', () => {
    const file = { pattern: '*.csv', collection: 'arrived', future: { a: [1] } };
    const definition = { processDefinitionId: 'p', file, other: true, variables: { n: 1 } };
    const changed = { ...definition, file: { ...file, pattern: '*.txt' } };
    assert.deepEqual(saved(definition, { 'declared file.pattern': '*.txt' }), changed);
    assert.equal(saved(definition, { 'declared file.collection': '' }).file.collection, undefined);
});
