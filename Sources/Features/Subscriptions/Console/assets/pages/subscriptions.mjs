// Subscriptions to the event stream: their lag, their position and their dead letters.

import { command, Reader } from '../api.mjs';
import { h } from '../element.mjs';
import { count, duration } from '../figures.mjs';
import { filled, formButton } from '../forms.mjs';
import { actionsColumn, codeColumn } from '../lists.mjs';
import { utcText } from '../locale.mjs';
import { button, card, facts, link, moment, word } from '../parts.mjs';
import * as resources from '../resources.mjs';
import { isAdministrator } from '../rights.mjs';
import { millisecondsOf, subscriptionColumns, subscriptionSign, subscriptionsOf } from '../subscriptions.mjs';
import { t } from '../text.mjs';
import { secretButton, secretDialog } from './webhook-secret.mjs';

const shownLetters = 200;

const pathOf = ({ name, tenantId }, action = '') =>
    resources.ownPath(tenantId)`/subscriptions/${name}`.replace('?', `${action}?`);

/** Whoever else sees a subscription may pause, resume, replay and delete it, but no more. */
const owns = (console, { owner }) => isAdministrator(console) || owner === console.about.caller.username;

function subscriptionForm(console, old) {
    const optional = (name, label, hint) => ({ name, label, hint, value: old?.[name] ?? '', isOptional: true });
    const starts = ['latest', 'earliest'].map(place => [place, t(`position.${place}`)]);
    const { url = '', ...delivery } = old?.webhook ?? {};
    return {
        title: old ? t('resource.edit', { name: old.name }) : t('subscriptions.add'),
        confirm: t('save'),
        fields: [
            !old && { name: 'name', label: t('column.name') },
            !old && resources.tenantField(),
            resources.listField('types', t('subscriptions.types'), old?.types, t('subscriptions.types-hint')),
            optional('filter', t('subscriptions.filter'), t('subscriptions.filter-hint')),
            { ...optional('url', t('subscriptions.url'), t('subscriptions.url-hint')), value: url, type: 'url' },
            { name: 'lagAlarm', label: t('subscriptions.alarm'), value: old?.lagAlarm ?? '15m' },
            !old && { name: 'from', label: t('subscriptions.from'), options: starts },
        ],
        async send({ name = old.name, tenantId = resources.currentTenant(), types, url: target, ...rest }) {
            const path = pathOf({ name, tenantId });
            if (!old) await resources.refuseExisting(name, new Reader().find(path));
            return command('PUT', path, {
                ...filled(rest),
                types: resources.listIn(types),
                source: old?.source ?? undefined,
                subject: old?.subject ?? undefined,
                webhook: target ? { ...delivery, url: target } : undefined,
            });
        },
        done: t('resource.saved'),
        then({ secret, warnings }) {
            if (warnings) console.tell(warnings.join(' '), true);
            if (secret) console.ask(secretDialog(secret));
        },
    };
}

/** The request replaces all settings. */
async function saveSecret(subscription, secret) {
    const { types, source, subject, filter, lagAlarm, webhook } = await new Reader().get(pathOf(subscription));
    const settings = { types, source, subject, filter, lagAlarm, webhook: { ...webhook, secret } };
    return command('PUT', pathOf(subscription), settings);
}

const list = {
    hint: 'subscriptions.hint',
    empty: 'subscriptions.empty',
    example: "thalweg subscriptions create audit --type 'thalweg.instance.*'",
    isListing: true,
    load: (reader, console) => subscriptionsOf(reader, resources.currentTenant(), resources.listingAt(console)),
    actions: console => formButton(console, subscriptionForm(console), { kind: 'primary' }),
    columns(console) {
        const { name, state, lag, dead } = subscriptionColumns(console);
        const delivery = { title: t('subscriptions.delivery'), cell: one => word('delivery', one.delivery) };
        const types = resources.textColumn(t('subscriptions.types'), one => one.types.join(', ') || t('resource.all'));
        return [name, state, delivery, types, lag, dead];
    },
};

async function load(reader, console) {
    const item = await reader.find(pathOf({ name: console.route.key, tenantId: resources.currentTenant() }));
    const hasLetters = item?.deadLetters > 0 && owns(console, item);
    return { item, letters: hasLetters ? (await reader.get(pathOf(item, '/dead-letters'))).items : [] };
}

const seeking = subscription => ({
    title: t('subscriptions.seek'),
    text: t('subscriptions.seek-hint'),
    fields: [
        {
            name: 'to',
            label: t('subscriptions.to'),
            options: ['time', 'retained', 'earliest', 'latest'].map(place => [place, t(`position.${place}`)]),
        },
        { name: 'time', label: t('column.time'), type: 'datetime-local', isShown: ({ to }) => to === 'time' },
    ],
    send: ({ to, time }) =>
        command('POST', pathOf(subscription, '/seek'), { to: to === 'time' ? utcText(time) : to }),
    done: t('subscriptions.moved'),
});

/** For one dead letter, or without a key for all. */
function letterButtons(console, subscription, deadLetterKey) {
    const send = action => () => command('POST', pathOf(subscription, `/dead-letters/${action}`), { deadLetterKey });
    const discarding = {
        title: t(deadLetterKey ? 'subscriptions.discard' : 'subscriptions.discard-all'),
        kind: 'danger',
        text: t('subscriptions.discard-question', { count: deadLetterKey ? 1 : subscription.deadLetters }),
        send: send('deletion'),
        done: t('resource.deleted'),
    };
    const replay = () => console.act(send('replay'), answer => t('subscriptions.replayed', answer));
    return [
        owns(console, subscription) && formButton(console, discarding),
        button(t(deadLetterKey ? 'subscriptions.replay' : 'subscriptions.replay-all'), replay),
    ];
}

function deadLetters(console, subscription) {
    const { data, now } = console;
    const total = subscription.deadLetters;
    const shown = {
        title: t('subscriptions.dead'),
        items: data.letters.slice(0, shownLetters),
        key: letter => letter.deadLetterKey,
        isWide: true,
        empty: total > 0 ? t('subscriptions.for-owner', { count: total }) : t('subscriptions.no-dead'),
        columns: [
            codeColumn(t('column.type'), 'type'),
            codeColumn(t('subscriptions.subject'), 'subject'),
            resources.textColumn(t('resource.reason'), letter => letter.failure),
            { title: t('subscriptions.attempts'), kind: 'number', cell: letter => count(letter.attempts) },
            { title: t('column.failed'), cell: letter => moment(letter.failureDate, now) },
            actionsColumn(({ isQueued, deadLetterKey }) =>
                isQueued ? t('runstate.QUEUED') : letterButtons(console, subscription, deadLetterKey),
            ),
        ],
    };
    const rest = t('syncs.first', { shown: shownLetters, number: count(total) });
    return resources.tableCard(
        shown,
        total > 0 && resources.cardActions(letterButtons(console, subscription)),
        data.letters.length > shownLetters && h('p', { class: 'more' }, rest),
    );
}

function actions(console, subscription) {
    const { name, tenantId, state, failure } = subscription;
    const act = (label, action, done) =>
        button(t(label), () => console.act(() => command('POST', pathOf(subscription, action)), t(done)));
    const seek = owns(console, subscription) && formButton(console, seeking(subscription));
    if (subscription.delivery === 'TRIGGER') {
        const schedule = resources.linkToItem('schedules', name.replace(/^schedule:/, ''), tenantId);
        return [link(t('runs.schedule'), schedule), seek];
    }
    const remove = ({ discardUnread }) =>
        command('DELETE', pathOf(subscription) + (discardUnread ? '&discardUnread=true' : ''));
    const fields = [{ name: 'discardUnread', label: t('subscriptions.discard-unread'), type: 'checkbox' }];
    const save = secret => saveSecret(subscription, secret);
    return [
        resources.deleteButton(console, name, t('subscriptions.delete-question'), remove, { fields }),
        owns(console, subscription) &&
            formButton(console, subscriptionForm(console, subscription), { label: t('edit') }),
        owns(console, subscription) && subscription.webhook && secretButton(console, save),
        seek,
        state === 'ACTIVE' && failure && act('subscriptions.retry', '/resumption', 'resource.resumed'),
        state === 'PAUSED'
            ? act('resource.resume', '/resumption', 'resource.resumed')
            : act('resource.pause', '/pause', 'resource.paused'),
    ];
}

const pullCommand = ({ name, tenantId }) =>
    `thalweg subscriptions pull ${name}${tenantId === '<default>' ? '' : ` --tenant ${tenantId}`}`;

function view(console, subscription) {
    const { webhook, failure } = subscription;
    const { lag } = subscriptionColumns(console);
    const code = text => text && h('code', null, text);
    const settings = facts([
        [lag.title, lag.cell(subscription)],
        [t('subscriptions.alarm'), duration(millisecondsOf(subscription.lagAlarm))],
        [t('subscriptions.delivery'), word('delivery', subscription.delivery)],
        [t('subscriptions.owner'), subscription.owner],
        [t('subscriptions.types'), code(subscription.types.join(', ')) || t('resource.all')],
        [t('side.source'), code(subscription.source)],
        [t('subscriptions.subject'), code(subscription.subject)],
        [t('subscriptions.filter'), code(subscription.filter)],
        [t('subscriptions.url'), code(webhook?.url)],
        [t('subscriptions.attempts'), webhook?.maxAttempts],
    ]);
    return {
        below: subscriptionSign(subscription),
        actions: actions(console, subscription),
        body: [
            failure && card(t('subscriptions.failure'), h('p', { class: 'message' }, failure)),
            h('div', { class: 'card' }, settings),
            subscription.delivery === 'PULL' && resources.beginning(t('subscriptions.pull'), pullCommand(subscription)),
            (webhook || subscription.deadLetters > 0) && deadLetters(console, subscription),
        ],
    };
}

export default resources.resourcePage('subscriptions', list, { load, view });
