// What several pages are made of.

import { clusterTag, colourOf, shownName } from './clusters.mjs';
import { h } from './element.mjs';
import { dateTime, distance, total } from './figures.mjs';
import { hasSeveralTenants, mixesTenants, shownTenant } from './tenants.mjs';
import { hasText, t } from './text.mjs';

/**
 * The name of a page, what it is about, and what can be done there.
 * @type {(parts: {title: unknown, above?: unknown, below?: unknown, actions?: unknown}) => object}
 */
export const heading = ({ title, above, below, actions }) =>
    h(
        'header',
        { class: 'heading', key: 'heading' },
        h(
            'div',
            null,
            above && h('p', { class: 'above' }, above),
            h('h1', null, title),
            below && h('p', { class: 'below' }, below),
        ),
        actions && h('div', { class: 'actions' }, actions),
    );

/** A word of the API in the reader's language, or as it is. */
export const word = (group, value) =>
    hasText(`${group}.${value}`) ? t(`${group}.${value}`) : String(value).toLowerCase().replaceAll('_', ' ');

/** Whether the step of an incident may have had its effect. The API has no type for that. */
export const isOutcomeUnknown = ({ errorMessage }) => Boolean(errorMessage?.startsWith('OUTCOME_UNKNOWN: '));

const errorTypeOf = incident => (isOutcomeUnknown(incident) ? 'OUTCOME_UNKNOWN' : incident.errorType);

export const errorTitle = incident => word('error', errorTypeOf(incident));

/** What an operator can do about an incident. */
export function advice(incident) {
    const name = `advice.${errorTypeOf(incident)}`;
    return t(hasText(name) ? name : 'advice.other');
}

const kinds = {
    ACTIVE: 'active',
    COMPLETED: 'done',
    TERMINATED: 'ended',
    CANCELED: 'ended',
    SUSPENDED: 'held',
    INCIDENT: 'bad',
    CREATED: 'active',
    FAILED: 'bad',
    RESOLVED: 'done',
    APPROVED: 'done',
    REJECTED: 'warning',
    healthy: 'done',
    degraded: 'bad',
    critical: 'bad',
    warning: 'warning',
    info: 'active',
    up: 'done',
    crashed: 'bad',
    silent: 'bad',
    unreachable: 'warning',
    behind: 'warning',
    unheard: 'warning',
    SUCCESS: 'done',
    FAIL: 'bad',
    RUNNING: 'active',
    WAITING: 'held',
    STARTING: 'held',
    PAUSED: 'held',
    MISSED: 'bad',
    BROKEN: 'bad',
    EXPIRED: 'bad',
    CHOSEN: 'done',
    UNHEALTHY: 'bad',
};

/** A state as a small sign: never by colour alone. */
export const stateSign = (state, group = 'state') =>
    h('span', { class: `sign is-${kinds[state] ?? 'ended'}` }, word(group, state));

/** How long ago, with the date for whoever wants to know. */
export const moment = (text, now) => {
    if (!text) return h('span', { class: 'none' }, '–');
    const time = Date.parse(text);
    return h('time', { datetime: text, title: dateTime(time) }, distance(time, now));
};

export const exactTime = text => h('time', { datetime: text }, dateTime(Date.parse(text)));

/** @type {(text: unknown, onclick: Function, props?: Record<string, unknown>) => object} */
export const button = (text, onclick, { kind = '', ...props } = {}) =>
    h(
        'button',
        {
            type: 'button',
            class: `button ${kind}`.trim(),
            onclick,
            ...props,
        },
        text,
    );

export const link = (text, href) => h('a', { href }, text);

/** A large number on the overview, which leads to what it counts. */
export const figure = (title, page, href, isBad) =>
    h(
        'a',
        { class: `figure${isBad && page.totalItems > 0 ? ' is-bad' : ''}`, href, key: title },
        h('strong', null, total(page)),
        h('span', null, title),
    );

export const nothing = text => h('p', { class: 'nothing' }, text);

/** Adds the tenant's column before that of the buttons, unless the rows are tenants themselves. */
export function withTenant(columns, items, key) {
    if (columns.some(column => column.title === t('column.tenant'))) return columns;
    if (!mixesTenants() || !items.some(item => item.tenantId && item.tenantId !== key(item))) return columns;
    const place = columns.length - (columns.at(-1).isUnseen ? 1 : 0);
    const tenant = { title: t('column.tenant'), kind: 'narrow', cell: item => item.tenantId ?? '–' };
    return [...columns.slice(0, place), tenant, ...columns.slice(place)];
}

/**
 * A table; narrow screens show each row as a card. On a page that mixes tenants, it names the tenant of each row.
 * @param {{title: string, columns: object[], items: object[], key: (item: object) => string, empty?: string,
 *     isWide?: boolean}} table what `isWide` has too many columns for a screen of middle size, too.
 *     A column has a `title` and a function `cell` from an item to what it shows; perhaps a `kind`, its class, and
 *     `isUnseen` if its title is only read aloud. A `head` stands above the column in place of its title
 */
export function table({ title, columns: own, items, key, empty, isWide }) {
    if (items.length === 0) return nothing(empty ?? t('none'));
    const columns = withTenant(own, items, key);
    return h(
        'div',
        // One that is too wide is scrolled by keys, too.
        { class: 'table-frame', tabindex: 0, role: 'group', 'aria-label': title },
        h(
            'table',
            { class: isWide && 'is-wide' },
            h('caption', { class: 'unseen' }, title),
            h(
                'thead',
                null,
                h(
                    'tr',
                    null,
                    columns.map(column =>
                        h(
                            'th',
                            { scope: 'col', class: column.kind, 'aria-sort': column.direction },
                            column.isUnseen
                                ? h('span', { class: 'unseen' }, column.title)
                                : (column.head ?? column.title),
                        ),
                    ),
                ),
            ),
            h(
                'tbody',
                null,
                items.map(item =>
                    h(
                        'tr',
                        { key: key(item) },
                        columns.map(column =>
                            h(
                                'td',
                                {
                                    class: column.kind,
                                    'data-title':
                                        typeof column.title === 'string' && !column.isUnseen
                                            ? column.title
                                            : undefined,
                                },
                                column.cell(item),
                            ),
                        ),
                    ),
                ),
            ),
        ),
    );
}

/** Facts by name. */
export const facts = list =>
    h(
        'dl',
        { class: 'facts' },
        list
            .filter(([, value]) => value)
            .map(([name, value]) => h('div', { key: name }, h('dt', null, name), h('dd', null, value))),
    );

export const card = (title, ...children) =>
    h('section', { class: 'card', key: title }, h('h2', null, title), children);

/** Cards in two columns, each as high as what is in it; one below the other on narrow screens. */
export const columns = (...lists) =>
    h(
        'div',
        { class: 'columns', key: 'columns' },
        lists.map((list, index) =>
            h(
                'div',
                {
                    key: index,
                },
                list,
            ),
        ),
    );

/** A field of a form with its name. */
export const field = (label, control, hint) =>
    h('label', { class: 'field' }, h('span', null, label), control, hint && h('small', null, hint));

/** The suggestions for the input whose `list` is this id. */
export const suggested = (id, texts) => texts && h('datalist', { id }, texts.map(value => h('option', { value })));

export function choice(label, value, options, onchange, hint) {
    return field(
        label,
        h(
            'select',
            { value, onchange: event => onchange(event.target.value) },
            options.map(([option, text]) => h('option', { value: option, key: option }, text)),
        ),
        hint,
    );
}

/**
 * A dialog over the page.
 * @param {import('./console.mjs').Console} console
 * @param {{title: string, body: *, confirm?: string, kind?: string, isReady?: boolean, isPlain?: boolean,
 *     onconfirm?: () => void, tenantId?: string}} options plain ones are only read
 */
export function dialog(console, options) {
    const { title, body, confirm, kind = 'primary', isReady = true, isPlain, onconfirm } = options;
    const tenantId = !isPlain && hasSeveralTenants() && (options.tenantId ?? shownTenant());
    // Beside "Cancel instance", a button "Cancel" would seem to do the same.
    const cancels = confirm?.toLowerCase().includes(t('cancel').toLowerCase());
    const dismissal = cancels ? t('dialog.back') : t('cancel');
    const submitted = event => {
        event.preventDefault();
        if (isReady && !console.isBusy) onconfirm();
    };
    return h(
        'dialog',
        {
            key: `dialog ${title}`,
            'aria-labelledby': 'dialog-title',
            mount: node => node.showModal(),
            oncancel: event => {
                event.preventDefault();
                console.dismiss();
            },
            onclick: event => event.target.tagName === 'DIALOG' && isPlain && console.dismiss(),
        },
        h(
            'form',
            { onsubmit: submitted },
            h(
                'div',
                { class: 'dialog-head' },
                h('h2', { id: 'dialog-title' }, title),
                // Nothing is done to a cluster that was taken for another.
                !isPlain && console.about && clusterTag(shownName(console), colourOf(console.colour, console.about)),
            ),
            tenantId && h('p', { key: 'tenant' }, h('strong', null, t('tenants.named', { tenantId }))),
            body,
            console.question.problem && h('p', { class: 'problem', role: 'alert' }, console.question.problem),
            h(
                'div',
                { class: 'actions' },
                button(isPlain ? t('close') : dismissal, () => console.dismiss()),
                !isPlain && h('button', { class: `button ${kind}`, disabled: !isReady || console.isBusy }, confirm),
            ),
        ),
    );
}
