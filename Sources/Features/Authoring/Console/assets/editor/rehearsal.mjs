// What a deployment would have done to the instances that have finished, for the dialog that asks about it.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { count } from '../figures.mjs';
import { deploymentForm } from '../resources.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';

/** @type {(group: any, hasSeveral: boolean) => any} */
function line({ count: number, processDefinitionId, reason, elementId, other, example }, hasSeveral) {
    const { processInstanceKey: key, businessId, detail } = example;
    return h(
        'li',
        null,
        `${count(number)} × ${hasSeveral ? `${processDefinitionId}: ` : ''}`,
        t(`rehearsed.${reason}`, { element: elementId ?? '', other: other ?? '' }),
        h(
            'small',
            null,
            ` ${t('rehearsal.example')} `,
            h('a', { href: linkTo('instance', key), target: '_blank' }, businessId ?? key),
            detail && `: ${detail}`,
        ),
    );
}

/** @type {(state: {report?: any, error?: Error}) => any} */
function shown({ report, error }) {
    if (error) return h('p', null, t('rehearsal.failed', { reason: error.message }));
    if (!report) return h('p', null, t('rehearsal.running'));
    if (report.instances === 0) return undefined;
    const part = (/** @type {string} */ result) => {
        const groups = report.groups.filter((/** @type {any} */ group) => group.result === result.toUpperCase());
        const lines = groups.map((/** @type {any} */ group) => line(group, report.processDefinitionIds.length > 1));
        const title = t(`rehearsal.${result}`, { number: count(report[result]) });
        return h('li', null, title, lines.length > 0 && h('ul', null, lines));
    };
    return [
        h('h3', null, t('rehearsal.title', { number: count(report.instances) })),
        h('ul', null, ['same', 'different', 'unknown'].map(part)),
    ];
}

/**
 * A field that asks for nothing. The reader need not wait for it.
 * @param {any} console
 * @param {{name: string, content: string | Uint8Array}[]} files
 * @param {string} tenant unless the dialog asks for one
 * @returns {object}
 */
export function rehearsalField(console, files, tenant) {
    const states = new Map();
    const begin = (/** @type {string} */ tenantId) => {
        states.set(tenantId, {});
        command('POST', '/thalweg/v1/rehearsals', deploymentForm(files, tenantId), { time: 600_000 })
            .then(
                report => states.set(tenantId, { report }),
                error => states.set(tenantId, { error }),
            )
            .then(() => console.draw());
    };
    const view = ({ tenantId = tenant }) => {
        if (!states.has(tenantId)) begin(tenantId);
        return h('div', { class: 'rehearsal', 'aria-live': 'polite' }, shown(states.get(tenantId)));
    };
    return { name: 'rehearsal', isOptional: true, view };
}
