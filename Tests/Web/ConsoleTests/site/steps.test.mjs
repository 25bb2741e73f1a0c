// The forms of steps: YAML that is changed in place, fields from declarations, and the search by purpose.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { load } from './site.mjs';

const { changed, pathAt, Unwritable, valueAt, withItem, withKey, withMoved, withValue } = await load('yaml/edit.mjs');
const { stepsOf, withoutStep, withStep } = await load('steps/outline.mjs');
const { actionsIn, fieldOfJob, fieldsOfStep } = await load('steps/declarations.mjs');
const { partOf } = await load('steps/editing.mjs');
const { shownAs, typedAs } = await load('steps/inputs.mjs');
const { found, purposeOf, purposesOf } = await load('steps/purposes.mjs');
const { headings, sectionOf } = await load('steps/reference.mjs');

const docs = new URL('../../../../docs/', import.meta.url);
const read = name => readFileSync(new URL(name, docs), 'utf8');
const schema = JSON.parse(read('reference/bundle.schema.json'));

test('YAML is read as the server reads it', () => {
    for (const [text, value] of [
        ['a: no\nb: 007\nc: ~\nd: -1.5\ne: True\nf:', { a: 'no', b: '007', c: null, d: -1.5, e: true, f: null }],
        ["a: 'it''s'\nb: \"x\\ty\\u00e4\"\nc: a#b # c", { a: "it's", b: 'x\tyä', c: 'a#b' }],
        ['a: one\n  two\n\n  three\nb: x:y', { a: 'one two\nthree', b: 'x:y' }],
        ['a: | # c\n  x\n\n   # y\n\nb: >-\n  p\n  q\n\n  r\n', { a: 'x\n\n # y\n', b: 'p q\nr' }],
        ['---\na:\n- b: 1\n  c: [d: e, {f: }]\n- - 1\n', { a: [{ b: 1, c: [{ d: 'e' }, { f: null }] }, [1]] }],
        ['a: &x {b: 1, # c\n  d: 2}\ne: *x', { a: { b: 1, d: 2 }, e: { b: 1, d: 2 } }],
    ]) {
        assert.deepEqual(valueAt(text, []), value, text);
    }
    for (const text of ['a: b: c', 'a: [b', 'a: 1\n b: 2', 'a: *x', 'a: "b', `a: ${'['.repeat(500)}`, 'a: [,]']) {
        assert.throws(() => withValue(text, ['z'], 1), Unwritable, text);
    }
});

test('a change touches only its place', () => {
    for (const [before, path, value, after] of [
        ['a:   1   # one\nb: 2\n', ['a'], 'x: y', "a:   'x: y'   # one\nb: 2\n"],
        ['a: "b"\n', ['a'], 'c', 'a: "c"\n'],
        ['a: 1 # one\nb: 2\n', ['a'], 'x\ny\n', 'a: | # one\n  x\n  y\nb: 2\n'],
        ['a: 1\n  # below\nb: 2\n', ['a'], 'x\ny', 'a: "x\\ny"\n  # below\nb: 2\n'],
        ['a: {b: 1} # one\n', ['a', 'c', 'd'], 'x, y', "a: {b: 1, c: {d: 'x, y'}} # one\n"],
        ['a: {} # one\n', ['a', 'c', 'd'], ['e', '5'], "a: # one\n  c:\n    d: [e, '5']\n"],
        ['a:\n  b: 1 # one\n# next\nc: 2\n', ['a', 'd'], true, 'a:\n  b: 1 # one\n  d: true\n# next\nc: 2\n'],
        ['a:\n  b: 1 # one\n  c: 2\n', ['a'], { d: 3, b: 1 }, 'a:\n  b: 1 # one\n  d: 3\n'],
        ['# head\na: 1 # one\nb: 2\n', ['a'], undefined, '# head\n# one\nb: 2\n'],
        ['- a: 1\n  b: 2\n', [0, 'a'], undefined, '- b: 2\n'],
        ['a: [b, c, d]\n', ['a', 2], undefined, 'a: [b, c]\n'],
        ['a: 12345678901234567890\nb: 1.50\n', ['c'], 1, 'a: 12345678901234567890\nb: 1.50\nc: 1\n'],
    ]) {
        assert.equal(withValue(before, path, value), after);
    }
    const list = 'a:\n  # first\n  - b: 1\n\n  # second\n  - c # own\n';
    assert.equal(withMoved(list, ['a'], 1, 0), 'a:\n  # second\n  - c # own\n\n  # first\n  - b: 1\n');
    assert.equal(withItem(list, ['a'], 1, { d: 1, e: 2 }), list.replace('  # second', '  - d: 1\n    e: 2\n$&'));
    assert.equal(withKey(list, ['a', 0, 'b'], 'x: y'), list.replace('b:', "'x: y':"));
    for (const path of [['b', 'c'], ['a']]) {
        assert.throws(() => withValue('a: &x {c: 1}\nb: *x\n', path, undefined), Unwritable);
    }
});

test('any value of any example can be changed, and the rest keeps its meaning and its comments', () => {
    const names = readdirSync(new URL('examples', docs), { recursive: true }).filter(one => /bundle\.yaml$/.test(one));
    const leaves = (value, path = []) =>
        value instanceof Object && value.constructor.name !== 'JSONText'
            ? Object.keys(value).flatMap(key => leaves(value[key], [...path, Array.isArray(value) ? +key : key]))
            : [path];
    const samples = ['a: b #c', "it's\n  two\n", ' ', '=[1, 2]', { a: [{ b: null }] }, undefined, '- x', 'null'];
    let count = 0;
    for (const name of names) {
        const text = read(`examples/${name}`);
        const whole = valueAt(text, []);
        for (const path of leaves(whole)) {
            if ((count += 1) % 3 !== 0 && !process.env.THALWEG_LONG) continue;
            const value = samples[count % samples.length];
            const next = withValue(text, path, value);
            assert.deepEqual(valueAt(next, []), changed(whole, path, value), `${name} ${path}`);
            const comments = value === undefined ? [] : (text.match(/(?<=\s)# .*/g) ?? []);
            for (const comment of comments) assert.ok(next.includes(comment), `${name} ${path}`);
        }
    }
    assert.ok(count > 500);
});

test('steps are listed, added and removed with their branches', () => {
    const text = 'steps:\n  - id: a\n    each: x\n    steps: [{job: b}]\n    onError:\n      - {fail: C}\n';
    const steps = stepsOf(text);
    assert.deepEqual(steps.map(one => `${one.action} ${one.depth}`), ['each 0', 'job 1', 'fail 1']);
    assert.equal(withoutStep(text, steps[2]), text.slice(0, text.indexOf('    onError')));
    assert.equal(withStep(text, ['steps', 1], { id: 'a', wait: '1s' }), `${text}  - id: a2\n    wait: 1s\n`);
    assert.deepEqual(pathAt(text, 4, 19), ['steps', 0, 'steps', 0, 'job']);
    assert.deepEqual(pathAt(text, 3), ['steps', 0, 'each']);
});

test('a field that is emptied and filled again keeps its place, and a short step grows', () => {
    const text = 'http:\n  url: a # where\n  method: PUT\nshell: ls # short\n';
    const draft = { text, change: next => (draft.text = next) };
    for (const value of [undefined, 'b']) partOf(draft, ['http']).set(['url'], value);
    assert.equal(draft.text, text.replace('url: a', 'url: b'));
    const shell = () => partOf(draft, ['shell'], { shortText: 'script' });
    shell().set(['script'], 'pwd');
    assert.match(draft.text, /shell: pwd # short\n$/);
    shell().set(['output'], 'lines');
    assert.match(draft.text, /shell: # short\n {2}script: pwd\n {2}output: lines\n$/);
});

test('what is typed is shown as it was typed', () => {
    for (const kind of ['any', 'scalar', 'integer', 'text']) {
        for (const text of ['1.', '1.50', '007', '-0', 'True', 'true', 'null', ' a ', '12345678901234567890']) {
            assert.equal(shownAs(kind, valueAt(withValue('a: 1', ['a'], typedAs(kind, text)), ['a'])), text);
        }
    }
    assert.deepEqual([typedAs('scalar', '1.50'), typedAs('integer', '5'), shownAs('any', '5')], ['1.50', 5, '="5"']);
});

test('every action has a purpose, fields and a reference', () => {
    const pages = { jobs: read('reference/jobs.md'), bundles: read('reference/bundles.md') };
    for (const action of actionsIn(schema)) {
        assert.ok(fieldsOfStep(schema, action).options.some(one => one.name === 'if'), action);
        const isJob = !headings.has(action);
        assert.ok(isJob || purposeOf(action).description === undefined, action);
        assert.ok(isJob ? sectionOf(pages.jobs, action) : sectionOf(pages.bundles, headings.get(action)), action);
    }
    assert.match(sectionOf(pages.bundles, 'Loops'), /Loops over queries/);
    assert.doesNotMatch(sectionOf(pages.jobs, 'sql'), /generated|\]\(|## sync/);
});

test("a plug-in's job is found by its description, and its schema gives its fields", () => {
    const properties = { mode: { enum: ['a', 'b'] }, next: { $ref: '#' }, tags: { type: 'array' } };
    const job = { type: 'thalweg:acme.book', description: 'Books an invoice.', schema: { properties } };
    const all = purposesOf([{ type: 'thalweg:transform' }, job]);
    const names = search => found(all, search).map(one => one.name);
    const searches = ['invoice', 'Load a table', 'tabelle laden'];
    assert.deepEqual(searches.flatMap(names), ['acme.book', 'load-table', 'load-table']);
    assert.deepEqual(fieldOfJob(job).members.map(one => one.kind), ['words', 'object', 'list', 'connection']);
});
