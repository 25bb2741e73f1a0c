// All clusters that this node reaches, each with a light for itself and for each of its nodes.

import { command, probe, Reader } from '../api.mjs';
import { countFailedRuns } from '../bundles.mjs';
import { clusterState, clusterTag, colourOf, colours, linkToCluster, nameOf } from '../clusters.mjs';
import { h } from '../element.mjs';
import { counted } from '../figures.mjs';
import { filled, formButton } from '../forms.mjs';
import { isFor } from '../pages.mjs';
import { heading, link, stateSign, word } from '../parts.mjs';
import { t } from '../text.mjs';

const path = '/thalweg/v1/fleet';
const patience = 5_000;
/** A browser has six connections to a server, and the rest of the page needs some. */
const askedAtOnce = 3;
const shownAlarms = 3;

/** @param {string | null} cluster */
async function lookAt(cluster, kept) {
    const ask = name => probe(`/thalweg/v1/${name}`, undefined, { cluster, time: patience });
    try {
        const [about, status] = [await ask('about'), await ask('cluster/status')];
        const look = { about, data: { ...status, alarms: await ask('alarms') }, nodes: (await ask('nodes')).items };
        const search = (path, filter, { sort, ...page }) =>
            probe(path, { filter, page, sort: sort && [sort] }, { cluster, time: patience });
        // A cluster without a majority still has lights.
        if (look.data.alarms.noQuorum) return look;
        return { ...look, failed: await countFailedRuns({ search, all: Reader.prototype.all }, kept).catch(() => {}) };
    } catch (error) {
        return { error };
    }
}

/** Each light comes when its cluster has answered: one that is silent holds up no other. */
async function lookAtAll(console, local, names) {
    const looks = (local.looks ??= new Map());
    const asked = (local.asked ??= new Map());
    const isDue = name => names.includes(name) && Date.now() - (asked.get(name) ?? 0) > 2_500;
    local.lookers ??= 0;
    if (local.lookers >= askedAtOnce) return;
    local.lookers += 1;
    while (console.local === local && !document.hidden && !console.isLocked) {
        const [name] = names.filter(isDue).sort((a, b) => (asked.get(a) ?? 0) - (asked.get(b) ?? 0));
        if (name === undefined || console.data?.names.join() !== names.join()) break;
        asked.set(name, Infinity);
        looks.set(name, await lookAt(name, (local[`kept ${name}`] ??= {})));
        asked.set(name, Date.now());
        console.draw();
    }
    local.lookers -= 1;
}

async function load(reader, console) {
    // Another page may be open by the time the lookers start.
    const { local } = console;
    const fleet = await reader.get(path);
    const names = [null, ...fleet.items.map(item => item.name)];
    for (let looker = 0; looker < askedAtOnce; looker += 1) setTimeout(() => lookAtAll(console, local, names));
    return { ...fleet, names };
}

const addition = ({ allowed }) => ({
    title: t('fleet.add'),
    kind: 'primary',
    fields: [
        { name: 'name', label: t('column.name'), pattern: '[A-Za-z0-9][\\w.\\-]*', hint: t('fleet.name-hint') },
        { name: 'addresses', label: t('fleet.addresses'), hint: t('fleet.allowed', { list: allowed.join(', ') }) },
        { name: 'token', label: t('fleet.token'), type: 'password', isOptional: true, hint: t('fleet.token-hint') },
        { name: 'colour', label: t('fleet.colour'), options: ['', ...colours].map(one => [one, t(`colour.${one}`)]) },
        { name: 'authority', label: t('fleet.authority'), type: 'lines', rows: 2, isOptional: true },
    ],
    send: ({ name, addresses, ...rest }) =>
        command('PUT', `${path}/${name}`, { ...filled(rest), addresses: addresses.split(/[\s,]+/).filter(Boolean) }),
    done: t('fleet.added'),
});

const removal = ({ name }) => ({
    title: t('fleet.remove', { name }),
    confirm: t('remove'),
    kind: 'danger',
    text: t('fleet.remove-question'),
    send: () => command('DELETE', `${path}/${name}`),
    done: t('fleet.removed'),
});

function nodeLight({ nodeId: node, state, site, groups }, cluster) {
    const behind = Math.max(0, ...groups.map(group => group.behind));
    const standing = state === 'up' ? t(groups.some(one => one.leader) ? 'cluster.leads' : 'cluster.follows') : '';
    return h(
        'li',
        { key: node, class: state === 'up' ? 'is-sound' : 'is-gone' },
        h('span', { class: 'light', 'aria-hidden': 'true' }),
        h('strong', null, link(t('cluster.node', { node }), linkToCluster(cluster, `#/nodes/${node}`))),
        h(
            'span',
            null,
            [site, standing || word('node', state), behind > 100 && `−${behind}`].filter(Boolean).join(' · '),
        ),
    );
}

/** The pages for administration that the cluster's token may open. */
function shortcuts(about, cluster) {
    const pages = ['cluster', 'settings', 'channels', 'drills'].filter(page => isFor(page, { about }));
    const shortcut = page => h('a', { class: 'button', href: linkToCluster(cluster, `#/${page}`) }, t(`page.${page}`));
    return h('p', { class: 'actions' }, pages.map(shortcut));
}

const alarmLine = ({ severity, summary }) => h('p', { class: 'more' }, stateSign(severity, 'severity'), ' ', summary);

/** @param {object} [member] nothing for the node's own cluster */
function clusterCard(console, member) {
    const look = console.local.looks?.get(member?.name ?? null) ?? {};
    const about = member ? look.about : console.about;
    const state = clusterState(look);
    const colour = colourOf(member?.colour, about);
    const alarms = look.data?.alarms.items ?? [];
    return h(
        'li',
        { class: 'card fleet-card', key: member?.name ?? '', 'data-colour': colour },
        h(
            'div',
            { class: 'heading' },
            h(
                'h2',
                null,
                h('a', { href: linkToCluster(member?.name) }, clusterTag(member?.name ?? nameOf(about), colour)),
            ),
            member && formButton(console, removal(member), { label: t('remove'), kind: 'plain' }),
        ),
        h(
            'p',
            { class: `state is-${state}` },
            h('span', { class: 'light', 'aria-hidden': 'true' }),
            t(`cluster.${state}`),
            look.failed?.totalItems > 0 &&
                link(counted('fleet.failed-runs', look.failed), linkToCluster(member?.name, '#/runs?state=stopped')),
            alarms.length > 0 &&
                link(t('fleet.alarms', { count: alarms.length }), linkToCluster(member?.name, '#/alarms')),
        ),
        alarms.slice(0, shownAlarms).map(alarmLine),
        look.error && h('p', { class: 'problem' }, look.error.message || t('cluster.gone')),
        look.nodes && h('ul', { class: 'nodes' }, look.nodes.map(node => nodeLight(node, member?.name))),
        about && shortcuts(about, member?.name),
        h(
            'p',
            { class: 'more' },
            [about?.version, member?.addresses.join(', ') ?? t('fleet.own')].filter(Boolean).join(' · '),
        ),
    );
}

function view(console) {
    const { allowed, items } = console.data;
    return [
        heading({
            title: t('page.fleet'),
            below: t(allowed.length > 0 ? 'fleet.hint' : 'fleet.off'),
            actions: allowed.length > 0 && formButton(console, addition(console.data)),
        }),
        h(
            'ul',
            { class: 'fleet' },
            [undefined, ...items].map(member => clusterCard(console, member)),
        ),
    ];
}

export default {
    title: () => t('page.fleet'),
    load,
    view,
};
