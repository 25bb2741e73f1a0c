// A step's section of the manual, which the binary embeds.

import { h } from '../element.mjs';
import { htmlOf } from '../form/markdown.mjs';
import { sanitized } from '../form/sanitizer.mjs';
import { t } from '../text.mjs';
import { fieldOfJob } from './declarations.mjs';
import { inlineText } from './inputs.mjs';

/** The headings in the reference of bundles. */
export const headings = new Map(
    Object.entries({
        '': 'Inputs',
        job: 'Jobs for your own workers',
        call: 'Calls',
        service: 'Services',
        wait: 'Waiting',
        decide: 'Decisions',
        approval: 'Approvals',
        steps: 'Groups',
        parallel: 'Groups',
        race: 'Groups',
        each: 'Loops',
        set: 'Values',
        fail: 'Error branches',
    }),
);

/** @type {Map<string, string>} */
const pages = new Map();
/** @type {Map<string, object>} */
const sections = new Map();

/** Forms work even if this fails, and the next load tries again. */
export const loadReference = () =>
    Promise.allSettled(
        ['jobs', 'bundles'].map(async name => {
            if (pages.has(name)) return;
            const response = await fetch(new URL(`../reference/${name}.md`, import.meta.url));
            if (response.ok) pages.set(name, await response.text());
        }),
    );

/**
 * Without the table of arguments, which is too wide here, and without links, since the other pages are not here.
 * @type {(page: string, heading: string) => string | undefined}
 */
export function sectionOf(page, heading) {
    const start = [...page.matchAll(/^(#+) (.*)\n/gm)].find(match => match[2] === heading);
    if (!start) return undefined;
    // The sections on loops over rows and queries belong to that on loops.
    return page
        .slice((start.index ?? 0) + start[0].length)
        .split(new RegExp(`^#{2,${start[1].length}} (?!Loops over)`, 'm'))[0]
        .replace(/<!-- generated[^]*?<!-- end -->/g, '')
        .replace(/\[([^[\]]+)\]\([^)]*\)/g, '$1');
}

/** @type {(field: import('./declarations.mjs').Field, prefix?: string) => unknown[]} */
const argumentsOf = ({ members = [], items }, prefix = '') => [
    items && argumentsOf(items, `${prefix}*.`),
    members.map(one => [
        h('dt', null, h('code', null, prefix + one.name)),
        h('dd', null, inlineText(one.description ?? one.title ?? '')),
        argumentsOf(one, `${prefix}${one.name}.`),
    ]),
];

/** @type {(action: string, job?: import('./declarations.mjs').Job) => object} `''` stands for the bundle itself */
export function referenceOf(action, job) {
    const [page, heading] = job ? [pages.get('jobs'), action] : [pages.get('bundles'), headings.get(action) ?? ''];
    const key = `${action} ${t('steps.arguments')}`;
    const known = sections.get(key);
    if (known) return known;
    const section = page && sectionOf(page, heading);
    const view = h(
        'div',
        { class: 'prose reference', lang: 'en', key: action, tabindex: 0 },
        job?.description && h('p', null, inlineText(job.description)),
        job &&
            h(
                'details',
                { open: !section },
                h('summary', null, t('steps.arguments')),
                h('dl', null, argumentsOf(fieldOfJob(job))),
            ),
        section && sanitized(htmlOf(section)),
    );
    // A plug-in may change.
    if (section) sections.set(key, view);
    return view;
}
