// The operations of the form and decision editors, and what a process links.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { load } from './site.mjs';

const dmn = await load('decision-editor/document.mjs');
const { linksIn } = await load('editor/links.mjs');
const schema = await load('form-editor/schema.mjs');
const { startCommand } = await load('pages/waiting.mjs');

const examples = new URL('../../../../docs/examples/', import.meta.url);
const filesWith = ending =>
    readdirSync(examples, { recursive: true })
        .filter(name => name.endsWith(ending))
        .map(name => readFileSync(new URL(name, examples), 'utf8'));
const everyComponent = readFileSync(new URL('../browser/every-component.form', import.meta.url), 'utf8');

let seed = 1;
const pick = list => list[(seed = (seed * 48_271) % 2_147_483_647) % list.length];

test('setting a property of a form changes nothing else', () => {
    for (const source of [everyComponent, ...filesWith('.form')]) {
        for (const { place } of schema.outlineOf(JSON.parse(source))) {
            const session = new schema.FormSession(source);
            session.edit(form => schema.setPropertyAt(form, place, 'hide', '=x'));
            const expected = JSON.parse(source);
            schema.entryAt(expected, place).component.conditional = { hide: '=x' };
            assert.deepEqual(JSON.parse(session.source), expected);
        }
    }
});

test('a form keeps unknown types, the digits of numbers, and the types of options', () => {
    const options = '"values": [{"label": "a", "value": 1, "x": 2}]';
    const unknown = '{"type": "new", "n": 12345678901234567890123}';
    const source = `{"id": "f", "components": [${unknown}, {"type": "radio", ${options}}]}`;
    const session = new schema.FormSession(source);
    session.edit(form => schema.setPropertyAt(form, '1', 'options', { index: 0, values: ['b', '1'] }));
    assert.deepEqual(session.form.components[1].values, [{ label: 'b', value: 1, x: 2 }]);
    // Only engines that tell a number's source can keep its digits.
    const tellsSource = JSON.parse('1', (...parts) => parts.length > 2);
    assert.match(session.source, tellsSource ? /"n": 12345678901234567890123/ : /"n": 1\.2/);
    session.undo();
    assert.equal(session.source, source);
});

test('fields of two forms get different variables, which follow the label only while nothing can read them', () => {
    const label = (session, text) => {
        session.edit(form => schema.setPropertyAt(form, '0', 'label', text, session.opened));
        return session.form.components[0].key;
    };
    const [one, other] = ['f', 'g'].map(id => new schema.FormSession(schema.newForm(id)));
    for (const session of [one, other]) session.edit(form => schema.addComponent(form, undefined, 'checkbox', 'A'));

    const key = label(one, '2. Größe (in m)');
    assert.match(key, /^grosse_in_m_\w{6}$/);
    assert.notEqual(label(other, '2. Größe (in m)'), key);
    assert.equal(label(new schema.FormSession(one.source), 'Reopened'), key);
    one.edit(form => schema.setPropertyAt(form, '0', 'hide', `=${key}`));
    assert.equal(label(one, 'Read'), key);
    other.edit(form => schema.setPropertyAt(form, '0', 'variable', 'leave_reason'));
    assert.equal(label(other, 'Named'), 'leave_reason');
});

test('random edits of a form lose no component, and give each its own id and variable', () => {
    const session = new schema.FormSession(schema.newForm('f'));
    let count = 0;
    for (let step = 0; step < 150; step += 1) {
        const place = pick(schema.outlineOf(session.form))?.place;
        if (place && step % 3) {
            session.edit(form => schema.moveComponent(form, place, pick([-1, 1])));
        } else {
            session.edit(form => schema.addComponent(form, place, pick(schema.componentTypes), 'A'));
            count += 1;
        }
        const all = schema.outlineOf(session.form).map(entry => entry.component);
        const names = all.flatMap(({ id, key, path }) => [id, key ?? path ?? []].flat());
        assert.deepEqual([all.length, new Set(names).size], [count, names.length]);
    }
});

test('random edits of a table keep its cells with their rules and columns', () => {
    for (const source of [dmn.newDecisions('d'), ...filesWith('.dmn')]) {
        const session = new dmn.DecisionSession(source);
        const table = () => dmn.childNamed(session.document.decision(session.chosen), 'decisionTable');
        const grid = () =>
            dmn
                .childrenNamed(table(), 'rule')
                .map(rule => dmn.childrenNamed(rule, 'inputEntry').map(cell => dmn.childNamed(cell, 'text').text));
        if (!table()) continue;
        let expected = grid();
        for (let step = 0; step < 40; step += 1) {
            const [row, column] = [pick([...expected.keys()]), pick([...expected[0].keys()])];
            const edit = (operation, next) => {
                session.edit((document, _, own) => operation(document, own));
                expected = next;
            };
            const swapped = index => (row > 0 && { [row]: row - 1, [row - 1]: row }[index]) ?? index;
            pick([
                () => edit(dmn.addRule, [...expected, expected[0].map(() => '')]),
                () =>
                    edit(
                        (...parts) => dmn.addColumn(...parts, 'input'),
                        expected.map(cells => [...cells, '']),
                    ),
                () =>
                    edit(
                        (_, own) => dmn.moveRule(own, row, -1),
                        row > 0 ? expected.map((_, at) => expected[swapped(at)]) : expected,
                    ),
                () => {
                    if (expected[0].length < 2) return;
                    const rest = expected.map(cells => cells.filter((_, at) => at !== column));
                    edit((_, own) => dmn.removeColumn(own, 'input', column), rest);
                },
                () => {
                    expected[row][column] = `< "&${step}"`;
                    const rule = table => dmn.childrenNamed(table, 'rule')[row];
                    const text = expected[row][column];
                    edit((document, table) => dmn.setCell(document, rule(table), 'input', column, text), expected);
                },
            ])();
            assert.deepEqual(grid(), expected);
        }
        const ids = session.source.match(/ id="[^"]*"/g);
        assert.equal(new Set(ids).size, ids.length);
        while (session.past.length > 0) session.undo();
        assert.equal(session.source, source);
    }
});

test('a decision keeps its references under a new id, and takes them along when it is removed', () => {
    const session = new dmn.DecisionSession(dmn.newDecisions('a'));
    session.edit(document => dmn.addDecision(document, 'b'));
    session.edit((document, decision) => dmn.setRequirement(document, decision, 'a', true));
    session.edit(document => dmn.setDecisionID(document, 'a', 'c'));
    assert.deepEqual(session.source.match(/(href|dmnElementRef)="[^"]*"/g), [
        'href="#c"',
        'dmnElementRef="c"',
        'dmnElementRef="b"',
    ]);
    session.edit(document => dmn.removeDecision(document, 'c'));
    assert.doesNotMatch(session.source, /"#?c"|Requirement/);
});

test('links are the fixed names of what is outside the file', () => {
    const links = linksIn(`<definitions><process id="p">
        <formDefinition formId="f" bindingType="deployment"/><calledDecision decisionId='="d"'/>
        <calledDecision decisionId="=name"/><calledElement processId="p"/><input target="with.connection" source="c"/>
        </process></definitions>`);
    assert.deepEqual(links.map(({ kind, id }) => `${kind} ${id}`), ['form f', 'decision d', 'connection c']);
});

test('the command that starts a runner or worker fits the job, and is safe to paste', () => {
    const kinds = [{ type: 'thalweg:http', needs: 'host' }];
    assert.equal(startCommand('thalweg:http@dmz', kinds), 'thalweg runner --label dmz --allow-host HOST');
    assert.equal(startCommand("a'; b", kinds), "thalweg work 'a'\\''; b' --exec PROGRAM");
});
