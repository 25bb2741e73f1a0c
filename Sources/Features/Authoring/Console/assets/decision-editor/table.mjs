// The table of rules: its headings, its cells, and what can be done with rules.

import { expressionField, fieldNotes } from '../editor/expression.mjs';
import { notesByText, notesOf } from '../editor/notes.mjs';
import { h } from '../element.mjs';
import { button, choice } from '../parts.mjs';
import { t } from '../text.mjs';
import * as dmn from './document.mjs';
import { askToPaste, copy, markedRules, markRule, pasteIntoCell } from './exchange.mjs';
import { cellOf, columnsOf, setText, textOf } from './sheets.mjs';

const { childNamed, childrenNamed } = dmn;
/** Each cell is a field, and a page with very many is slow to type in. */
const pageRules = 100;

const nameOf = ({ side, place }) => (side === 'note' ? t('decision.note') : t(`tables.${side}`, { number: place + 1 }));

/** A field that writes one text of the file. */
const cell = ({ draft, edit }, label, value, change, props) =>
    expressionField(draft, {
        value,
        set: text => edit((document, _, table) => void change(text, document, table), label),
        'aria-label': label,
        ...props,
    });

/** A finding names the nearest tag that has an id. Unless that is the expression's own, its quotation decides. */
function notesAt(notes, tag, text) {
    const around = [tag?.parent, tag?.parent?.parent, tag?.parent?.parent?.parent].find(one => one?.get('id'));
    const id = tag?.get('id') ?? around?.get('id');
    const own = notes.filter(note => id && note.elementId === id);
    return tag?.get('id') || own.length === 0 ? own : notesByText(own, [{ text, isFEEL: true }])(text);
}

function columnHead(editor, column, notes) {
    const { side, place, tag, type } = column;
    const name = nameOf(column);
    const own = table => childrenNamed(table, side)[place];
    const typed = (document, table) => (side === 'input' ? document.ensure(own(table), 'inputExpression') : own(table));
    const text = (part, value, change, props) =>
        cell(editor, `${name}: ${t(part)}`, value, change, { placeholder: t(part), isLine: true, ...props });
    const attribute = key => (value, _, table) => own(table).set(key, value || undefined);
    const setExpression = (value, document, table) => (document.ensure(typed(document, table), 'text').text = value);
    const setValues = (value, document, table) =>
        dmn.setOptional(document, own(table), [`${side}Values`, 'text'], value);
    const setType = ({ target }) =>
        editor.edit((document, _, table) => typed(document, table).set('typeRef', target.value || undefined));
    const options = [...new Set([...dmn.typeNames, type])].map(value => h('option', { value }, value || '–'));
    const remove = () => editor.edit((...parts) => dmn.removeColumn(parts[2], side, place));
    const title = { class: 'is-title', placeholder: name };
    const found = side === 'input' ? notesAt(notes, childNamed(tag, 'inputExpression'), column.name) : [];
    return h(
        'th',
        { scope: 'col', class: side, key: `${side} ${place}` },
        h('span', { class: 'unseen' }, name),
        h(
            'div',
            null,
            text('property.label', tag.get('label') ?? '', attribute('label'), title),
            button('×', remove, { kind: 'plain', 'aria-label': t('input.remove-named', { name }) }),
        ),
        side === 'input'
            ? text('property.expression', column.name, setExpression, { isFEEL: true, isLine: false, notes: found })
            : text('property.variable', column.name, attribute('name')),
        h(
            'div',
            { class: 'column-type' },
            h('select', { value: type, 'aria-label': `${name}: ${t('property.type')}`, onchange: setType }, options),
            text('tables.values', childNamed(tag, `${side}Values`, 'text')?.text ?? '', setValues),
        ),
        fieldNotes(found),
    );
}

/** Enter goes to the cell below, as in a spreadsheet. With Shift it breaks the line. */
function moveOnEnter(event) {
    if (event.key !== 'Enter' || event.shiftKey) return;
    event.preventDefault();
    const { cellIndex, parentElement: row } = event.target.closest('td');
    const below = row.nextElementSibling?.cells[cellIndex].querySelector('textarea');
    below?.focus();
    below?.select();
}

function ruleActions(editor, name, index) {
    const ruleIn = table => childrenNamed(table, 'rule')[index];
    const action = (sign, key, change) =>
        button(sign, () => editor.edit((document, _, table) => void change(table, document)), {
            kind: 'plain',
            title: t(key),
            'aria-label': `${name}: ${t(key)}`,
        });
    return h(
        'td',
        { class: 'rule-actions' },
        action('+', 'tables.insert', (table, document) => dmn.addRule(document, table, ruleIn(table))),
        action('❐', 'tables.duplicate', (table, document) => dmn.duplicateRule(document, table, index)),
        action('↑', 'editor.up', table => dmn.moveRule(table, index, -1)),
        action('↓', 'editor.down', table => dmn.moveRule(table, index, 1)),
        action('×', 'modeler.delete', table => ruleIn(table).remove()),
    );
}

function ruleRow(editor, { table, columns, notes, matched, marked }, rule, index) {
    const name = t('tables.rule', { number: index + 1 });
    const entry = (column, first) => {
        const { side, type } = column;
        const value = textOf(rule, column);
        const change = (text, document, own) => setText(document, childrenNamed(own, 'rule')[index], column, text);
        const found = side === 'note' ? [] : notesAt(notes, cellOf(rule, column), value);
        const field = cell(editor, `${name}, ${nameOf(column)}`, value, change, {
            isFEEL: side !== 'note',
            class: side === 'note' ? 'is-text' : undefined,
            notes: found,
            placeholder: side === 'input' ? '-' : side === 'output' && type === 'string' && '"…"',
            onkey: moveOnEnter,
            onpaste: event => pasteIntoCell(editor, event, { index, first }),
        });
        return h('td', { class: side }, field, fieldNotes(found));
    };
    const isMatched = matched.includes(index + 1);
    const mark = {
        type: 'button',
        'aria-pressed': String(marked.has(index)),
        title: t('tables.mark'),
        onclick: event => markRule(editor, index, event.shiftKey),
        onkeydown: event => (event.ctrlKey || event.metaKey) && event.key === 'c' && copy(editor, table),
    };
    const tick = isMatched && h('strong', { title: t('decision.matched') }, ' ✓');
    return h(
        'tr',
        { key: rule.get('id') ?? index, class: marked.has(index) ? 'is-marked' : isMatched && 'is-matched' },
        h('th', { scope: 'row' }, h('button', mark, index + 1, tick)),
        columns.map(entry),
        ruleActions(editor, name, index),
    );
}

function head(editor, columns, notes) {
    const band = (side, key) => {
        const colspan = columns.filter(column => column.side === side).length;
        return colspan > 0 && h('th', { scope: 'colgroup', colspan, class: side }, t(key));
    };
    const whole = (kind, title) => h('th', { scope: 'col', rowspan: 2, class: kind }, title);
    return h(
        'thead',
        null,
        h(
            'tr',
            { class: 'rule-bands' },
            whole('rule-number', t('decision.rule')),
            band('input', 'tables.when'),
            band('output', 'tables.then'),
            whole('note', t('decision.note')),
            whole('rule-actions', h('span', { class: 'unseen' }, t('column.actions'))),
        ),
        h('tr', null, columns.slice(0, -1).map(column => columnHead(editor, column, notes))),
    );
}

/** @param {number[]} matched the numbers of the rules that a trial has matched */
export function ruleTable(editor, table, matched) {
    const { console, edit, draft } = editor;
    const [rules, columns, notes] = [childrenNamed(table, 'rule'), columnsOf(table), notesOf(draft.report)];
    const pages = Array.from({ length: Math.ceil(rules.length / pageRules) }, (_, page) => page * pageRules);
    const first = Math.min(console.local.firstRule ?? 0, pages.at(-1) ?? 0);
    const shared = { table, columns, notes, matched, marked: new Set(markedRules(editor)) };
    const rows = rules.slice(first, first + pageRules).map((rule, at) => ruleRow(editor, shared, rule, first + at));
    const addRule = () => {
        console.local.firstRule = rules.length - (rules.length % pageRules);
        edit((document, _, own) => void dmn.addRule(document, own));
    };
    const addColumn = side =>
        button(t(`tables.add-${side}`), () => edit((document, _, own) => dmn.addColumn(document, own, side)));
    const ranges = pages.map(start => [String(start), `${start + 1}–${Math.min(start + pageRules, rules.length)}`]);
    const copying = t(shared.marked.size > 0 ? 'tables.copy-marked' : 'tables.copy', { count: shared.marked.size });
    return [
        h(
            'div',
            { class: 'rule-grid', key: 'grid' },
            h('table', null, head(editor, columns, notes), h('tbody', null, rows)),
        ),
        h(
            'div',
            { class: 'actions', key: 'actions' },
            button(t('tables.add-rule'), addRule),
            ['input', 'output'].map(addColumn),
            button(copying, () => copy(editor, table), { disabled: rules.length === 0 }),
            button(t('tables.paste'), () => askToPaste(editor, table)),
            pages.length > 1 &&
                choice(t('tables.rules'), String(first), ranges, start => console.change({ firstRule: Number(start) })),
        ),
        h('p', { class: 'more', key: 'hint' }, t('tables.hint')),
    ];
}

/** Turns to the page that has a rule, or a cell of it. */
export function showRuleWith({ console, session }, id) {
    const table = childNamed(session.document.decision(session.chosen), 'decisionTable');
    const index = childrenNamed(table, 'rule').findIndex(rule => rule.descendants().some(tag => tag.get('id') === id));
    if (!id || index < 0) return;
    console.change({ firstRule: index - (index % pageRules) });
    setTimeout(() => {
        const row = document.querySelector('.rule-grid tbody')?.rows[index % pageRules];
        (row?.querySelector('[data-warned]') ?? row?.querySelector('textarea'))?.focus();
    }, 50);
}
