// The installed plug-ins: their state, what they bring and ask for, and links to their pages.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { formButton } from '../forms.mjs';
import { button, dialog, facts, heading, moment, word } from '../parts.mjs';
import { beginning, pollTime } from '../resources.mjs';
import { steersCluster } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';

const path = '/thalweg/v1/plugins';
const signs = { running: 'done', enabled: 'active', installed: 'held', failed: 'bad', rejected: 'bad' };

const pathOf = ({ id }) => `${path}/${encodeURIComponent(id)}`;
const nameOf = ({ id, version }) => `${id} ${version ?? ''}`.trim();
const sign = state => h('span', { class: `sign is-${signs[state] ?? 'ended'}` }, word('plugin', state));
const lines = parts => parts.length > 0 && parts.map(part => h('div', null, part));
const code = name => h('code', null, String(name));
const codes = names => lines(names.map(code));

function requests({ id, manifest }) {
    const needs = manifest?.needs ?? {};
    const operations = new Set(Object.values(manifest?.pages ?? {}).flatMap(page => page.operations ?? []));
    const ownTypes = Object.keys(manifest?.connectionTypes ?? {}).map(name => `${id}.${name}`);
    const types = [...ownTypes, ...(needs.connections ?? [])];
    const hosts = [...(needs.hosts ?? []).map(code), ...(types.length > 0 ? [t('plugins.connected-hosts')] : [])];
    return [
        [t('plugins.hosts'), needs.network ? t('plugins.any-host') : lines(hosts)],
        [t('plugins.folders'), codes(needs.folders ?? [])],
        [t('plugins.connections'), codes(types)],
        [t('plugins.operations'), codes([...operations])],
    ];
}

function offers({ id, enabled, manifest }) {
    const names = kind => codes(Object.keys(manifest?.[kind] ?? {}).map(name => `${id}.${name}`));
    const pages = Object.entries(manifest?.pages ?? {}).map(([name, { title }]) =>
        enabled ? h('a', { href: linkTo('plugin', `${id}.${name}`) }, `${title ?? name}`) : `${title ?? name}`,
    );
    const kinds = ['jobs', 'triggers', 'functions', 'brokers'];
    return [[t('plugins.pages'), lines(pages)], ...kinds.map(kind => [t(`plugins.${kind}`), names(kind)])];
}

/** The digest makes sure that what is enabled is what was shown. */
function askToEnable(console, plugin) {
    const { version, digest } = plugin;
    const asksForMore = requests(plugin).some(([, value]) => value);
    const requested = h('div', { class: 'plugin' }, facts(requests(plugin)));
    const enable = () => command('POST', `${pathOf(plugin)}/enable`, { version, digest });
    console.ask(() =>
        dialog(console, {
            title: t('plugins.enable-title', { name: nameOf(plugin) }),
            body: [h('p', null, t(asksForMore ? 'plugins.asks' : 'plugins.asks-nothing')), requested],
            confirm: t('plugins.enable'),
            onconfirm: () => console.act(enable, t('plugins.enabled')),
        }),
    );
}

function actions(console, plugin) {
    const name = nameOf(plugin);
    const disable = {
        title: t('plugins.disable'),
        text: t('plugins.disable-hint', { name }),
        send: () => command('POST', `${pathOf(plugin)}/disable`, {}),
        done: t('plugins.disabled'),
    };
    const remove = {
        title: t('plugins.remove'),
        kind: 'danger',
        text: t('plugins.remove-hint', { name }),
        send: () => command('DELETE', `${pathOf(plugin)}?version=${encodeURIComponent(plugin.version)}`),
        done: t('plugins.removed'),
    };
    if (plugin.enabled) return formButton(console, disable);
    // Removing a version removes all its packages.
    const sharesVersion = console.data.items.some(other => other.enabled && nameOf(other) === name);
    return [
        button(t('plugins.enable'), () => askToEnable(console, plugin), { kind: 'primary' }),
        !sharesVersion && formButton(console, remove),
    ];
}

const runnerLine = ({ runner, state, reason, sandboxed }) =>
    h(
        'li',
        { key: runner },
        [sign(state), ' ', h('code', null, runner), ' · ', t(sandboxed ? 'plugins.sandboxed' : 'plugins.unconfined')],
        reason && [' · ', reason],
    );

function pluginCard(console, plugin) {
    const { state, reason, manifest, publisher, installedAt, runners = [] } = plugin;
    const origin = publisher ? t('plugins.signed', { publisher }) : t('plugins.unverified');
    return h(
        'section',
        { class: 'card plugin', key: `${nameOf(plugin)} ${plugin.digest}` },
        h(
            'header',
            null,
            h('h2', null, nameOf(plugin)),
            sign(state),
            steersCluster(console) && state !== 'rejected' && h('div', { class: 'actions' }, actions(console, plugin)),
        ),
        manifest?.description && h('p', null, manifest.description),
        reason && h('p', { class: signs[state] === 'bad' ? 'problem' : 'below' }, reason),
        facts([...offers(plugin), ...requests(plugin)]),
        runners.length > 0 && h('ul', { 'aria-label': t('plugins.runners') }, runners.map(runnerLine)),
        manifest && h('p', { class: 'below' }, origin, ' · ', moment(installedAt, console.now)),
    );
}

function installation(console) {
    const onchange = ({ target }) => {
        const [file] = target.files;
        target.value = '';
        const done = plugin => t('plugins.installed', { name: nameOf(plugin) });
        if (file) console.act(() => command('POST', path, file), done);
    };
    const input = h('input', { type: 'file', accept: '.zip', class: 'unseen', onchange });
    return h('label', { class: 'button primary' }, t('plugins.install'), input);
}

const view = console => [
    heading({
        title: t('page.plugins'),
        below: t('plugins.hint'),
        actions: steersCluster(console) && installation(console),
    }),
    console.data.items.length === 0 && beginning(t('plugins.none'), 'thalweg plugins install shop'),
    console.data.items.map(plugin => pluginCard(console, plugin)),
];

export default { title: () => t('page.plugins'), load: reader => reader.get(path), view, every: pollTime };
