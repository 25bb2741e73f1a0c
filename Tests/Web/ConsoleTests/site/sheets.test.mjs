// Rules on their way to a spreadsheet and back.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { load } from './site.mjs';

const dmn = await load('decision-editor/document.mjs');
const sheets = await load('decision-editor/sheets.mjs');
const { chooseLanguage } = await load('text.mjs');

/** With the inputs `amount`, a number, and `tier`, a string, and an output of any type. */
function newSession() {
    const session = new dmn.DecisionSession(dmn.newDecisions('d'));
    session.edit((document, _, table) => {
        dmn.addColumn(document, table, 'input');
        const [amount, tier, output] = sheets.columnsOf(table).map(column => column.tag);
        amount.set('label', 'Amount');
        tier.set('label', 'Tier');
        dmn.childNamed(amount, 'inputExpression').set('typeRef', 'number');
        output.set('typeRef', undefined);
        dmn.childNamed(table, 'rule').remove();
    });
    return session;
}

const tableOf = session => dmn.childNamed(session.document.decision('d'), 'decisionTable');
const cellsOf = session =>
    dmn.childrenNamed(tableOf(session), 'rule').map(rule =>
        sheets.columnsOf(tableOf(session)).map(column => sheets.textOf(rule, column)),
    );
const paste = (session, text, at = { index: 0 }) =>
    session.edit((document, _, table) =>
        sheets.pasteRules(document, table, sheets.readRules(table, text, at.first ?? 0, ['limit']).rows, at),
    );

test('cells become FEEL by the type of their column and the language', () => {
    const session = newSession();
    chooseLanguage(['de']);
    const lines = [
        'Amount\tTier\toutput1\tNote',
        '<= 1.499,5\tgold\tWAHR\t"two\r\nlines"',
        '[0,5..2[\t"a", "b"\t6.5.2030\t',
        '\t\t\t',
        '1.5\t01234\tlimit\t12" pipe',
        '-\t"""x"""\tC:\\tmp',
    ];
    paste(session, `${lines.join('\r\n')}\r\n`);
    chooseLanguage(['en']);
    paste(session, '1,500\tsilver (old)\t0.5', { index: 1, isInserting: true });
    paste(session, 'bronze\t7', { index: 1, first: 1 });
    assert.deepEqual(cellsOf(session), [
        ['<= 1499.5', '"gold"', 'true', 'two\nlines'],
        ['1500', '"bronze"', '7', ''],
        ['[0.5..2[', '"a", "b"', 'date("2030-05-06")', ''],
        ['1.5', '"01234"', 'limit', '12" pipe'],
        ['-', '"x"', '"C:\\\\tmp"', ''],
    ]);
});

test('what does not fit is refused, and changes nothing', () => {
    const session = newSession();
    const { source } = session;
    assert.throws(() => paste(session, '1\t2\t3\t4\t5'), /refusal.columns/);
    assert.throws(() => paste(session, '1\t2\n'.repeat(sheets.pasteLimit + 1)), /refusal.rules/);
    assert.equal(session.source, source);
});

test('generated rules come back from a spreadsheet as they were, in both languages', () => {
    let seed = 7;
    const pick = list => list[(seed = (seed * 48_271) % 2_147_483_647) % list.length];
    const columns = [
        ['', '-', '1.500', '< -0.25', '[1.5..1000]', ']1..2[', '1, 500', '> limit', 'not(3)'],
        ['', '"a"', '"a","b"', '""', '"say \\"hi\\""', 'not("x")', '"a",\n"b"', 'limit'],
        ['1', '12.5', 'true', 'null', '"t\tab"', '{a: 1}', 'date("2030-01-02")', '[1, 2]'],
        ['', 'plain', '"quoted"', 'a\nb'],
    ];
    for (const language of ['de', 'en']) {
        chooseLanguage([language]);
        const rows = Array.from({ length: 200 }, () => columns.map(pick));
        const [from, to] = [newSession(), newSession()];
        from.edit((document, _, table) => sheets.pasteRules(document, table, rows, { index: 0 }));
        paste(to, sheets.copyRules(tableOf(from), [...rows.keys()]).text);
        assert.deepEqual(cellsOf(to), rows);
    }
});

test('a duplicate stands below its rule, and has ids of its own', () => {
    const session = newSession();
    paste(session, '1\ta\t2\tfirst\n3\tb\t4\tsecond');
    session.edit((document, _, table) => dmn.duplicateRule(document, table, 0));
    assert.deepEqual(cellsOf(session).map(row => row[3]), ['first', 'first', 'second']);
    const ids = session.document.root.descendants().flatMap(tag => tag.get('id') ?? []);
    assert.equal(new Set(ids).size, ids.length);
});
