// All pages by the first part of their address.

import { aboutPage } from './pages/about.mjs';
import { accountsPage } from './pages/accounts.mjs';
import { alarmsPage } from './pages/alarms.mjs';
import { auditPage } from './pages/audit.mjs';
import { clusterPage } from './pages/cluster.mjs';
import { drillsPage } from './pages/drills.mjs';
import { fleetPage } from './pages/fleet.mjs';
import { incidentsPage } from './pages/incidents.mjs';
import { instancePage } from './pages/instance.mjs';
import { instancesPage } from './pages/instances.mjs';
import { jobsPage } from './pages/jobs.mjs';
import { messagesPage } from './pages/messages.mjs';
import { operationsPage } from './pages/operations.mjs';
import { overviewPage } from './pages/overview.mjs';
import { processPage } from './pages/process.mjs';
import { processesPage } from './pages/processes.mjs';
import { tasksPage } from './pages/tasks.mjs';
import { heading, nothing } from './parts.mjs';
import { t } from './text.mjs';

/**
 * What a page has. All but the numbers are functions of the console.
 *
 * - `title`, `view`, and `load`, which asks for what it shows
 * - `isFor`: whether the reader has any use for it; without, everybody has
 * - `news`: the filter of the events that have it load again, at most once in `pace` milliseconds
 * - `every` how many milliseconds it loads without events, and `quiet` how many while it gets them
 */
export const pages = {
    '': overviewPage,
    processes: processesPage,
    process: processPage,
    instances: instancesPage,
    instance: instancePage,
    incidents: incidentsPage,
    tasks: tasksPage,
    jobs: jobsPage,
    messages: messagesPage,
    operations: operationsPage,
    cluster: clusterPage,
    alarms: alarmsPage,
    drills: drillsPage,
    fleet: fleetPage,
    accounts: accountsPage,
    audit: auditPage,
    about: aboutPage,
};

export const unknownPage = {
    view: () => [heading({ title: t('page.unknown') }), nothing(t('page.unknown-advice'))],
};

/** What the menu leads to, in its sections. */
export const navigation = [
    ['', 'processes', 'instances', 'incidents', 'tasks', 'jobs', 'messages', 'operations'],
    ['cluster', 'alarms', 'drills', 'fleet'],
    ['accounts', 'audit', 'about'],
];

/** The entry of the menu that a page belongs to. */
export const entryOf = page => ({ process: 'processes', instance: 'instances' })[page] ?? page;
