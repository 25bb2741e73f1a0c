// The decision editor: a table of rules, or one expression, and a trial that the server evaluates.

import { declaredForm } from '../declared.mjs';
import { control } from '../editor/controls.mjs';
import { findings } from '../editor/feedback.mjs';
import { trial } from '../editor/formats.mjs';
import { editorOf, tool, toolbar } from '../editor/history.mjs';
import { h } from '../element.mjs';
import { emptyValues, setValue } from '../form/draft.mjs';
import { askForm } from '../forms.mjs';
import { exactValue, spread } from '../json.mjs';
import { typedObject, variablesInput } from '../pages/variables.mjs';
import { button, card, choice, nothing } from '../parts.mjs';
import { codeBlock } from '../resources.mjs';
import { t } from '../text.mjs';
import * as dmn from './document.mjs';

const { childNamed, childrenNamed } = dmn;
const sides = ['input', 'output'];
/** Each cell is an input, and a page with very many is slow to type in. */
const pageRules = 100;

const textAt = (tag, ...path) => childNamed(tag, ...path, 'text')?.text ?? '';
const including = (options, value) => [...new Set([...options, value])];

/** @param {(value: *, document: object, decision: object, table: object) => *} change */
const property = ({ edit, session }, shown, change) =>
    h(
        'div',
        { key: shown.name },
        control(shown, (value, isTyping) =>
            edit((...parts) => change(value, ...parts), isTyping && `${session.chosen} ${shown.series ?? shown.name}`),
        ),
    );

function settings(editor, decision, table) {
    const id = decision.get('id');
    const policy = table?.get('hitPolicy') ?? 'UNIQUE';
    const aggregation = table?.get('aggregation') ?? '';
    const requirement = other =>
        property(
            editor,
            {
                name: `requires ${other}`,
                label: t('tables.requires', { id: other }),
                control: 'flag',
                value: Boolean(dmn.requirementOn(decision, other)),
            },
            (isSet, document, own) => dmn.setRequirement(document, own, other, isSet),
        );
    return h(
        'div',
        { class: 'table-settings' },
        property(editor, { name: 'name', control: 'text', value: decision.get('name') ?? '' }, (name, _, own) =>
            own.set('name', name),
        ),
        property(editor, { name: 'id', value: id, isLate: true }, (next, document) =>
            dmn.setDecisionID(document, id, next),
        ),
        table &&
            property(
                editor,
                { name: 'policy', value: policy, options: including(dmn.hitPolicies, policy), group: 'policy' },
                (next, ...parts) => dmn.setHitPolicy(parts[2], next),
            ),
        policy === 'COLLECT' &&
            property(
                editor,
                {
                    name: 'aggregation',
                    value: aggregation,
                    options: including(['', 'SUM', 'MIN', 'MAX', 'COUNT'], aggregation),
                },
                (next, ...parts) => parts[2].set('aggregation', next || undefined),
            ),
        editor.draft.ids.filter(other => other !== id).map(requirement),
    );
}

/** An input that writes one text of the file. */
const cell = ({ edit }, label, value, change, props) =>
    h('input', {
        value,
        'aria-label': label,
        class: 'is-code',
        autocomplete: 'off',
        spellcheck: 'false',
        oninput: ({ target }) => edit((document, _, table) => void change(target.value, document, table), label),
        ...props,
    });

/** An input keeps no line breaks. */
function lineOrLines(editor, label, value, change, props) {
    const node = cell(editor, label, value, change, props);
    return value.includes('\n') ? { ...node, tag: 'textarea' } : node;
}

function columnHead(editor, side, tag, index) {
    const name = t(`tables.${side}`, { number: index + 1 });
    const own = table => childrenNamed(table, side)[index];
    const typed = (document, table) => (side === 'input' ? document.ensure(own(table), 'inputExpression') : own(table));
    const type = (side === 'input' ? childNamed(tag, 'inputExpression') : tag)?.get('typeRef') ?? '';
    const text = (part, value, change, props) =>
        lineOrLines(editor, `${name}: ${t(part)}`, value, change, { placeholder: t(part), ...props });
    const setType = ({ target }) =>
        editor.edit((document, _, table) => typed(document, table).set('typeRef', target.value || undefined));
    const options = including(dmn.typeNames, type).map(value => h('option', { value }, value || '–'));
    const remove = () => editor.edit((...parts) => dmn.removeColumn(parts[2], side, index));
    return h(
        'th',
        { scope: 'col', class: side, key: `${side} ${index}` },
        h('p', null, name, button('×', remove, { kind: 'plain', 'aria-label': t('input.remove-named', { name }) })),
        text(
            'property.label',
            tag.get('label') ?? '',
            (label, _, table) => own(table).set('label', label || undefined),
            {
                class: undefined,
            },
        ),
        side === 'input'
            ? text('property.expression', textAt(tag, 'inputExpression'), (expression, document, table) => {
                  document.ensure(typed(document, table), 'text').text = expression;
              })
            : text('property.variable', tag.get('name') ?? '', (next, _, table) =>
                  own(table).set('name', next || undefined),
              ),
        h('select', { value: type, 'aria-label': `${name}: ${t('property.type')}`, onchange: setType }, options),
        text('tables.values', textAt(tag, `${side}Values`), (values, document, table) =>
            dmn.setOptional(document, own(table), [`${side}Values`, 'text'], values),
        ),
    );
}

function ruleRow(editor, table, rule, index, isMatched) {
    const name = t('tables.rule', { number: index + 1 });
    const entry = side => (column, place) => {
        const label = `${name}, ${t(`tables.${side}`, { number: place + 1 })}`;
        const value = textAt(childrenNamed(rule, `${side}Entry`)[place]);
        const change = (text, document, own) => dmn.setCell(document, own, index, side, place, text);
        const isText = side === 'output' && column.get('typeRef') === 'string';
        const placeholder = side === 'input' ? '-' : isText && '"…"';
        return h('td', { class: side }, lineOrLines(editor, label, value, change, { placeholder }));
    };
    const describe = (text, document, own) =>
        dmn.setOptional(document, childrenNamed(own, 'rule')[index], ['description'], text);
    const note = childNamed(rule, 'description')?.text ?? '';
    const action = (sign, label, change) =>
        button(sign, () => editor.edit((...parts) => change(parts[2])), {
            kind: 'plain',
            'aria-label': `${name}: ${label}`,
        });
    return h(
        'tr',
        { key: rule.get('id') ?? index, class: isMatched && 'is-matched' },
        h('th', { scope: 'row' }, index + 1, isMatched && h('strong', { title: t('decision.matched') }, ' ✓')),
        sides.map(side => childrenNamed(table, side).map(entry(side))),
        h('td', null, lineOrLines(editor, `${name}, ${t('decision.note')}`, note, describe, { class: undefined })),
        h(
            'td',
            { class: 'rule-actions' },
            action('↑', t('editor.up'), own => dmn.moveRule(own, index, -1)),
            action('↓', t('editor.down'), own => dmn.moveRule(own, index, 1)),
            action('×', t('modeler.delete'), own => childrenNamed(own, 'rule')[index].remove()),
        ),
    );
}

function ruleTable(editor, table, matched) {
    const { console, edit } = editor;
    const rules = childrenNamed(table, 'rule');
    const pages = Array.from({ length: Math.ceil(rules.length / pageRules) }, (_, page) => page * pageRules);
    const first = Math.min(console.local.firstRule ?? 0, pages.at(-1) ?? 0);
    const row = (rule, index) => ruleRow(editor, table, rule, first + index, matched.includes(first + index + 1));
    const addRule = () => {
        console.local.firstRule = rules.length - (rules.length % pageRules);
        edit((document, _, own) => dmn.addRule(document, own));
    };
    const addColumn = side =>
        button(t(`tables.add-${side}`), () => edit((document, _, own) => dmn.addColumn(document, own, side)));
    const ranges = pages.map(start => [String(start), `${start + 1}–${Math.min(start + pageRules, rules.length)}`]);
    const head = h(
        'tr',
        null,
        h('th', { scope: 'col' }, t('decision.rule')),
        sides.map(side => childrenNamed(table, side).map((tag, index) => columnHead(editor, side, tag, index))),
        h('th', { scope: 'col' }, t('decision.note')),
        h('th', { scope: 'col' }, h('span', { class: 'unseen' }, t('column.actions'))),
    );
    return [
        h(
            'div',
            { class: 'rule-grid', key: 'grid' },
            h('table', null, h('thead', null, head), h('tbody', null, rules.slice(first, first + pageRules).map(row))),
        ),
        h(
            'div',
            { class: 'actions', key: 'actions' },
            button(t('tables.add-rule'), addRule),
            sides.map(addColumn),
            pages.length > 1 &&
                choice(t('tables.rules'), String(first), ranges, start => console.change({ firstRule: Number(start) })),
        ),
        h('p', { class: 'more', key: 'hint' }, t('tables.hint')),
    ];
}

function logic(editor, decision, table, matched) {
    if (table) return ruleTable(editor, table, matched);
    if (!childNamed(decision, 'literalExpression')) return nothing(t('tables.other'));
    const shown = { name: 'expression', control: 'code', hint: '', value: textAt(decision, 'literalExpression') };
    return property(editor, shown, (text, document, own) => {
        document.ensure(own, 'literalExpression', 'text').text = text;
    });
}

/** The columns that only name a variable, of a decision and of those that it requires. */
export function trialInputs(document, id) {
    const types = { number: 'number', boolean: 'boolean', string: 'string', date: 'date', dateTime: 'datetime' };
    const needed = new Set([id]);
    const inputs = new Map();
    for (const decision of needed.values()) {
        const tag = document.decision(decision);
        for (const other of document.decisions)
            if (dmn.requirementOn(tag, other.get('id'))) needed.add(other.get('id'));
        for (const input of childrenNamed(childNamed(tag, 'decisionTable'), 'input')) {
            const name = textAt(input, 'inputExpression').trim();
            const type = types[childNamed(input, 'inputExpression')?.get('typeRef')];
            if (/^[\p{L}_][\p{L}\d_]*(\.[\p{L}_][\p{L}\d_]*)*$/u.test(name))
                inputs.set(name, { name, type, label: input.get('label') || name });
        }
    }
    return [...inputs.values()].filter(({ name }) => !needed.has(name.split('.')[0]));
}

function askToTry({ console, draft, session }) {
    const { given, further = '' } = console.local.trial ?? {};
    const { chosen: decisionId } = session;
    const inputs = declaredForm(trialInputs(session.document, decisionId), given);
    const send = async values => {
        const read = Object.entries(inputs.read(values));
        const variables = Object.assign(emptyValues(), exactValue(typedObject(values.variables).text));
        for (const [name, value] of read) setValue(variables, name.split('.'), value);
        const kept = {
            given: Object.fromEntries(read.map(([name, { text }]) => [name, text])),
            further: values.variables,
        };
        return { ...kept, decisionId, text: draft.text, ...(await trial(draft, { decisionId, variables })) };
    };
    askForm(console, {
        title: t('editor.try'),
        confirm: t('tables.evaluate'),
        fields: [...inputs.fields, { ...variablesInput(t('variables.further')), rows: 2, value: further }],
        send,
        then: outcome => console.change({ trial: outcome }),
    });
}

const outcomeCard = ({ result, failure, matchedRules, warnings }, hasRules) =>
    card(
        t('decision.result'),
        failure
            ? h('p', { class: 'problem', role: 'alert' }, failure)
            : codeBlock(t('decision.result'), spread(result)),
        hasRules &&
            !failure &&
            h(
                'p',
                null,
                matchedRules.length > 0
                    ? t('tables.matched', { rules: matchedRules.join(', ') })
                    : t('decision.no-match'),
            ),
        warnings.map(text =>
            h('p', { class: 'message' }, h('span', { class: 'sign is-warning' }, t('editor.warning')), ' ', text),
        ),
    );

export function decisionView(console, draft) {
    const editor = editorOf(console, draft);
    const { document, chosen } = editor.session;
    const decision = document.decision(chosen);
    const table = childNamed(decision, 'decisionTable');
    const { trial: last } = console.local;
    // A result is shown only beside the text that gave it.
    const outcome = last?.text === draft.text && last.decisionId === chosen && last.result !== undefined && last;
    const options = document.decisions.map(tag => [tag.get('id'), tag.get('name') || tag.get('id')]);
    const remove = () => editor.edit(next => dmn.removeDecision(next, chosen));
    return [
        h(
            'div',
            { class: 'decision-editor', key: 'decision', onkeydown: editor.onkeydown },
            toolbar(
                editor,
                tool(t('tables.add-decision'), t('tables.add-decision'), () =>
                    editor.edit(next => dmn.addDecision(next)),
                ),
                options.length > 1 && tool(t('tables.remove-decision'), t('tables.remove-decision'), remove),
                options.length > 1 && choice(t('tables.decision'), chosen, options, id => editor.select([id])),
            ),
            decision &&
                h(
                    'div',
                    { class: 'decision-body' },
                    settings(editor, decision, table),
                    logic(editor, decision, table, outcome ? outcome.matchedRules : []),
                    h(
                        'p',
                        { key: 'try' },
                        button(t('editor.try'), () => askToTry(editor), { disabled: !draft.isValid }),
                    ),
                ),
        ),
        outcome && outcomeCard(outcome, Boolean(table)),
        findings(draft, finding => editor.select([finding.elementId])),
    ];
}
