// The decision editor: a table of rules, or one expression, and a trial that the server evaluates.

import { declaredForm } from '../declared.mjs';
import { contextOf, control } from '../editor/controls.mjs';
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
import { ruleTable, showRuleWith } from './table.mjs';

const { childNamed, childrenNamed } = dmn;

const textAt = (tag, ...path) => childNamed(tag, ...path, 'text')?.text ?? '';
const including = (options, value) => [...new Set([...options, value])];

/** @param {(value: *, document: object, decision: object, table: object) => *} change */
function property({ draft, edit, session }, shown, change) {
    const set = (value, isTyping) =>
        edit((...parts) => change(value, ...parts), isTyping && `${session.chosen} ${shown.series ?? shown.name}`);
    const expression = childNamed(session.document.decision(session.chosen), 'literalExpression');
    const context = contextOf(draft, [session.chosen, expression?.get('id')], [shown]);
    return h('div', { key: shown.name }, control(shown, set, context));
}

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

function logic(editor, decision, table, matched) {
    if (table) return ruleTable(editor, table, matched);
    if (!childNamed(decision, 'literalExpression')) return nothing(t('tables.other'));
    const value = textAt(decision, 'literalExpression');
    const shown = { name: 'expression', control: 'code', hint: '', value, isFEEL: true };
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
    const show = ({ elementId }) => {
        editor.select([elementId]);
        showRuleWith(editor, elementId);
    };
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
                decision && button(t('editor.try'), () => askToTry(editor), { disabled: !draft.isValid }),
                options.length > 1 && choice(t('tables.decision'), chosen, options, id => editor.select([id])),
            ),
            decision &&
                h(
                    'div',
                    { class: 'decision-body' },
                    settings(editor, decision, table),
                    logic(editor, decision, table, outcome ? outcome.matchedRules : []),
                ),
        ),
        outcome && outcomeCard(outcome, Boolean(table)),
        findings(draft, show),
    ];
}
