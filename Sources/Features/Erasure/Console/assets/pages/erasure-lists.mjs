// The reports of erasures, and the duties to keep.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { count } from '../figures.mjs';
import { formButton } from '../forms.mjs';
import { button, dialog, exactTime, table, word } from '../parts.mjs';
import { cardActions, tableCard } from '../resources.mjs';
import { currentTenant } from '../tenants.mjs';
import { t } from '../text.mjs';

const duties = '/thalweg/v1/duties';
const day = 86_400_000;

/** @param {string} title @param {(item: any) => unknown} cell */
export const column = (title, cell) => ({ title: t(title), cell });

/** @param {(item: any) => unknown} cell */
export const actions = cell => ({ ...column('erasure.decision', cell), isUnseen: true });

/** @param {any} console @param {string} key */
function report(console, key) {
    /** @type {{erasureKey: string, places: object[], beyondReach: string[]}[]} */
    const all = console.data.erasures.items;
    const [{ places, beyondReach }] = all.filter(item => item.erasureKey === key);
    const title = t('erasure.report');
    const columns = [
        column('erasure.place', item => item.place),
        column('erasure.node', item => String(item.node ?? '–')),
        column('column.state', item => word('erasure-state', item.state)),
        column('erasure.date', item => (item.date ? exactTime(item.date) : item.note)),
    ];
    const rest = beyondReach.map(text => h('li', null, text));
    return dialog(console, {
        title,
        isPlain: true,
        body: [
            table({ title, items: places, key: (/** @type {any} */ item) => `${item.node} ${item.place}`, columns }),
            h('p', null, t('erasure.beyond')),
            h('ul', { lang: 'en' }, rest),
        ],
    });
}

/** @type {(console: any, items: object[]) => object} */
export const erasureCard = (console, items) =>
    tableCard({
        title: t('erasure.list'),
        items: items.slice(0, 100),
        key: (/** @type {any} */ item) => item.erasureKey,
        columns: [
            column('erasure.date', item => exactTime(item.creationDate)),
            column('erasure.reference', item => item.reference || item.erasureKey),
            column('erasure.items', item => count(item.processInstanceKeys.length + item.otherKeys.length)),
            column('column.state', item => word('erasure-state', item.state)),
            actions(item => button(t('erasure.report'), () => console.ask(() => report(console, item.erasureKey)))),
        ],
    });

const dutyForm = () => ({
    title: t('erasure.new-duty'),
    text: t('erasure.duty-hint'),
    fields: [
        {
            name: 'kind',
            label: t('erasure.kind'),
            options: ['PROCESS', 'INSTANCE', 'COLLECTION'].map(kind => [kind, word('erasure-kind', kind)]),
        },
        { name: 'name', label: t('erasure.duty-name') },
        { name: 'days', label: t('erasure.days'), type: 'number', min: 1, max: 36_500, isOptional: true },
        { name: 'reason', label: t('erasure.reason') },
    ],
    send: (/** @type {Record<string, string>} */ { days, ...duty }) =>
        command('POST', duties, { ...duty, tenantId: currentTenant(), milliseconds: Number(days) * day || undefined }),
});

/** @param {Record<string, string>} duty */
const liftForm = ({ dutyKey, name, reason, tenantId }) => ({
    title: t('erasure.lift'),
    text: `${name}: ${reason}`,
    tenantId,
    send: () => command('DELETE', `${duties}/${dutyKey}`),
});

/** @type {(console: any, items: object[]) => object} */
export const dutyCard = (console, items) =>
    tableCard(
        {
            title: t('erasure.duties'),
            items,
            key: (/** @type {any} */ item) => item.dutyKey,
            columns: [
                column('erasure.kind', item => word('erasure-kind', item.kind)),
                column('erasure.name', item => item.name),
                column('erasure.days', item => (item.milliseconds ? count(Math.ceil(item.milliseconds / day)) : '–')),
                column('erasure.reason', item => item.reason),
                actions(item => formButton(console, liftForm(item))),
            ],
        },
        cardActions(formButton(console, dutyForm())),
    );
