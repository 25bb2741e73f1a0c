// The bundle editor's completion, colours and differences, without a browser.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { load } from './site.mjs';

const { completionsAt } = await load('editor/completion.mjs');
const { differenceOf, hunksOf } = await load('difference.mjs');
const { decodedFile } = await load('editor/files.mjs');
const { entriesOf, nameIn, stepsIn, tokensOf } = await load('editor/yaml.mjs');

const read = path => readFileSync(new URL(`../../../../docs/${path}`, import.meta.url), 'utf8');
const schema = JSON.parse(read('reference/bundle.schema.json'));
/** `§` is the cursor. */
const offered = text => completionsAt(schema, text.replace('§', ''), text.indexOf('§')).items.map(item => item.label);

let state = 1;
const below = count => (state = (state * 48_271) % 2_147_483_647) % count;

test('keys are offered where the schema has them, in block and in flow style', () => {
    assert.deepEqual(offered('name: a\nst§'), ['strict', 'steps']);
    assert.deepEqual(offered('steps:\n- id: a\n  htt§\n'), ['http']);
    assert.deepEqual(offered('steps:\n  - shell:\n      scr§\n'), ['script']);
    assert.deepEqual(offered('steps:\n  - parallel:\n      - {id: a, retry: {att§}}\n'), ['attempts']);
    assert.deepEqual(offered('steps:\n  - {id: a,\n     http: {url: "a, b", meth§'), ['method']);
    assert.deepEqual(offered('steps:\n  - set: 1\n    id: a\n    §\n'), ['title', 'if', 'else', 'accept']);
});

test('values and names are offered, but nothing in scripts and comments', () => {
    assert.deepEqual(offered('inputs:\n  a: {type: d§}'), ['date', 'datetime', 'duration']);
    assert.deepEqual(offered('steps:\n  - shell: {output: j§}'), ['json']);
    const start =
        'inputs: {day: date}\nsteps:\n  - {id: first, set: 1}\n  - id: loop\n    each: first\n    as: row\n';
    assert.deepEqual(offered(`${start}    steps:\n      - set: =§\n  - id: later`), ['day', 'first', 'row']);
    assert.deepEqual(offered(`${start}  - set: Row \${{ l§`), ['loop']);
    assert.deepEqual(offered('steps:\n  - shell: |\n      ht§\n'), []);
    assert.deepEqual(offered('# st§'), []);
});

test('steps are found by their ids, and other ids are not steps', () => {
    const entries = entriesOf('name: "a"\nsteps:\n  - {id: one, with: {id: 7}}\n  - race:\n    - id: two # why\n');
    assert.equal(nameIn(entries), 'a');
    assert.deepEqual(
        stepsIn(entries).map(({ value, line }) => [value, line]),
        [
            ['one', 2],
            ['two', 4],
        ],
    );
});

test('any text can be coloured and completed', () => {
    const signs = [...'{}[]:,-"\'#|=$\n \\', '${{', '__proto__: '];
    let text = read('examples/nightly-prices.bundle.yaml');
    for (let round = 0; round < 300; round += 1) {
        const at = below(text.length);
        text = text.slice(0, at) + signs[below(signs.length)] + text.slice(at + below(3));
        assert.ok(completionsAt(schema, text, at).start <= at);
        for (const line of text.split('\n'))
            assert.equal(
                tokensOf(line)
                    .map(([piece]) => piece)
                    .join(''),
                line,
            );
    }
});

test('a difference has both texts, and no more changes than needed', () => {
    const longestCommon = (one, other) =>
        one
            .reduce(
                (row, a) =>
                    other.reduce(
                        (next, b, at) => [...next, a === b ? row[at] + 1 : Math.max(row[at + 1], next[at])],
                        [0],
                    ),
                [0, ...other.map(() => 0)],
            )
            .at(-1);
    for (let round = 0; round < 300; round += 1) {
        const [older, newer] = [0, 1].map(() => Array.from({ length: 1 + below(12) }, () => 'abc'[below(3)]));
        const rows = differenceOf(older.join('\n'), newer.join('\n'));
        const without = sign => rows.filter(row => row.sign !== sign).map(row => row.text);
        assert.deepEqual([without('+'), without('-')], [older, newer]);
        assert.equal(rows.filter(row => row.sign === ' ').length, longestCommon(older, newer));
    }
    const lines = [...'abcdefghijklmnopqrst'].join('\n');
    assert.deepEqual(
        hunksOf(differenceOf(lines, lines.replace('b', 'x').replace('t', 'y'))).map(hunk => hunk.length),
        [6, 5],
    );
});

test('files in other encodings become UTF-8', () => {
    const text = encoding => `<?xml version="1.0" encoding="${encoding}"?><a b="é"/>`;
    assert.equal(decodedFile(Buffer.from(text('ISO-8859-1'), 'latin1')), text('UTF-8'));
    assert.equal(decodedFile(Buffer.from(`\ufeff${text('UTF-16')}`, 'utf16le')), text('UTF-8'));
    assert.equal(decodedFile(Buffer.from(`\ufeff${text('utf-8')}`)), text('utf-8'));
});
