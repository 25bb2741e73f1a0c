// What follows from the members' roles and reports: sites, links, and the losses that the cluster survives.

/**
 * @typedef {import('../cluster-types.mjs').Link} Link
 * @typedef {import('../cluster-types.mjs').Member} Member
 * @typedef {import('../cluster-types.mjs').Peer} Peer
 * @typedef {import('../cluster-types.mjs').Site} Site
 * @typedef {import('../api.mjs').Reader} Reader
 */

/** @type {Record<string, string>} for a node that runs, by the leaders' verdict on it. */
const runningStates = { behind: 'behind', down: 'unheard', unknown: 'unjudged' };

/** @type {(reader: Reader) => Promise<Member[]>} the members, each with its `state`, `version` and whom it `sees` */
export async function loadMembers(reader) {
    const paths = ['/thalweg/v1/cluster/members', '/thalweg/v1/nodes'];
    /** @type {{items: Member[]}[]} */
    const [members, seen] = await Promise.all(paths.map(path => reader.get(path)));
    return members.items.map(member => {
        const heard = seen.items.find(one => one.nodeId === member.nodeId);
        const { state, sees, version } = heard ?? { state: 'unknown', sees: [], version: undefined };
        const isUp = state === 'up';
        return { ...member, sees, version, isUp, state: (isUp && runningStates[member.health]) || state };
    });
}

/** @type {(member: Member) => number | undefined} in log entries */
export const lagOf = ({ lag }) => (lag.length > 0 ? Math.max(...lag.map(group => group.entries)) : undefined);

/** @type {(member: Member) => number[]} */
const votesOf = ({ groups, votesIn = [] }) => [
    ...groups.filter(({ role }) => role === 'voter' || role === 'leaving').map(({ group }) => group),
    ...votesIn,
];

/** @type {(members: Member[]) => Member[][]} the voters of each group */
const electorates = members =>
    [...new Set(members.flatMap(votesOf))].map(group => members.filter(member => votesOf(member).includes(group)));

/**
 * How many more nodes may fail, whichever they are. Negative if some group is not known to have a quorum now.
 * @type {(members: Member[]) => number}
 */
export function survivableLosses(members) {
    /** @type {(voters: Member[]) => number} */
    const spare = voters => voters.filter(one => one.health === 'healthy').length - Math.floor(voters.length / 2) - 1;
    const all = electorates(members).map(spare);
    return all.length > 0 ? Math.min(...all) : 0;
}

/** @type {(members: Member[]) => Site[]} */
export function sitesOf(members) {
    const groups = electorates(members);
    return [...new Set(members.map(member => member.site ?? ''))].map(name => {
        const nodes = members.filter(member => (member.site ?? '') === name);
        /** @type {(voter: Member) => boolean} */
        const remains = voter => !nodes.includes(voter) && voter.health === 'healthy';
        const isSpare = groups.every(voters => voters.filter(remains).length * 2 > voters.length);
        const isMain = nodes.some(node => node.isStandby === false || votesOf(node).length > 0);
        return { name, nodes, standing: isMain ? (isSpare ? 'spare' : 'vital') : 'standby' };
    });
}

/**
 * A link is down if either end says so, and unknown if neither end is heard.
 * @type {(one: Member, other: Member) => Link}
 */
export function linkBetween(one, other) {
    /** @type {(from: Member, to: Member) => Peer[]} */
    const report = (from, to) => from.sees.filter(peer => peer.nodeId === to.nodeId && peer.state !== 'unknown');
    const reports = [...report(one, other), ...report(other, one)];
    if (reports.length === 0) return { state: 'unknown' };
    if (reports.some(peer => peer.state !== 'up')) return { state: 'down' };
    return { state: 'up', microseconds: reports.map(peer => peer.roundTripMicroseconds).find(Number.isFinite) };
}
