// One request, for whoever has started it: its values, its steps, and how it has ended.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { Draft } from '../form/draft.mjs';
import { formOf } from '../form/form.mjs';
import { formButton } from '../forms.mjs';
import { card, exactTime, heading, link, nothing, stateSign } from '../parts.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { processName, requestSign, requestsPath, titleOf } from './requests.mjs';

/** @typedef {{name: string, state: string, date: string, completedBy: ?string}} Step */

/** @param {any} reader @param {any} console */
async function load(reader, console) {
    const path = `${requestsPath}/${console.route.key}`;
    const { components, variables, ...more } = await reader.ask(path);
    const { items } = await reader.search(`${requestsPath}/search`, { processInstanceKey: console.route.key });
    const form = { components: components?.filter((/** @type {any} */ node) => node.type !== 'button'), variables };
    const hasValues = (components ?? variables)?.length > 0;
    const entered = hasValues && Object.assign(new Draft(console, path), { form, namesFilesOnly: true });
    return { ...items[0], ...more, path, entered };
}

/** @param {Step} step @param {number} index */
const stepRow = ({ name, state, date, completedBy }, index) =>
    h(
        'li',
        { key: index },
        h('strong', null, name),
        stateSign(state, 'step'),
        h('small', null, exactTime(date), completedBy && ` · ${completedBy}`),
    );

/** @param {any} console */
function actions(console) {
    const { processInstanceKey: key, processDefinitionId: id, mayWithdraw, path } = console.data;
    const withdrawal = {
        title: t('requests.withdraw'),
        kind: 'danger',
        text: t('requests.withdraw-text'),
        send: () => command('POST', `${path}/withdrawal`),
        done: t('requests.withdrawn'),
    };
    return [
        mayOnInstances(console, 'READ', id) &&
            h('a', { class: 'button', href: linkTo('instance', key) }, t('requests.instance')),
        mayWithdraw && formButton(console, withdrawal, {}),
    ];
}

/** @param {any} console */
function view(console) {
    const { data } = console;
    const { reason, steps, entered, outcome, startDate } = data;
    const facts = [processName(data), outcome].filter(Boolean).join(' · ');
    const below = [requestSign(data), ` ${facts} · `, exactTime(startDate)];
    const above = link(t('page.requests'), linkTo('requests'));
    const values = entered && formOf(entered, /** @type {any} */ ({ isLocked: true }));
    return [
        heading({ title: titleOf(data), above, below, actions: actions(console) }),
        h(
            'div',
            { class: 'request start', key: 'request' },
            reason && card(t('requests.reason'), h('p', { class: 'request-reason' }, reason)),
            steps.length > 0 && card(t('requests.steps'), h('ol', { class: 'request-steps' }, steps.map(stepRow))),
            card(t('requests.values'), values || nothing(t('requests.no-values'))),
        ),
    ];
}

export default {
    title: (/** @type {any} */ { data }) => (data ? titleOf(data) : t('requests.request')),
    load,
    view,
    tenant: (/** @type {any} */ data) => data.tenantId,
    every: 5_000,
};
