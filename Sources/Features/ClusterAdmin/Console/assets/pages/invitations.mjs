// Join tokens, with which a machine becomes a further node or replaces a lost one.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { duration } from '../figures.mjs';
import { actionsColumn } from '../lists.mjs';
import { button, dialog, moment, stateSign } from '../parts.mjs';
import { codeBlock, tableCard } from '../resources.mjs';
import { t } from '../text.mjs';

/**
 * @typedef {import('../cluster-types.mjs').Cluster} Cluster
 * @typedef {import('../cluster-types.mjs').Form} Form
 * @typedef {import('../cluster-types.mjs').Member} Member
 * @typedef {import('../cluster-types.mjs').Page<Cluster>} Page
 * @typedef {{invitationKey: string, invitedBy: string, nodesLeft: number, expiresAt: string}} Invitation
 */

export const invitationsPath = '/thalweg/v1/cluster/invitations';

/** @type {(text: string) => string} as one word for a shell */
export const shellWord = text => (/^[\w.:/=+,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @type {(label: string, text: string) => object} */
export const commandBlock = (label, text) =>
    h(
        'div',
        { class: 'command-block' },
        codeBlock(label, text),
        navigator.clipboard && button(t('tokens.copy'), () => navigator.clipboard.writeText(text)),
    );

/**
 * Shows the command, and then the node's arrival.
 * @type {(console: Page, title: string, made: {line: string, expiresInSeconds: number}) => void}
 */
function showCommand(console, title, { line, expiresInSeconds }) {
    const known = console.data.members.map(member => member.nodeId);
    /** @type {(member: Member) => object} */
    const arrival = ({ nodeId: node, role, state }) =>
        h('p', null, t('invite.joined', { node, role: t(`role.${role}`) }), ' ', stateSign(state, 'node'));
    console.ask(() => {
        const arrived = console.data.members.filter(member => !known.includes(member.nodeId));
        const waiting = h('p', { class: 'sign is-active' }, t('invite.waiting'));
        const body = [
            h('p', null, t('invite.run', { duration: duration(expiresInSeconds * 1_000) })),
            commandBlock(t('invite.command'), line),
            h('div', { role: 'status' }, arrived.length > 0 ? arrived.map(arrival) : waiting),
        ];
        return dialog(console, { title, body, isPlain: true });
    });
}

/** @type {(console: Page, lost?: Member) => Form} the form; `lost` is the member to replace */
export function invitation(console, lost) {
    const title = t(lost ? 'invite.replace' : 'invite.title');
    const host = lost?.address.replace(/:\d+$/, '');
    const wasStandby = lost?.isStandby ?? (lost?.role === 'learner' && !lost.votesIn?.length);
    return {
        title,
        confirm: t('invite.confirm'),
        text: [lost && t('invite.replace-hint', { node: lost.nodeId }), t('invite.hint')].join(' '),
        fields: [
            { name: 'address', label: t('invite.address'), value: host, hint: t('invite.address-hint') },
            { name: 'site', label: t('column.site'), value: lost?.site, isOptional: true },
            { name: 'isStandby', label: t('invite.standby'), type: 'checkbox', value: wasStandby },
        ],
        async send({ address, site, isStandby }) {
            const made = await command('POST', invitationsPath, {});
            const options = [
                `--address ${shellWord(address.trim())}`,
                site.trim() && `--site ${shellWord(site.trim())}`,
                isStandby && '--standby',
                lost && `--replace ${lost.nodeId}`,
                `--join ${shellWord(made.token)}`,
            ];
            return { ...made, line: `thalweg cluster setup ${options.filter(Boolean).join(' ')}` };
        },
        then: made => showCommand(console, title, made),
    };
}

/** @type {(console: Page, valid: Invitation[] | undefined) => object | false} */
export function openInvitations(console, valid = []) {
    const items = valid.filter(item => item.nodesLeft > 0);
    /** @type {(item: Invitation) => () => void} */
    const withdraw = item => () =>
        console.act(() => command('DELETE', `${invitationsPath}/${item.invitationKey}`), t('invite.withdrawn'));
    /** @type {import('../cluster-types.mjs').Column<Invitation>[]} */
    const columns = [
        { title: t('invite.by'), cell: item => item.invitedBy },
        { title: t('cluster.nodes'), cell: item => item.nodesLeft },
        { title: t('invite.expires'), cell: item => moment(item.expiresAt, console.now) },
        actionsColumn(item => button(t('invite.withdraw'), withdraw(item))),
    ];
    return items.length > 0 && tableCard({ title: t('invite.open'), items, columns, key: item => item.invitationKey });
}
