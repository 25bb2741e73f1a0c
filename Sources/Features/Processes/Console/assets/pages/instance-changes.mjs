// The changes that people have made to an instance, and the changes of state that can be made at one of its nodes.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { filled, formButton } from '../forms.mjs';
import { card, moment, table } from '../parts.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { hasText, t } from '../text.mjs';

export const loadChanges = (reader, processInstanceKey) =>
    reader.search(
        '/thalweg/v1/instance-changes/search',
        { processInstanceKey },
        { limit: 50, sort: { field: 'changeKey', order: 'DESC' } },
    );

/** Its tag begins with the version that it was made from. */
export const privateVersion = ({ processDefinitionVersionTag: tag }) =>
    `v${tag?.split('~')[0] ?? '?'} (${t('edit.private')})`;

const kindOf = ({ kind }) => (hasText(`changed.${kind}`) ? t(`changed.${kind}`) : kind);

/** What was changed, with a link to both diagrams if it was the model. */
export function changeText(change) {
    const text = [h('strong', null, kindOf(change)), ': ', change.summary];
    if (change.sourceProcessDefinitionKey === change.targetProcessDefinitionKey) return text;
    return h('a', { href: linkTo('change', change.processInstanceKey, { show: change.changeKey }) }, text);
}

export const changes = ({ now }, { changes: { items } }) =>
    items.length > 0 &&
    card(
        t('edit.list'),
        table({
            title: t('edit.list'),
            items,
            key: change => change.changeKey,
            columns: [
                { title: t('column.time'), kind: 'narrow', cell: change => moment(change.changeDate, now) },
                { title: t('column.what'), cell: changeText },
                { title: t('edit.author'), cell: change => change.author ?? '–' },
                { title: t('edit.reason'), cell: change => h('span', { class: 'message' }, change.reason) },
            ],
        }),
    );

/** Element instances with the changes between them, newest first. Within an instance, keys give the order. */
export function withChanges({ items, page }, changed) {
    const keyOf = row => BigInt(row.changeKey ?? row.elementInstanceKey);
    const oldest = page.totalItems > items.length ? keyOf(items.at(-1)) : 0n;
    const rows = [...items, ...changed.items.filter(change => keyOf(change) > oldest)];
    return rows.sort((one, other) => (keyOf(one) < keyOf(other) ? 1 : -1));
}

/**
 * The server lists only the flows taken since the model last changed. This adds the earlier ones that leave no doubt:
 * their source has completed and had no choice, and their target was reached.
 */
export function withEarlierFlows({ elements, flows }, model, changed) {
    const isChanged = changed.items.some(one => one.sourceProcessDefinitionKey !== one.targetProcessDefinitionKey);
    const all = isChanged && model ? [...model.elements.values()].filter(one => one.type === 'sequenceFlow') : [];
    const choosing = new Set(all.filter(flow => flow.hasCondition).map(flow => flow.source));
    const isCertain = ({ source, target }) =>
        elements.get(source)?.completed > 0 &&
        elements.has(target) &&
        !choosing.has(source) &&
        model.elements.get(source)?.type !== 'eventBasedGateway';
    return { elements, flows: new Set([...flows, ...all.filter(isCertain).map(flow => flow.id)]) };
}

/** Buttons for a node that the instance has reached. */
export function stateChanges(console, instance, element, counts) {
    const isReached = Boolean(counts?.active || counts?.completed || counts?.canceled || counts?.incidents);
    if (!element || !(isReached || element.isServiceNode)) return undefined;
    const form = (name, title, text, fields, body) =>
        formButton(console, {
            title,
            text,
            fields: [...fields, { name: 'reason', label: t('edit.reason') }],
            send: values =>
                command('POST', `/thalweg/v1/process-instances/${instance.processInstanceKey}/${name}`, body(values)),
            done: t('change.done'),
        });
    const provider = { name: 'provider', label: t('edit.provider'), isOptional: true };
    const rewind = ({ compensate, reason }) => ({ to: element.id, compensate: Boolean(compensate), reason });
    const withElement = values => ({ ...filled(values), elementId: element.id });
    return [
        isReached && form('rewind', t('edit.rewind'), t('edit.rewind-hint'), [compensationField()], rewind),
        isReached &&
            !/Gateway$|Event$/.test(element.type) &&
            form('repetition', t('edit.repeat'), t('edit.repeat-hint'), [], withElement),
        element.isServiceNode &&
            mayOnInstances(console, 'UPDATE', instance.processDefinitionId) &&
            form('rebinding', t('edit.rebind'), t('edit.rebind-hint'), [provider], withElement),
    ];
}

/** Asks whether completed work is undone. */
export const compensationField = () => ({
    name: 'compensate',
    label: t('edit.compensation'),
    options: [
        ['', t('edit.compensation-no')],
        ['yes', t('edit.compensation-yes')],
    ],
});
