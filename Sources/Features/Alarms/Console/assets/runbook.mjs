// What helps with an alarm: its entry in the runbook, which the binary embeds, and the pages that it is about.

import { h } from './element.mjs';
import { htmlOf } from './form/markdown.mjs';
import { sanitized } from './form/sanitizer.mjs';
import { isFor } from './pages.mjs';
import { linkToItem } from './resources.mjs';
import { linkTo, parseRoute } from './route.mjs';
import { t } from './text.mjs';

/** @typedef {{kind: string, source: string, summary: string}} Alarm */

/**
 * The sections by the kind of alarm. The console lacks the manual's other pages, so a link becomes their path.
 * @param {string} markdown
 */
export function runbookEntries(markdown) {
    const text = markdown.replace(/\[([^[\]]+)\]\(([^)#]*)[^)]*\)/g, (_, title, path) =>
        path ? `*${title}* (\`${`docs/${path}`.replace('docs/../', '')}\`)` : title,
    );
    const sections = text.split(/^## /m).slice(1).map(section => section.split(/\n(.*)/s));
    return new Map(sections.map(([kind, body]) => [kind, sanitized(htmlOf(body))]));
}

/** @type {Map<string, unknown> | undefined} */
let entries;

/** Alarms are shown even if this fails, and the next load tries again. */
export async function loadRunbook() {
    if (entries) return;
    await fetch(new URL('runbook.md', import.meta.url))
        .then(async response => {
            if (response.ok) entries = runbookEntries(await response.text());
        })
        .catch(() => {});
}

/**
 * @param {string} kind
 * @param {boolean} open
 */
export const runbookEntry = (kind, open) =>
    entries?.has(kind) &&
    h(
        'details',
        { class: 'runbook', open },
        h('summary', null, t('alarms.runbook')),
        h('div', { class: 'prose', lang: 'en' }, entries.get(kind)),
    );

/** @type {[RegExp, string][]} */
const pagesByKind = [
    [/^(site-lost|quorum-lost|no-leader|single-copy|takeover|held|level-kept)$/, 'cluster'],
    [/^(schedules-overdue|runs-missed)$/, 'schedules'],
    [/^(runner-outdated|home-moved)$/, 'runners'],
    [/^(settings-|retention-)/, 'settings'],
    [/^channels?-/, 'channels'],
    [/^subscription-/, 'subscriptions'],
    [/^key-expiry$/, 'connections'],
    [/^drill-/, 'drills'],
    [/^incidents$/, 'incidents'],
    [/^jobs-/, 'jobs'],
];

/**
 * A source may be shortened, so schedules and instances are taken from the summary.
 * @param {Alarm} alarm
 * @returns {string[][]} the text and the address of each page
 */
export function subjectsOf({ kind, source, summary }) {
    // A process chooses its own source.
    if (kind === 'process') {
        const key = /^Instance (\d+) /.exec(summary)?.[1];
        return key ? [[t('instance.title', { key }), linkTo('instance', key)]] : [];
    }
    const nodes = /^(?:objects-)?(?:node|link)-(\d+)(?:-(\d+))?/.exec(source)?.slice(1).filter(Boolean) ?? [];
    const found = nodes.map(node => [t('alarms.node', { node }), linkTo('nodes', node)]);
    if (source.startsWith('schedule-')) {
        const key = /.*: instance (\d+)/.exec(summary)?.[1];
        if (key) found.push([t('alarms.run', { key }), linkTo('run', key)]);
        const [, tenant = '<default>', name] = /(?:schedule|trigger) '(?:([^'/]+)\/)?([^']+)'/i.exec(summary) ?? [];
        if (name) found.push([t('alarms.schedule', { name }), linkToItem('schedules', name, tenant)]);
    }
    if (kind.startsWith('backup-')) found.push([t('tab.backups'), linkTo('cluster', 'backups')]);
    const page = pagesByKind.find(([pattern]) => pattern.test(kind))?.[1];
    return page ? [...found, [t(`page.${page}`), linkTo(page)]] : found;
}

/**
 * @param {object} console
 * @param {Alarm} alarm
 */
export const subjectLinks = (console, alarm) =>
    subjectsOf(alarm)
        .filter(([, href]) => isFor(parseRoute(href).page, console))
        .map(([text, href]) => h('a', { href }, text));
