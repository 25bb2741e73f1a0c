// The drill `transfer`, through the routes that `thalweg drill` uses. Like that command, it reports in English.

import { command, probe } from '../api.mjs';
import { failureText, Halt, rest } from '../progress.mjs';
import { currentTenant } from '../tenants.mjs';
import { t } from '../text.mjs';
import { deleteLoads, Load, waitFor } from './load.mjs';

/**
 * @typedef {import('../cluster-types.mjs').Alarm} Alarm
 * @typedef {import('../cluster-types.mjs').Alarms} Alarms
 * @typedef {import('../cluster-types.mjs').Member} Member
 * @typedef {import('../cluster-types.mjs').Status} Status
 * @typedef {import('../cluster-types.mjs').Values} Values
 * @typedef {import('../cluster-types.mjs').Page<unknown>} Page
 * @typedef {import('../progress.mjs').Progress} Progress
 * @typedef {import('./load.mjs').Finding} Finding
 * @typedef {{began: number, ended: number, isProven: boolean, recoverySeconds?: ?number,
 *     [more: string]: unknown}} Fault
 * @typedef {{expectations: {expectation: string, found: string, holds: boolean}[], faults: Fault[],
 *     findings: Finding[], longestGapSeconds?: number, [more: string]: unknown}} Report
 */

const own = '/thalweg/v1';
/** In seconds. */
const plan = { fault: 3, load: 20, recovery: 10, finish: 60, interval: 0.5 };
/** Warnings that mean less redundancy, or a node that may not start again. */
const warnings = ['link-down', 'replica-lag', 'disk-stalled', 'file-damage', 'settings-unusable', 'clock-skew'];

/** @type {() => Promise<string[]>} why the cluster cannot take a fault */
async function healthProblems() {
    /** @type {[Status, {items: Member[]}, Alarms, Record<string, {state: string}[]>]} */
    const [status, nodes, alarms, placement] = await Promise.all([
        probe(`${own}/cluster/status`),
        probe(`${own}/nodes`),
        probe(`${own}/alarms`),
        probe(`${own}/cluster/placement`),
    ]);
    /** @type {(alarm: Alarm) => boolean} */
    const isGrave = ({ present, kind, severity }) =>
        present && kind !== 'process' && (severity === 'critical' || warnings.includes(kind));
    return [
        // An even number of voters takes a fault as well as the odd one below it.
        ...(status.findings ?? []).filter(finding => finding.subject !== 'voters').map(finding => finding.text),
        ...nodes.items.filter(node => node.state !== 'up').map(node => `node ${node.nodeId} is ${node.state}`),
        ...alarms.items.filter(isGrave).map(alarm => alarm.summary),
        [...placement.moves, ...placement.slotMoves].some(move => move.state === 'moving') && 'replicas are moving',
    ].flatMap(problem => problem || []);
}

/** @type {(seconds: number) => Promise<string[]>} the problems that last for so long */
async function lastingProblems(seconds) {
    /** @type {string[]} */
    let problems = [];
    await waitFor(async () => (problems = await healthProblems()).length === 0, seconds * 1_000);
    return problems;
}

/** @type {() => Promise<void>} */
async function requireHealth() {
    const problems = await lastingProblems(3);
    if (problems.length > 0) throw new Halt([t('transfer.unhealthy'), ...problems].join('\n'));
}

/** @type {(load: Load) => Promise<Fault>} transfers leadership, and returns the report's entry for that */
async function strike(load) {
    /** @type {() => Promise<Status['groups']>} */
    const groups = async () => (await probe(`${own}/cluster/status`)).groups;
    const before = new Map((await groups()).map(({ group, leader }) => [group, leader]));
    const moved = new Map();
    const began = load.seconds;
    /** @type {number | undefined} */
    let ended;
    // It watches meanwhile, because a preferred leader soon takes its groups back.
    const watching = waitFor(async () => {
        const isLast = ended !== undefined;
        for (const { group, leader } of await groups().catch(() => [])) {
            const old = before.get(group);
            if (old && leader && leader !== old) moved.set(group, `group ${group}: from node ${old} to ${leader}`);
        }
        return isLast && moved.size > 0;
    }, plan.recovery * 1_000);
    const failure = await command('POST', `${own}/cluster/transfer-leadership`, {}).then(() => null, failureText);
    ended = load.seconds;
    await watching;
    const proofs = [...moved.values()].map(text => ({ text, holds: true }));
    return { fault: 'transfer', target: 'leader', began, ended, failure, proofs, isProven: !failure && moved.size > 0 };
}

/** @type {(load: Load, report: Report, progress: Progress) => Promise<void>} adds to the report as it goes */
async function exercise(load, report, progress) {
    const check = () => {
        if (progress.isStopped) throw new Halt('stopped by its user');
        if (load.failure) throw load.failure;
    };
    /** @type {(seconds: number) => Promise<void>} */
    const runUntil = async seconds => {
        for (check(); load.seconds < seconds; check()) {
            progress.note(t('transfer.count', { count: load.times.length }), (0.9 * load.seconds) / plan.load);
            await rest(250);
        }
    };
    progress.step(t('transfer.loading'));
    await load.start(plan.load);
    await runUntil(plan.fault);
    await requireHealth();
    progress.step(t('transfer.striking'));
    report.faults.push(await strike(load));
    progress.step(t('transfer.watching'));
    await runUntil(plan.load);
    await load.starting;
    progress.step(t('transfer.auditing'));
    await waitFor(async () => {
        check();
        return (await load.audit()).every(finding => finding.kind !== 'stuck');
    }, plan.finish * 1_000);
    await load.stop();
    judge(report, load, await load.audit(), await lastingProblems(plan.recovery));
}

/** @type {(report: Report, load: Load, findings: Finding[], problems: string[]) => void} */
function judge(report, load, findings, problems) {
    const [{ isProven, began, ended }] = report.faults;
    const resumed = load.times.find(time => time >= ended);
    report.faults[0].recoverySeconds = resumed ? resumed - began : null;
    /** @type {(kind: string) => string[]} */
    const texts = kind => findings.filter(finding => finding.kind === kind).map(finding => finding.text);
    /** @type {(expectation: string, found: string, holds: boolean) => unknown} */
    const expect = (expectation, found, holds) => report.expectations.push({ expectation, found, holds });
    /** @type {(text: string, found: string[]) => unknown} */
    const expectNone = (text, found) => expect(text, found.slice(0, 3).join('; ') || 'yes', !found.length);
    const wait = Math.round(load.longestWait * 1_000);
    expect('leadership moves to another node', isProven ? 'yes' : 'no', isProven);
    expectNone('nothing acknowledged is lost', texts('lost'));
    expectNone('nothing is done twice', texts('doubled'));
    expectNone(`all instances end within ${plan.finish} s after the load`, texts('stuck'));
    expect('commands are acknowledged after the fault', resumed ? 'yes' : 'no', Boolean(resumed));
    expect(`no command waits longer than ${plan.recovery} s`, `${wait} ms`, load.longestWait <= plan.recovery);
    expectNone('the cluster is healthy afterwards', problems);
    report.findings = findings.slice(0, 50);
    report.findingsLeftOut = findings.length - report.findings.length;
    report.lost = texts('lost').length;
    report.doubled = texts('doubled').length;
    report.longestGapSeconds = wait / 1_000;
}

/** @type {(report: Report, load: Load, isStopped: boolean) => Values} the body of the request that ends the drill */
function ending(report, { times }, isStopped) {
    const { lost, doubled, longestGapSeconds: gap } = report;
    const hasPassed = !report.aborted && report.expectations.every(one => one.holds);
    const loadSeconds = Math.min(plan.load, times.at(-1) ?? 0);
    /** @type {(_: unknown, place: number) => number} */
    const during = (_, place) => times.filter(time => Math.floor(time / plan.interval) === place).length;
    return {
        state: hasPassed ? 'PASSED' : isStopped && report.aborted ? 'ABORTED' : 'FAILED',
        lost,
        doubled,
        longestPauseMilliseconds: gap && Math.round(gap * 1_000),
        report: {
            ...report,
            hasPassed,
            loadSeconds,
            acknowledgedCommands: times.length,
            acknowledgedPerInterval: Array.from({ length: Math.ceil(loadSeconds / plan.interval) }, during),
            intervalSeconds: plan.interval,
        },
    };
}

/** @type {(console: Page, nodes: number, progress: Progress) => Promise<{drillKey: string, state: string}>} */
export async function runTransfer(console, nodes, progress) {
    progress.step(t('restart.checking'));
    await requireHealth();
    const runId = [...crypto.getRandomValues(new Uint32Array(2))].map(part => part.toString(16)).join('');
    const { drillKey } = await command('POST', `${own}/drills`, { scenario: 'transfer', runId });
    const load = new Load(runId, currentTenant());
    /** @type {Report} */
    const report = {
        scenario: 'transfer',
        hypothesis:
            'Leadership moves to another node, and nothing is lost or done twice. ' +
            `Run from the console, and checked through node ${console.about.nodeId}.`,
        drillKey,
        startDate: new Date().toISOString(),
        clusterId: console.about.clusterId,
        clusterName: console.about.name,
        version: console.about.version,
        username: console.about.caller.username,
        nodes,
        expectations: [],
        faults: [],
        faultsLeftOut: 0,
        findings: [],
    };
    const renew = () => command('POST', `${own}/drills/${drillKey}/renewal`, {});
    const lease = setInterval(() => renew().catch(error => error.status === 409 && (load.failure = error)), 5_000);
    try {
        await exercise(load, report, progress).catch(error => (report.aborted = failureText(error)));
        await load.stop();
        // Without the lease, another drill may be running, and its models must stay.
        await renew();
        progress.step(t('transfer.cleaning'));
        const cleanup = await deleteLoads().then(
            total => ({ found: `${total} instances`, holds: true }),
            error => ({ found: failureText(error), holds: false }),
        );
        report.expectations.push({ expectation: "the drill's instances and models are deleted", ...cleanup });
        const body = ending(report, load, progress.isStopped);
        await command('POST', `${own}/drills/${drillKey}/report`, body);
        return { drillKey, state: body.state };
    } finally {
        clearInterval(lease);
    }
}
