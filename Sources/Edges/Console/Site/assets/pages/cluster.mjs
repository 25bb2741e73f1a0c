// The nodes, who leads, who lags, and what an administrator can do about it.

import { command } from '../api.mjs';
import { clusterState } from '../clusters.mjs';
import { h } from '../element.mjs';
import { bytes, count, duration } from '../figures.mjs';
import { tabs } from '../lists.mjs';
import { parseMetrics } from '../metrics.mjs';
import { button, card, columns, facts, heading, moment, nothing, stateSign, table } from '../parts.mjs';
import { seesCluster, steersCluster } from '../rights.mjs';
import { t } from '../text.mjs';
import { nodes } from './nodes.mjs';
import { backupsPart, logPart, placementPart } from './upkeep.mjs';

/** The part that the address names, if it is for this reader. */
function partOf(console) {
    const part = parts[console.route.key];
    return part && (part.isFor?.(console) ?? true) ? part : parts.state;
}

const load = (reader, console) => partOf(console).load(reader, console);

async function loadState(reader) {
    const paths = ['cluster/status', 'cluster/members', 'quarantine', 'nodes'].map(path => `/thalweg/v1/${path}`);
    const [status, members, quarantine, seen, metrics] = await Promise.all(
        [...paths, '/metrics'].map(path => reader.get(path)),
    );
    return { status, members: members.items, quarantine: quarantine.items, seen, metrics: parseMetrics(metrics) };
}

function groups({ status }) {
    return card(
        t('cluster.groups'),
        table({
            title: t('cluster.groups'),
            items: status.groups,
            key: group => group.group,
            columns: [
                {
                    title: t('column.state'),
                    kind: 'narrow',
                    cell: group =>
                        stateSign(group.isHealthy && group.state === 'sound' ? 'healthy' : 'degraded', 'node'),
                },
                {
                    title: t('column.group'),
                    cell: ({ group }) => t(group === 0 ? 'cluster.own-group' : 'cluster.group', { group }),
                },
                {
                    title: t('column.leader'),
                    cell: ({ leader, leaderSilenceMilliseconds: silence }) => [
                        leader === null ? t('cluster.no-leader') : t('cluster.node', { node: leader }),
                        silence > 1_000 &&
                            h('small', null, ` ${t('cluster.silent', { duration: duration(silence) })}`),
                    ],
                },
                { title: t('column.term'), kind: 'number', cell: group => count(group.term) },
                { title: t('column.committed'), kind: 'number', cell: group => count(group.commitIndex) },
                { title: t('column.applied'), kind: 'number', cell: group => count(group.appliedIndex) },
                { title: t('column.behind'), kind: 'number', cell: group => count(group.behind) },
            ],
        }),
        status.groups
            .filter(group => group.stateReason)
            .map(group => h('p', { class: 'problem' }, group.stateReason)),
    );
}

function quarantined(console) {
    const { quarantine } = console.data;
    if (quarantine.length === 0) return card(t('quarantine.title'), nothing(t('quarantine.none')));
    const lift = item => () =>
        console.act(
            () =>
                command('POST', '/thalweg/v1/quarantine/lift', {
                    group: item.group,
                    subject: item.subject,
                }),
            t('quarantine.lifted'),
        );
    return card(
        t('quarantine.title'),
        table({
            title: t('quarantine.title'),
            items: quarantine,
            key: item => `${item.group} ${item.subject}`,
            columns: [
                { title: t('column.what'), cell: item => item.title },
                { title: t('column.message'), cell: item => h('span', { class: 'message' }, item.reason) },
                { title: t('column.since'), cell: item => moment(item.quarantinedAt, console.now) },
                {
                    title: t('column.actions'),
                    isUnseen: true,
                    kind: 'number',
                    cell: item => steersCluster(console) && button(t('quarantine.lift'), lift(item)),
                },
            ],
        }),
    );
}

function answering({ data: { status, metrics }, now }) {
    const shown = (name, text) => metrics(name).map(({ value }) => text(value))[0];
    const date = seconds => moment(new Date(seconds * 1_000).toISOString(), now);
    const level = { level: status.featureLevel, supported: status.supportedFeatureLevel };
    return card(
        t('cluster.answering'),
        facts([
            [t('column.node'), status.nodeId],
            [t('cluster.disk'), shown('thalweg_disk_available_bytes', bytes)],
            [t('cluster.memory'), shown('process_resident_memory_bytes', bytes)],
            [t('cluster.certificates'), shown('thalweg_certificate_expiry_timestamp_seconds', date)],
            [t('column.started'), shown('process_start_time_seconds', date)],
            [t('cluster.level'), t('cluster.level-of', level)],
            [t('cluster.held-back'), status.heldBackBy.join(', ')],
        ]),
    );
}

function stateView(console) {
    const { status } = console.data;
    const reasons = [status.notReadyReason, status.lagReason, status.stateReason].filter(Boolean);
    return [
        reasons.map(reason => h('p', { class: 'problem', key: reason }, reason)),
        nodes(console),
        groups(console.data),
        columns([quarantined(console)], [answering(console)]),
    ];
}

const parts = Object.assign(Object.create(null), {
    state: { load: loadState, view: stateView },
    placement: placementPart,
    backups: backupsPart,
    log: logPart,
});

function view(console) {
    const shown = Object.keys(parts).filter(key => parts[key].isFor?.(console) ?? true);
    return [
        heading({ title: t('page.cluster'), below: t(`cluster.${clusterState(console.status)}`) }),
        tabs(
            console.route,
            shown.map(key => [key, t(`tab.${key}`)]),
        ),
        partOf(console).view(console),
    ];
}

export const clusterPage = {
    title: () => t('page.cluster'),
    isFor: seesCluster,
    load,
    view,
};
