// The decisions that an instance has made: each with its table, in which the matched rules are marked.

import { h } from '../element.mjs';
import { button, facts, moment, nothing } from '../parts.mjs';
import { may } from '../rights.mjs';
import { t } from '../text.mjs';

const shownDecisions = 20;
/** Of a longer table, only the matched rules are shown at first. */
const shownRules = 25;

/** Evaluations and decisions never change, so the page reads each once. */
async function detailsOf(reader, console, item) {
    const known = (console.local.decisionDetails ??= new Map());
    const read = async path => {
        if (!known.get(path)) known.set(path, await reader.find(path));
        return known.get(path);
    };
    const readsTable = may(console, 'DECISION_DEFINITION READ_DECISION_DEFINITION', item.decisionDefinitionId);
    const [evaluation, decision] = await Promise.all([
        read(`/v2/decision-instances/${item.decisionEvaluationInstanceKey}`),
        readsTable ? read(`/thalweg/v1/decisions/${item.decisionDefinitionKey}`) : undefined,
    ]);
    return { evaluatedInputs: [], matchedRules: [], ...item, ...evaluation, decision };
}

/** @param {Promise<{items: object[]}>} history the instances of the chosen element */
export async function loadDecisions(reader, console, history) {
    if (!may(console, 'DECISION_DEFINITION READ_DECISION_INSTANCE')) return { items: [] };
    const filter = { processInstanceKey: console.route.key };
    if (console.route.query.element) {
        filter.elementInstanceKey = { $in: ['0', ...(await history).items.map(item => item.elementInstanceKey)] };
    }
    const newest = { limit: shownDecisions, sort: { field: 'evaluationDate', order: 'DESC' } };
    const { items, page } = await reader.search('/v2/decision-instances/search', filter, newest);
    const details = await Promise.all(items.map(item => detailsOf(reader, console, item)));
    return { items: details, hasMore: page.totalItems > items.length };
}

function ruleTable({ decision: { table }, evaluatedInputs, decisionDefinitionName }, rules, matched) {
    const inputs = table.inputs.map(input => input.label || input.expression);
    const outputs = table.outputs.map(output => output.label || output.name || t('decision.result'));
    const noteOf = rule => [rule.description, ...rule.annotations].filter(Boolean).join(' ');
    const hasNotes = rules.some(noteOf);
    const cell = (title, content, kind) => h('td', { 'data-title': title, class: kind }, content);
    const row = rule =>
        h(
            'tr',
            { key: rule.index, class: matched.has(rule.index) && 'is-matched' },
            cell(
                t('decision.rule'),
                [rule.index, matched.has(rule.index) && h('strong', null, ` ✓ ${t('decision.matched')}`)],
                'narrow',
            ),
            rule.inputs.map((text, index) => cell(inputs[index], h('code', null, text || '-'))),
            rule.outputs.map((text, index) => cell(outputs[index], h('code', null, text), 'output')),
            hasNotes && cell(t('decision.note'), noteOf(rule)),
        );
    const given = index => evaluatedInputs[index] && h('code', null, `= ${evaluatedInputs[index].inputValue}`);
    const head = h(
        'tr',
        null,
        h('th', { scope: 'col' }, t('decision.rule')),
        inputs.map((title, index) => h('th', { scope: 'col' }, title, given(index))),
        outputs.map(title => h('th', { scope: 'col', class: 'output' }, title)),
        hasNotes && h('th', { scope: 'col' }, t('decision.note')),
    );
    return h(
        'div',
        { class: 'table-frame rules', tabindex: 0, role: 'group', 'aria-label': decisionDefinitionName },
        h('table', null, h('thead', null, head), h('tbody', null, rules.map(row))),
    );
}

function decisionCard(console, item) {
    const { decision, decisionDefinitionName: name, decisionEvaluationInstanceKey: key } = item;
    const table = decision?.table;
    const matched = new Set(item.matchedRules.map(rule => rule.ruleIndex));
    const isWhole = table && (table.rules.length <= shownRules || console.local.wholeTable === key);
    const rules = table?.rules.filter(rule => isWhole || matched.has(rule.index)) ?? [];
    const code = text => text && h('code', null, text);
    const showAll = () => console.change({ wholeTable: key });
    return h(
        'section',
        { class: `card${item.evaluationFailure ? ' is-bad' : ''}`, key },
        h('h2', null, t('decision.title', { name }), ` v${item.decisionDefinitionVersion}`),
        item.evaluationFailure && h('p', { class: 'message late' }, item.evaluationFailure),
        facts([
            ...item.evaluatedInputs.map(input => [input.inputName, code(input.inputValue)]),
            [t('decision.result'), !item.evaluationFailure && code(item.result)],
            [t('decision.expression'), code(decision?.expression)],
            [t('decision.rule'), !table && [...matched].join(', ')],
            [t('decision.policy'), table && [table.hitPolicy, table.aggregation].filter(Boolean).join(' ')],
            [t('decision.evaluated'), moment(item.evaluationDate, console.now)],
        ]),
        table && matched.size === 0 && !item.evaluationFailure && nothing(t('decision.no-match')),
        table && !isWhole && button(t('decision.all', { count: table.rules.length }), showAll, { kind: 'plain' }),
        rules.length > 0 && ruleTable(item, rules, matched),
    );
}

export const decisions = (console, { decisions: { items, hasMore } }) => [
    items.map(item => decisionCard(console, item)),
    hasMore && h('p', { class: 'more' }, t('decision.more', { count: items.length })),
];
