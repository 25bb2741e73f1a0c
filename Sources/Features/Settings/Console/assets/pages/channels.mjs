// The channels through which alarms are sent: adding, changing, testing and removing one.

import { allOf, command, probe } from '../api.mjs';
import { guardedNew } from '../conflicts.mjs';
import { h } from '../element.mjs';
import { askForm, formButton } from '../forms.mjs';
import { actionsColumn } from '../lists.mjs';
import { button, heading, word } from '../parts.mjs';
import { Halt, withProgress } from '../progress.mjs';
import { beginning, listField, listIn, tableCard, textColumn } from '../resources.mjs';
import { isAdministrator, steersCluster } from '../rights.mjs';
import { t } from '../text.mjs';
import { caution, checksFirst, guardedPart, nodeTroubles, overrides, settingsPath } from './settings-change.mjs';

/**
 * @typedef {import('../cluster-types.mjs').Alarms} Alarms
 * @typedef {import('../cluster-types.mjs').Channel} Channel
 * @typedef {import('../cluster-types.mjs').Field} Field
 * @typedef {import('../cluster-types.mjs').Form} Form
 * @typedef {import('../cluster-types.mjs').Setting} Setting
 * @typedef {import('../cluster-types.mjs').Settings} Settings
 * @typedef {import('../cluster-types.mjs').Values} Values
 * @typedef {import('../cluster-types.mjs').Page<{alarms: Alarms, settings?: Settings}>} Page
 * @typedef {import('../api.mjs').Reader} Reader
 */

const routing = ['minimumSeverity', 'match'];
const server = ['url', 'user', 'password', 'caFile'];
/** @type {Record<string, string[]>} what the form asks for, by type. */
const properties = {
    mail: [...server, ...routing, 'from', 'to', 'tls'],
    webhook: [...server, ...routing, 'secret'],
    slack: ['url', ...routing],
    teams: ['url', ...routing],
    alertmanager: [...server, ...routing],
    'dead-man': server,
    syslog: routing,
};
/** The server never shows these, so an empty field keeps them. */
const credentials = ['url', 'secret', 'password'];

/** @type {(channel: {name: string, site?: string}, body: object) => Promise<object>} */
const edit = ({ name, site }, body) =>
    command('PATCH', `${settingsPath}/alarm-channels/${encodeURIComponent(name)}`, { ...body, site });

/** @type {(channel: {name: string, site?: string}) => (settings: Settings) => Channel | undefined} */
const storedAs = ({ name, site }) => settings =>
    settings.alarmChannels.find(one => one.name === name && one.site === site);

/** @type {(console: Page, values: Values) => Promise<string>} the route would merge it into one of the same name */
async function add(console, values) {
    const { name, type } = values;
    /** @type {(reader: Reader) => Promise<Channel | undefined>} */
    const read = reader => reader.get(settingsPath).then(storedAs({ name }));
    const unlessTaken = guardedNew(name, read, undefined, checksFirst);
    await unlessTaken(() => edit({ name }, { set: changesOf(type, values) }));
    return name;
}

/** @type {(type: string, values: Values) => object} what a form changes; null removes a property */
export function changesOf(type, values) {
    /** @type {Values} */
    const changes = { type };
    for (const name of properties[type]) {
        const value = name === 'tls' || name === 'password' ? values[name] : values[name].trim();
        if (value !== '') changes[name] = name === 'to' || name === 'match' ? listIn(value) : value;
        else if (!credentials.includes(name)) changes[name] = null;
    }
    if (changes.user === null && !changes.password) changes.password = null;
    return changes;
}

/** @type {(old: Channel | undefined) => Field[]} */
function propertyFields(old) {
    const kept = old && { isOptional: true, hint: t('channels.kept'), value: '' };
    const secret = `whsec_${btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))))}`;
    const severities = ['info', 'warning', 'critical'].map(one => [one, t(`from.${one}`)]);
    /** @type {(values: Values) => string} */
    const typeOf = values => old?.type ?? values.type;
    /** @type {(type: string) => Field} */
    const address = type => ({
        name: 'url',
        label: t('channels.url'),
        hint: t(`receiver.${type}`),
        isShown: values => typeOf(values) === type,
        ...kept,
    });
    return [
        ...['mail', 'webhook', 'slack', 'teams', 'alertmanager', 'dead-man'].map(address),
        { name: 'secret', label: t('channels.secret'), value: secret, hint: t('channels.secret-hint'), ...kept },
        { name: 'from', label: t('channels.from'), value: old?.from },
        { name: 'to', label: t('channels.to'), value: old?.to?.join(', '), hint: t('channels.to-hint') },
        { name: 'tls', label: t('channels.tls'), type: 'checkbox', value: old?.tls ?? true },
        { name: 'user', label: t('channels.user'), value: old?.user, isOptional: true },
        {
            name: 'password',
            label: t('channels.password'),
            type: 'password',
            autocomplete: 'new-password',
            isOptional: true,
            ...kept,
        },
        { name: 'caFile', label: t('channels.ca'), value: old?.caFile, isOptional: true, hint: t('channels.ca-hint') },
        { name: 'minimumSeverity', label: t('channels.sends'), options: severities, value: old?.minimumSeverity },
        listField('match', t('alarms.match'), old?.match, t('channels.match-hint')),
    ].map(one => ({ isShown: values => properties[typeOf(values)].includes(one.name), ...one }));
}

/** @type {(console: Page, channel: Channel) => boolean | undefined} */
const mayTest = (console, channel) => channel.isHere && steersCluster(console);

/** @type {(console: Page, name: string) => Form} */
const testForm = (console, name) => ({
    title: t('channels.test-title', { name }),
    confirm: t('channels.send'),
    text: t('channels.test-hint', { node: console.about.nodeId }),
    send: async () => {},
    then: () =>
        withProgress(console, t('channels.test-title', { name }), async progress => {
            progress.step(t('channels.sending'));
            await probe('/thalweg/v1/alarms/test', { channel: name }, { time: 90_000 }).catch(error => {
                throw error.status === 409 ? new Halt(t('channels.failed', { reason: error.message })) : error;
            });
            return h('p', null, t('channels.tested'));
        }),
});

/** @type {(console: Page, taken: string[]) => Form} */
const addition = (console, taken) => ({
    title: t('channels.add'),
    confirm: t('save'),
    text: t('channels.add-hint'),
    fields: [
        {
            name: 'name',
            label: t('column.name'),
            isValid: name => /^\w[\w.-]*$/.test(name) && !taken.includes(name),
            invalid: t('channels.name-rule'),
        },
        { name: 'type', label: t('column.type'), options: Object.keys(properties).map(one => [one, t(`via.${one}`)]) },
        ...propertyFields(undefined),
    ],
    send: values => add(console, values),
    done: t('channels.saved'),
    then: name => askForm(console, testForm(console, name)),
});

/** @type {(console: Page, channel: Channel, seen: Settings) => Form} */
function change(console, channel, seen) {
    const unlessStale = guardedPart(channel.name, seen, storedAs(channel));
    return {
        title: t('settings.change-title', channel),
        confirm: t('save'),
        fields: propertyFields(channel),
        send: values => unlessStale(() => edit(channel, { set: changesOf(String(channel.type), values) })),
        done: t('channels.saved'),
        then: () => mayTest(console, channel) && askForm(console, testForm(console, channel.name)),
    };
}

/** @type {(console: Page, channel: Channel) => *} */
function actions(console, channel) {
    const seen = channel.type && console.data.settings;
    const removal = {
        title: t('channels.remove', channel),
        confirm: t('remove'),
        kind: 'danger',
        text: t('channels.remove-hint'),
        send: () => edit(channel, { remove: true }),
        done: t('channels.removed'),
    };
    return [
        mayTest(console, channel) &&
            formButton(console, testForm(console, channel.name), { label: t('channels.test') }),
        seen && button(t('settings.change'), () => askForm(console, change(console, channel, seen))),
        channel.type && formButton(console, removal, { label: t('remove') }),
    ];
}

/** @type {(console: Page, setting?: Setting) => Channel[]} the stored channels, and the others that this node has */
function channelsOf({ data: { alarms, settings }, about }, setting) {
    const ownSite = settings?.nodes.find(node => node.nodeId === about.nodeId)?.site;
    const source = setting?.nodes.find(node => node.nodeId === about.nodeId)?.source;
    /** @type {(channel: Channel) => boolean} */
    const isHere = ({ site }) => (site ? source === 'site' && site === ownSite : source === 'cluster');
    const stored = (settings?.alarmChannels ?? []).map(channel => ({ ...channel, isHere: isHere(channel) }));
    const others = alarms.channels.filter(name => !stored.some(channel => channel.isHere && channel.name === name));
    return [...stored, ...others.map(name => ({ name, isHere: true }))];
}

/** @type {(channel: Channel) => string | undefined} */
function routeText({ type, minimumSeverity = 'info', match = [] }) {
    if (type === 'dead-man') return t('channels.pings');
    return type && [t(`from.${minimumSeverity}`), ...match].join(' · ');
}

/** @type {(console: Page) => *} */
function view(console) {
    const { settings, alarms } = console.data;
    const setting = settings?.items.find(item => item.name === 'alarms');
    const items = channelsOf(console, setting);
    const taken = items.map(channel => channel.name);
    const details = [
        textColumn(t('column.type'), ({ type }) => (type ? word('via', type) : t('channels.local'))),
        textColumn(t('channels.receiver'), channel => channel.to?.join(', ') ?? channel.host),
        textColumn(t('channels.sends'), routeText),
    ];
    /** @type {import('../cluster-types.mjs').Column<Channel>[]} */
    const columns = [
        { title: t('column.name'), cell: ({ name, site }) => [h('strong', null, name), ' ', h('small', null, site)] },
        ...(settings ? details : []),
        actionsColumn(channel => actions(console, channel)),
    ];
    const adds = button(t('channels.add'), () => askForm(console, addition(console, taken)), { kind: 'primary' });
    const failing = alarms.items.filter(alarm => alarm.source.startsWith('channel-'));
    const lacksWatchdog = items.length > 0 && items.every(({ type }) => type && type !== 'dead-man');
    return [
        heading({ title: t('page.channels'), below: t('channels.hint'), actions: settings && adds }),
        settings && setting && [...overrides(setting, undefined), ...nodeTroubles(settings)].map(caution),
        items.filter(({ problem }) => problem).map(({ name, problem }) => caution(`${name}: ${problem}`)),
        failing.map(alarm => h('p', { class: 'problem', key: alarm.id }, alarm.summary)),
        items.length === 0 && beginning(t('channels.none'), undefined),
        items.length > 0 && tableCard({ title: t('channels.list'), items, columns, key: one => items.indexOf(one) }),
        lacksWatchdog && h('p', { class: 'summary' }, t('channels.no-dead-man')),
    ];
}

/** @type {(reader: Reader, console: Page) => Promise<object>} */
const load = (reader, console) =>
    allOf({
        alarms: reader.get('/thalweg/v1/alarms'),
        settings: isAdministrator(console) ? reader.get(settingsPath) : undefined,
    });

export default { title: () => t('page.channels'), load, view, every: 5_000 };
