// The nodes, who leads, who lags, and what an administrator can do about it.

import { allOf, command, probe } from '../api.mjs';
import { clusterState } from '../clusters.mjs';
import { h } from '../element.mjs';
import { count, duration } from '../figures.mjs';
import { formButton } from '../forms.mjs';
import { clusterCharts, loadHistory } from '../history.mjs';
import { pageOfParts } from '../lists.mjs';
import { button, card, columns, facts, heading, moment, nothing, stateSign, table } from '../parts.mjs';
import { isAdministrator, steersCluster } from '../rights.mjs';
import { t } from '../text.mjs';
import { clusterPicture } from './cluster-picture.mjs';
import { invitation, invitationsPath, openInvitations } from './invitations.mjs';
import { machines } from './members.mjs';
import { restartButton } from './restart.mjs';
import { holdCard, switchButton } from './sites.mjs';
import { loadMembers } from './topology.mjs';
import { backupsPart, logPart, placementPart } from './upkeep.mjs';

async function loadState(reader, console) {
    const get = path => reader.get(`/thalweg/v1/${path}`);
    // A node that does not respond holds up nothing but its own row.
    const withFigures = async member => ({
        ...member,
        ...(member.isUp && (await get(`nodes/${member.nodeId}`).catch(() => {}))),
    });
    const { quarantine, ...rest } = await allOf({
        status: get('cluster/status'),
        members: loadMembers(reader).then(members => Promise.all(members.map(withFigures))),
        history: loadHistory(reader),
        quarantine: get('quarantine'),
        // They need a quorum, and the picture must not wait for one.
        invitations: isAdministrator(console) && probe(invitationsPath, undefined, { time: 1_000 }).catch(() => {}),
    });
    return { ...rest, quarantine: quarantine.items, unread: quarantine.unknownGroups };
}

/** A replica that is cut off cannot know what it lacks. */
const behind = group => (group.leader === null || group.leaderSilenceMilliseconds > 5_000 ? '–' : count(group.behind));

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
                { title: t('column.behind'), kind: 'number', cell: behind },
            ],
        }),
        status.groups
            .filter(group => group.stateReason)
            .map(group => h('p', { class: 'problem' }, group.stateReason)),
    );
}

function quarantined(console) {
    const { quarantine, unread } = console.data;
    const gap = unread && h('p', { class: 'problem' }, t('quarantine.unknown', { groups: unread.join(', ') }));
    if (quarantine.length === 0) return card(t('quarantine.title'), gap ?? nothing(t('quarantine.none')));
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
        gap,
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

function level({ status }) {
    const numbers = { part: status.featureLevel, whole: status.supportedFeatureLevel };
    return card(
        t('cluster.level'),
        facts([
            [t('cluster.in-force'), t('cluster.part-of', numbers)],
            [t('cluster.held-back'), status.heldBackBy.join(', ')],
        ]),
    );
}

function stateView(console) {
    const { status } = console.data;
    const reasons = (status.findings ?? []).map(finding => finding.text);
    const isNews = reason => reason && !(status.hold && reason.includes(status.hold.reason));
    return [
        holdCard(console, status.hold),
        reasons.filter(isNews).map(reason => h('p', { class: 'problem', key: reason }, reason)),
        clusterPicture(console),
        openInvitations(console, console.data.invitations?.items),
        clusterCharts(console.data.history),
        machines(console),
        groups(console.data),
        columns([quarantined(console)], [level(console.data)]),
    ];
}

const parts = {
    state: { load: loadState, view: stateView },
    placement: placementPart,
    backups: backupsPart,
    log: logPart,
};

function head(console) {
    const { members, status } = console.data;
    // The page loads more often than the frame.
    const data = console.status.data && { ...console.status.data, ...status };
    const mayInvite = isAdministrator(console) && members?.some(member => member.address);
    return heading({
        title: t('page.cluster'),
        below: t(`cluster.${clusterState({ ...console.status, data })}`),
        actions: [
            mayInvite && formButton(console, invitation(console)),
            members && steersCluster(console) && switchButton(console, members),
            isAdministrator(console) && restartButton(console),
        ],
    });
}

export default { title: () => t('page.cluster'), ...pageOfParts(parts, head) };
