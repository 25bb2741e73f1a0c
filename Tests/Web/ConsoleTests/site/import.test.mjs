// The editor's mapping: how it reads and writes a `map`, and what it proposes.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { load } from './site.mjs';

const { entriesOfMap, formulaOf, isWhole, mapText, matchesOf, newColumns, referenceTo } =
    await load('import/matching.mjs');
const { bundleNames } = await load('editor/bundle-names.mjs');
const { completionsAt } = await load('editor/completion.mjs');

const sources = fields => Object.entries(fields).map(([name, type]) => ({ name, type }));
const texts = (...names) => names.map(name => ({ name, type: 'string' }));

test('a plain context is split into its entries, and anything else is left alone', () => {
    const entries = [
        ['a b', 'replace(x, ",", "}")'],
        ['c', 'for i in [1, 2], j in `p, q` return {k: i}'],
    ];
    assert.deepEqual(entriesOfMap(mapText(entries, [])), entries);
    assert.deepEqual(entriesOfMap('{}'), []);
    for (const text of [
        'row',
        '{a: 1}.a',
        '{a: 1} + {b: 2}',
        '{a: 1 // why\n}',
        '{a: 1, a: 2}',
        '{a b: 1}',
        '{a: "}',
        7,
    ]) {
        assert.equal(entriesOfMap(text), undefined, text);
    }
});

test('a formula that would spill into its neighbours is not whole', () => {
    assert.ok(isWhole('f(a, "b)")'));
    for (const formula of ['', 'f(a', 'a)', '"a', 'a, b: 2', 'a // b']) assert.ok(!isWhole(formula), formula);
});

test('a column of the file is found whatever its name, and whichever entries precede it', () => {
    const references = ['Größe', 'Beleg-Nr.', 'in', 'row', 'a`b'].map(name => referenceTo(name));
    assert.deepEqual(references, ['Größe', '`Beleg-Nr.`', '`in`', 'row.row', 'get value(row, "a`b")']);
    assert.equal(referenceTo('${{ a }}'), 'get value(row, "$\\u007b{ a }}")');
    assert.equal(mapText(Object.entries({ a: 'b', b: 'a' }), texts('a', 'b')), '{\n  a: b,\n  b: row.a\n}');
});

test('the columns of a new table have plain and distinct names', () => {
    const names = newColumns(texts('Beleg-Nr.', 'belegNr', 'Größe (%)', 'Été', '2027', '', 'Имя', 'я'.repeat(40)));
    const expected = [
        'beleg_nr',
        'beleg_nr_2',
        'groesse_percent',
        'ete',
        'column_2027',
        'column',
        'имя',
        'я'.repeat(29),
    ];
    assert.deepEqual(Object.keys(Object.fromEntries(names)), expected);
});

test('columns are matched by name, and guessed only where nothing else fits', () => {
    const file = sources({
        Straße: 'string',
        Tag: 'datetime',
        Netto: 'number',
        Brutto: 'number',
        Frist: 'date',
        Am: 'time',
    });
    const table = Object.entries({ strasse: 'text', tag: 'date', amount: 'decimal', due: 'date', created: 'time' });
    const columns = table.map(([name, kind]) => ({ name, kind, hasDefault: name === 'created' }));
    assert.deepEqual(
        matchesOf(file, columns).map(match => `${match.column.name} ${formulaOf(match)} ${match.isGuess}`),
        ['strasse Straße false', 'tag date(Tag) false', 'due Frist true'],
    );
});

test('an expression is offered the inputs and the results of earlier steps only', () => {
    const text = 'inputs: {limit: {default: 5}}\nsteps: [{id: a, sql: {}}, {id: b, set: 1}, {id: c, set: =a.';
    const draft = { text: `${text}}]`, beside: {} };
    const names = bundleNames(draft, ['steps', 1, 'set']).map(({ parts, sample }) => [parts.join('.'), sample]);
    assert.deepEqual(Object.fromEntries(names), {
        limit: '5',
        a: undefined,
        'a.count': undefined,
        'a.rows': undefined,
    });
    const { items } = completionsAt({}, draft.text, text.length, () => bundleNames(draft));
    assert.equal(items.map(item => item.text).join(), 'count,rows');
});
