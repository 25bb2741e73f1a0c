// What the cluster's pages work out by themselves. Run with: node --test Tests/Web/ConsoleTests/site/

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

import { load } from './site.mjs';

const { Problem, Reader } = await load('api.mjs');
const { Console } = await load('console.mjs');
const { findingsOf } = await load('drill/load.mjs');
const { h, markup } = await load('element.mjs');
const { problemText } = await load('notices.mjs');
const { changesOf, default: channels } = await load('pages/channels.mjs');
const { shellWord } = await load('pages/invitations.mjs');
const { concerns } = await load('pages/nodes.mjs');
const { default: settings } = await load('pages/settings.mjs');
const { linkBetween, loadMembers, sitesOf, survivableLosses } = await load('pages/topology.mjs');
const { placementPart } = await load('pages/upkeep.mjs');

/** Opens a page on a cluster that responds to GET with `state[last part of the path]`. */
async function open(context, page, state) {
    const sent = [];
    context.mock.method(globalThis, 'fetch', async (path, { method, body }) => {
        if (method !== 'GET') sent.push(JSON.parse(body));
        const response = method === 'GET' ? state[path.split('/').at(-1)] : { warnings: [], deletions: [] };
        return new Response(JSON.stringify(response), { headers: { 'Content-Type': 'application/json' } });
    });
    const about = { nodeId: 1, clusterId: '0123456789abcdef', caller: { isAdministrator: true, permissions: [] } };
    const console = Object.assign(new Console(), { about, route: { query: {} }, local: {}, draw() {}, tell() {} });
    Object.assign(console, { state: { data: await page.load(new Reader(), console) } });
    const shown = () => h('div', null, console.question?.view(console) ?? page.view(console));
    const find = (node, isWanted) =>
        node.tag && (isWanted(node) ? node : node.children.map(child => find(child, isWanted)).find(Boolean));
    return {
        sent,
        text: () => markup(shown()),
        press: label => find(shown(), node => node.tag === 'button' && node.children[0] === label).props.onclick(),
        async submit(values) {
            console.answer(values);
            find(shown(), node => node.tag === 'form').props.onsubmit({ preventDefault() {} });
            while (console.isBusy) await new Promise(resolve => setImmediate(resolve));
        },
    };
}

test('the survivable losses are those that trying every set of nodes finds', () => {
    let seed = 7;
    const below = limit => (seed = (seed * 48_271) % 2_147_483_647) % limit;
    for (let round = 0; round < 300; round += 1) {
        const members = Array.from({ length: 1 + below(7) }, (_, place) => ({
            site: `site${below(3)}`,
            health: below(7) ? 'healthy' : 'down',
            groups: [],
            votesIn: [0, 1, 2].filter(() => place === 0 || below(5)),
        }));
        const serves = lost =>
            [0, 1, 2].every(group => {
                const voters = members.filter(one => one.votesIn.includes(group));
                const left = voters.filter(one => one.health === 'healthy' && !lost.includes(one));
                return left.length > voters.length - left.length;
            });
        const sets = members.reduce((all, one) => [...all, ...all.map(set => [...set, one])], [[]]);
        const fewestFatal = Math.min(...sets.filter(set => !serves(set)).map(set => set.length));

        assert.equal(Math.max(-1, survivableLosses(members)), fewestFatal - 1);
        for (const { nodes, standing } of sitesOf(members)) {
            if (standing !== 'standby') assert.equal(standing === 'spare', serves(nodes));
        }
    }
});

test('a link that works in one direction only is down', () => {
    const end = (nodeId, state) => ({ nodeId, sees: state ? [{ nodeId: 3 - nodeId, state }] : [] });
    const states = [['up', 'up'], ['up', 'silent'], ['crashed'], []].map(
        ([one, other]) => linkBetween(end(1, one), end(2, other)).state,
    );
    assert.deepEqual(states, ['up', 'down', 'down', 'unknown']);
});

test('a node has the alarms of itself, its links and its site', () => {
    const own = ['node-down:node-1', 'node-down:node-1-drill', 'link-down:link-1-3', 'site-lost:site-north'];
    const others = ['node-down:node-12', 'link-down:link-2-11', 'jobs-unattended:job-node-1', 'site-lost:site-south'];
    assert.deepEqual([...own, ...others].filter(id => concerns(id, { nodeId: 1, site: 'north' })), own);
});

test('a drill finds what is lost, doubled or stuck', () => {
    const told = { started: ['1'], completed: ['2'] };
    const instance = { processInstanceKey: '1', businessId: 'a', state: 'COMPLETED' };
    const job = { jobKey: '2', processInstanceKey: '1', elementId: 'Task', state: 'COMPLETED' };
    const kinds = (...given) => findingsOf(...given).map(finding => finding.kind);

    assert.deepEqual(kinds(told, [instance], [job]), []);
    assert.deepEqual(kinds(told, [], [job]), ['lost']);
    assert.deepEqual(kinds(told, [{ ...instance, state: 'ACTIVE' }], [{ ...job, state: 'CREATED' }]), ['lost', 'stuck']);
    assert.deepEqual(kinds(told, [instance, { ...instance, processInstanceKey: '3' }], [job]), ['doubled']);
    assert.deepEqual(kinds(told, [instance], [job, { ...job, jobKey: '3' }]), ['doubled']);
    assert.deepEqual(kinds({ ...told, completed: ['2', '2'] }, [instance], [job]), ['doubled']);
});

test('an empty field keeps a credential, and removes any other property', () => {
    const values = { url: '', user: 'ada', password: '', caFile: '' };
    assert.deepEqual(changesOf('dead-man', values), { type: 'dead-man', user: 'ada', caFile: null });
    assert.equal(changesOf('dead-man', { ...values, user: '' }).password, null);
});

test("a channel is not saved over a colleague's change without consent", async context => {
    const channel = { name: 'ops', type: 'mail', from: 'a@example.com', to: ['b@example.com'] };
    const state = { alarms: { items: [], channels: [] }, settings: { items: [], nodes: [], alarmChannels: [channel] } };
    const page = await open(context, channels, state);
    page.press('Change');
    channel.to.push('c@example.com');
    await page.submit({ minimumSeverity: 'critical' });
    assert.match(page.text(), /changed after you opened it.*c@example\.com/s);
    assert.deepEqual(page.sent, []);
    await page.submit({ isReplacing: true });
    assert.deepEqual(page.sent.map(({ set }) => [set.to, set.minimumSeverity]), [[['b@example.com'], 'critical']]);

    page.press('Add a channel');
    state.settings.alarmChannels.push({ name: 'log', type: 'syslog' });
    await page.submit({ name: 'log', type: 'syslog' });
    assert.match(page.text(), /log exists already/);
    assert.equal(page.sent.length, 1);
});

test("a setting is not tried over a colleague's change without consent", async context => {
    const item = { name: 'hosts', form: 'value', isRepeatable: true, value: 'a', values: ['a'], sites: [], nodes: [] };
    const page = await open(context, settings, { settings: { items: [item], nodes: [] } });
    page.press('Change');
    item.values.push('added-meanwhile');
    await page.submit({ value: 'b' });
    assert.match(page.text(), /changed after you opened it.*added-meanwhile/s);
    assert.deepEqual(page.sent, []);
    await page.submit({ isReplacing: true });
    assert.deepEqual(page.sent, [{ set: [{ name: 'hosts', value: 'b' }], unset: [] }]);
});

test('a setting that was unset says so until the restart', async context => {
    const nodes = [{ nodeId: 1, value: '/backup', source: 'cluster', needsRestart: true }];
    const items = [{ name: 'backup-dir', form: 'value', sites: [], nodes }];
    const page = await open(context, settings, { settings: { items, nodes: [] } });
    assert.match(page.text(), /\/backup.*Saved: not set/s);
});

test('the placement shows its obstacles, and a node that is down leaves no loss to survive', async context => {
    const nodes = [1, 2, 3].map(nodeId => ({ nodeId, state: 'up', sees: [] }));
    const members = nodes.map(({ nodeId }) => ({ nodeId, health: 'healthy', groups: [{ group: 0, role: 'voter' }] }));
    const page = await open(context, placementPart, {
        members: { items: members },
        nodes: { items: nodes },
        placement: { version: 0, obstacles: ['node 3 is full'], groups: [], nodes: [], moves: [] },
    });
    assert.match(page.text(), /node 3 is full/);
    assert.equal(survivableLosses(await loadMembers(new Reader())), 1);
    [nodes[2].state, members[2].health] = ['crashed', 'down'];
    assert.equal(survivableLosses(await loadMembers(new Reader())), 0);
});

test('a route that another cluster lacks is explained by its release', context => {
    const detail = "The path '/thalweg/v1/settings/check' does not exist. /v2/openapi.json lists all paths";
    const isBlamed = message => problemText(new Problem(404, 'NOT_FOUND', message)).includes('earlier release');
    assert.equal(isBlamed(detail), false);
    globalThis.location = { search: '?cluster=plant' };
    context.after(() => delete globalThis.location);
    assert.deepEqual([detail, 'Node 4 is not a member of this cluster'].map(isBlamed), [true, false]);
});

test('typed text stays one word in a shown command', () => {
    for (const text of ['north', "it's", 'a b', '$(echo a)', '[::1]', '*']) {
        assert.equal(execFileSync('sh', ['-c', `printf %s ${shellWord(text)}`], { encoding: 'utf8' }), text);
    }
});
