// A rehearsal that harms nothing, and the reports of drills.

import { command, probe } from '../api.mjs';
import { lineChart } from '../charts.mjs';
import { h } from '../element.mjs';
import { count, duration } from '../figures.mjs';
import { formButton } from '../forms.mjs';
import { problemText } from '../notices.mjs';
import { card, facts, heading, nothing, stateSign, table } from '../parts.mjs';
import { steersCluster } from '../rights.mjs';
import { t } from '../text.mjs';

const reportBytes = 10_000_000;
const probePause = 50;
const rest = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));
const members = '/thalweg/v1/cluster/members';

/** Hands the lead to a node, and meanwhile asks again and again for what only a leader with a majority can confirm. */
async function handOver(node) {
    let isOver = false;
    let answeredAt = performance.now();
    let longest = 0;
    const ask = () => probe('/v2/process-instances/search', { filter: { processInstanceKey: '1' } });
    const asking = (async () => {
        for (let isLast = false; !isLast; await rest(probePause)) {
            isLast = isOver;
            const isAnswered = await ask().then(Boolean, () => false);
            longest = Math.max(longest, performance.now() - answeredAt);
            if (isAnswered) answeredAt = performance.now() + probePause;
        }
    })();
    const problem = await command('POST', '/thalweg/v1/cluster/transfer-leadership', { nodeId: node }).then(
        () => undefined,
        problemText,
    );
    isOver = true;
    await asking;
    const found = problem ?? t('drills.gap', { duration: duration(longest) });
    return { expectation: t('drills.takes-over', { node }), found, holds: !problem };
}

/** Every other voter leads once, then the one that led before. It stops at the first that cannot. */
async function rehearse(console, leader, others) {
    const { local } = console;
    local.steps = [];
    for (const node of [...others, leader]) {
        local.steps.push(await handOver(node));
        console.draw();
        if (!local.steps.at(-1).holds) return;
    }
}

const verdicts = items =>
    table({
        title: t('drills.expected'),
        items,
        key: item => item.expectation,
        columns: [
            { title: t('column.state'), kind: 'narrow', cell: item => outcome(item.holds) },
            { title: t('drills.expected'), cell: item => String(item.expectation) },
            { title: t('drills.found'), cell: item => h('span', { class: 'message' }, String(item.found)) },
        ],
    });

const outcome = holds => stateSign(holds ? 'SUCCESS' : 'FAIL', 'outcome');

function rehearsal(console) {
    const voters = console.data.items.filter(member => member.role === 'voter');
    const leader = voters.find(member => member.leads.includes(0))?.nodeId;
    const others = voters.map(member => member.nodeId).filter(node => node !== leader);
    const isPossible = leader !== undefined && others.length > 0 && voters.every(member => member.isConnected);
    const form = {
        title: t('drills.rehearse'),
        text: t('drills.rehearse-question', { count: others.length, node: leader }),
        send: () => rehearse(console, leader, others),
    };
    return card(
        t('drills.rehearsal'),
        isPossible &&
            steersCluster(console) &&
            h('div', { class: 'actions card-actions' }, formButton(console, form)),
        nothing(t(isPossible ? 'drills.rehearsal-hint' : 'drills.impossible')),
        console.local.steps?.length > 0 && verdicts(console.local.steps),
    );
}

/** A report as `thalweg drill` writes it; nothing for any other text. */
export function parseReport(text) {
    try {
        const report = JSON.parse(text);
        const lists = [report.expectations, report.faults, report.findings];
        const isWhole = lists.every(list => list.every(item => item && typeof item === 'object'));
        return isWhole && typeof report.scenario === 'string' && report.acknowledgedPerInterval.every(Number.isFinite)
            ? report
            : undefined;
    } catch {
        return undefined;
    }
}

function reportCard(report) {
    const seconds = value => (Number.isFinite(value) ? duration(value * 1_000) : '–');
    const faults = report.faults.map(fault => ({
        expectation: `${fault.fault}: ${fault.target} (${seconds(fault.began)})`,
        found: fault.failure ?? t('drills.recovered', { duration: seconds(fault.recoverySeconds) }),
        holds: fault.isProven,
    }));
    return card(
        t('drills.report', { name: report.scenario }),
        facts([
            [t('column.state'), outcome(report.hasPassed)],
            [t('cluster.nodes'), count(report.nodes)],
            [t('column.lasted'), seconds(report.loadSeconds)],
            [t('drills.commands'), count(report.acknowledgedCommands)],
            [t('drills.longest-gap'), seconds(report.longestGapSeconds)],
        ]),
        [report.aborted, ...report.findings.slice(0, 20).map(finding => finding.text)]
            .filter(Boolean)
            .map(text => h('p', { class: 'problem' }, String(text))),
        lineChart({
            title: t('overview.throughput'),
            values: report.acknowledgedPerInterval.map(value => value / report.intervalSeconds),
            text: value => count(Math.round(value)),
        }),
        verdicts([...faults, ...report.expectations]),
    );
}

function view(console) {
    const opened = async event => {
        const [file] = event.target.files;
        if (!file) return;
        const report = file.size <= reportBytes ? parseReport(await file.text()) : undefined;
        console.change({ report, isUnreadable: !report });
    };
    return [
        heading({ title: t('page.drills'), below: t('drills.hint') }),
        rehearsal(console),
        h(
            'label',
            { class: 'drop', key: 'drop' },
            h('span', null, h('strong', null, t('drills.open')), ' ', t('drills.open-hint')),
            h('input', { type: 'file', accept: '.json', class: 'unseen', onchange: opened }),
        ),
        console.local.isUnreadable && h('p', { class: 'problem', role: 'alert' }, t('drills.unreadable')),
        console.local.report && reportCard(console.local.report),
    ];
}

export default {
    title: () => t('page.drills'),
    load: reader => reader.get(members),
    view,
    every: 2_000,
};
