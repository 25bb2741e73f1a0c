// Finding, exporting and erasing a person. The values stay in this page's memory: they are in no address or storage.

import { allOf, command, saveFile } from '../api.mjs';
import { h } from '../element.mjs';
import { count } from '../figures.mjs';
import { formButton } from '../forms.mjs';
import { spread } from '../json.mjs';
import { button, card, heading, link, word } from '../parts.mjs';
import { cardActions, tableCard } from '../resources.mjs';
import { linkTo } from '../route.mjs';
import { shownTenant } from '../tenants.mjs';
import { t } from '../text.mjs';
import { actions, column, dutyCard, erasureCard } from './erasure-lists.mjs';

/**
 * @typedef {{values: string[], include: string[], except: string[]} & Record<string, unknown>} Person
 * @typedef {{kind: string, key: string, name: string, foundIn: string[], reason: string, explanation: string}} Item
 */

/** A scan takes as long as the history is large. */
const time = 3_600_000;
/** @type {(action: string, body: object, isRaw?: boolean) => Promise<any>} */
const send = (action, body, isRaw) => command('POST', `/thalweg/v1/data-subjects/${action}`, body, { time, isRaw });

/** @param {any} console @param {Person} person */
async function find(console, person) {
    const { local } = console;
    const plan = await send('plan', person);
    Object.assign(local, { person, plan });
}

/** @param {any} console */
const findForm = console => ({
    title: t('erasure.find'),
    kind: 'primary',
    fields: [
        { name: 'values', label: t('erasure.values'), hint: t('erasure.values-hint'), type: 'lines', rows: 3 },
        { name: 'scan', label: t('erasure.scan'), type: 'checkbox', value: false },
    ],
    send: (/** @type {{values: string, scan: boolean}} */ { values, scan }) =>
        find(console, {
            values: values.split('\n').filter(value => value.trim()),
            scan: scan === true,
            tenantId: shownTenant(),
            include: [],
            except: [],
        }),
});

/** @type {(console: any, found: {person: Person, plan: {erase: Item[]}}) => object} */
const eraseForm = (console, { person, plan }) => ({
    title: t('erasure.erase'),
    kind: 'danger',
    text: t('erasure.final'),
    typed: String(plan.erase.length),
    fields: [{ name: 'reference', label: t('erasure.reference'), hint: t('erasure.reference-hint'), isOptional: true }],
    // Only what the reader has seen.
    send: (/** @type {{reference: string}} */ { reference }) =>
        send('erasure', { ...person, reference, only: plan.erase.map(item => item.key) }),
    done: t('erasure.done'),
    then: () => console.change({ person: undefined, plan: undefined }),
});

/**
 * Puts an item's key into one of the two lists, and plans again.
 * @param {any} console @param {string} label @param {Item} item @param {'include' | 'except'} list
 */
function moveButton(console, label, { key }, list) {
    const { person } = console.local;
    const without = (/** @type {string[]} */ keys) => keys.filter(other => other !== key);
    const moved = { ...person, include: without(person.include), except: without(person.except) };
    moved[list].push(key);
    return button(label, () => console.act(() => find(console, moved)), { disabled: console.isBusy });
}

/** @param {string} title @param {Item[]} items @param {...ReturnType<typeof column>} more further columns */
function itemCard(title, items, ...more) {
    /** @param {Item} item */
    const key = item => (item.kind === 'INSTANCE' ? link(item.key, linkTo('instance', item.key)) : item.key);
    return tableCard({
        title,
        items,
        key: (/** @type {Item} */ item) => item.key,
        columns: [
            column('erasure.kind', item => word('erasure-kind', item.kind)),
            column('erasure.key', key),
            column('erasure.name', item => item.name),
            column('erasure.found-in', item => item.foundIn.join(', ')),
            ...more,
        ],
    });
}

/** @param {any} console */
function planCards(console) {
    const { person, plan } = console.local;
    /** @param {Item} item */
    const reason = item => [
        h('strong', null, word('erasure-reason', item.reason)),
        item.reason === 'HELD' ? ` – ${item.explanation}` : '',
    ];
    /** @param {Item} item */
    const overrule = item =>
        ['SHARED', 'UNCERTAIN', 'EXCEPTED'].includes(item.reason) &&
        moveButton(console, t('erasure.include'), item, 'include');
    const save = async () => {
        const copy = await send('export', person, true);
        saveFile(spread(copy), 'personal-data.json');
        return JSON.parse(copy).items.some((/** @type {{lacksContent: boolean}} */ item) => item.lacksContent);
    };
    const saved = (/** @type {boolean} */ lacks) => t(lacks ? 'erasure.exported-partly' : 'erasure.exported');
    return [
        card(
            person.values.join(', '),
            h('p', null, t('erasure.scanned', { number: count(plan.scannedInstances) })),
            h('p', null, t('erasure.not-searched')),
            h(
                'ul',
                { lang: 'en' },
                plan.notSearched.map((/** @type {string} */ text) => h('li', null, text)),
            ),
            cardActions(
                button(t('erasure.export'), () => console.act(save, saved), { disabled: console.isBusy }),
                plan.erase.length > 0 && formButton(console, eraseForm(console, console.local)),
            ),
        ),
        itemCard(
            t('erasure.to-erase'),
            plan.erase,
            actions(item => moveButton(console, t('erasure.except'), item, 'except')),
        ),
        itemCard(t('erasure.to-keep'), plan.keep, column('erasure.reason', reason), actions(overrule)),
    ];
}

export default {
    title: () => t('page.erasure'),
    load: (/** @type {any} */ reader) =>
        allOf({
            erasures: reader.get('/thalweg/v1/erasures'),
            duties: reader.search('/thalweg/v1/duties/search', {}, { limit: 10_000 }),
        }),
    view: (/** @type {any} */ console) => [
        heading({
            title: t('page.erasure'),
            below: t('erasure.hint'),
            actions: formButton(console, findForm(console)),
        }),
        console.local.plan && planCards(console),
        erasureCard(console, console.data.erasures.items),
        dutyCard(console, console.data.duties.items),
    ],
    every: 3_000,
};
