// All pages by the first part of their address. A page's module is fetched when it is first needed.

import { shownCluster } from './api.mjs';
import { heading, nothing } from './parts.mjs';
import { isAdministrator, may, mayOnTasks, seesCluster, seesInstances } from './rights.mjs';
import { t } from './text.mjs';

const seesProcesses = console => may(console, 'PROCESS_DEFINITION READ_PROCESS_DEFINITION');
const hasLogin = ({ about }) => about?.hasLogin === true;

/**
 * Whether the reader has any use for a page. Its module in `pages/` has the same name, and exports:
 *
 * - `title`, `view`, and `load`, which asks for what it shows: functions of the console
 * - `news`: the filter of the events that have it load again, at most once in `pace` milliseconds
 * - `every` how many milliseconds it loads without events, and `quiet` how many while it gets them
 */
const audiences = {
    '': () => true,
    processes: seesProcesses,
    process: seesProcesses,
    instances: seesInstances,
    instance: seesInstances,
    incidents: seesInstances,
    tasks: console => mayOnTasks(console, 'READ'),
    jobs: seesInstances,
    messages: seesInstances,
    operations: console => may(console, 'BATCH READ'),
    cluster: seesCluster,
    alarms: seesCluster,
    drills: seesCluster,
    fleet: console => isAdministrator(console) && !shownCluster(),
    accounts: hasLogin,
    audit: console => hasLogin(console) && may(console, 'AUDIT_LOG READ'),
    about: () => true,
};

const unknownPage = {
    title: () => t('page.unknown'),
    view: () => [heading({ title: t('page.unknown') }), nothing(t('page.unknown-advice'))],
};

const fetched = new Map();

export const pageNames = Object.keys(audiences);
export const isFor = (name, console) => !pageNames.includes(name) || audiences[name](console);

/** Nothing until it has been fetched. */
export const pageNamed = name => (pageNames.includes(name) ? fetched.get(name) : unknownPage);

export async function fetchPage(name) {
    if (!pageNamed(name)) fetched.set(name, (await import(`./pages/${name || 'overview'}.mjs`)).default);
}

/** So that a tab has all pages when its node is lost, or has been upgraded. Whoever opens a page hears of failures. */
export async function fetchAllPages() {
    for (const name of pageNames) await fetchPage(name).catch(() => {});
}

/** What the menu leads to, in its sections. */
export const navigation = [
    ['', 'processes', 'instances', 'incidents', 'tasks', 'jobs', 'messages', 'operations'],
    ['cluster', 'alarms', 'drills', 'fleet'],
    ['accounts', 'audit', 'about'],
];

/** The entry of the menu that a page belongs to. */
export const entryOf = page => ({ process: 'processes', instance: 'instances' })[page] ?? page;
