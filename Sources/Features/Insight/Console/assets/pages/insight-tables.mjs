// The tables of the insight page: waiting times, paths, and two versions side by side.

import { h } from '../element.mjs';
import { count } from '../figures.mjs';
import { localeTag } from '../locale.mjs';
import { table } from '../parts.mjs';
import { linkWith } from '../route.mjs';
import { t } from '../text.mjs';
import { duration } from './forecast.mjs';

export const percent = (share, signDisplay = 'auto') =>
    new Intl.NumberFormat(localeTag(), { style: 'percent', signDisplay }).format(share);

export const totalWaiting = report => report.elements.reduce((sum, item) => sum + item.waiting.total, 0);

const number = (title, cell) => ({ title, kind: 'number', cell });
const waitingElements = report => report.elements.filter(item => item.waiting.total > 0);

export function waitingTable({ route }, report) {
    const total = totalWaiting(report);
    const link = item => linkWith(route, { element: item.elementId, path: undefined });
    return table({
        title: t('insight.waiting'),
        items: waitingElements(report),
        key: item => item.elementId,
        empty: t('insight.no-waiting'),
        columns: [
            { title: t('column.element'), cell: item => h('a', { href: link(item) }, item.elementName) },
            number(t('insight.share'), item => percent(item.waiting.total / total)),
            number(t('insight.visits'), item => count(item.waiting.count)),
            number(t('insight.mean'), item => duration(item.waiting.mean)),
            number(t('insight.median'), item => duration(item.waiting.p50)),
            number('p90', item => duration(item.waiting.p90)),
            number(t('insight.total'), item => duration(item.waiting.total)),
        ],
    });
}

/** Gateways are left out: what follows them says which way was taken. */
function steps(path, model) {
    const names = path.elementIds.flatMap((id, index) => {
        if (model?.elements.get(id)?.type.endsWith('Gateway')) return [];
        const repeated = path.repeatedElementIds.includes(id) ? ` (${t('insight.repeated')})` : '';
        return [path.elementNames[index] + repeated];
    });
    return names.join(' › ');
}

export function pathTable({ route }, { report, drawn }) {
    const link = ({ rank, ...path }) => {
        const isShown = route.query.path === rank;
        const href = linkWith(route, { path: isShown ? undefined : rank, element: undefined });
        const props = { href, 'aria-current': isShown && 'true', onclick: () => scrollTo(0, 0) };
        return h('a', props, steps(path, drawn.model));
    };
    return table({
        title: t('insight.path'),
        items: report.paths.map((path, index) => ({ ...path, rank: String(index + 1) })),
        key: path => path.rank,
        columns: [
            { title: t('insight.path'), cell: path => [`${path.rank}. `, link(path)] },
            number(t('insight.share'), path => percent(path.duration.count / report.analyzed)),
            number(t('page.instances'), path => count(path.duration.count)),
            number(t('insight.median'), path => duration(path.duration.p50)),
            number('p90', path => duration(path.duration.p90)),
        ],
    });
}

/** @param {object[]} reports of the older and the newer version */
export function comparisonTable(reports, names) {
    const row = (name, text, value, id) => ({ key: `${name} ${id}`, name, text, values: reports.map(value) });
    const elements = new Map(reports.flatMap(waitingElements).map(item => [item.elementId, item.elementName]));
    const waited = id => report => {
        const item = report.elements.find(({ elementId }) => elementId === id);
        return item && item.waiting.total / report.analyzed;
    };
    const change = ({ values: [before, after], text }) =>
        text === duration && before > 0 && after !== undefined ? percent(after / before - 1, 'exceptZero') : '';
    return table({
        title: t('insight.compare'),
        items: [
            row(t('insight.completed'), count, report => report.completed),
            row(t('insight.terminated'), count, report => report.terminated),
            row(t('insight.different-paths'), count, report => report.pathCount),
            row(t('insight.median-duration'), duration, report => report.duration?.p50),
            row(t('insight.within', { share: percent(0.9) }), duration, report => report.duration?.p90),
            row(t('insight.within', { share: percent(0.99) }), duration, report => report.duration?.p99),
            ...[...elements].map(([id, name]) => row(t('insight.waiting-at', { name }), duration, waited(id), id)),
        ],
        key: item => item.key,
        columns: [
            { title: t('insight.measure'), cell: item => item.name },
            ...names.map((name, side) =>
                number(name, ({ values, text }) => (values[side] === undefined ? '–' : text(values[side]))),
            ),
            number(t('insight.change'), change),
        ],
    });
}
