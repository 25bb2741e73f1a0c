// All pages by the first part of their address. A page's module is fetched when it is first needed.

import menus from './all/menu.mjs';
import { heading, nothing } from './parts.mjs';
import { t } from './text.mjs';

/**
 * The entries that the modules in `menu/` export as `pages`:
 *
 * - `name`: the first part of the address. The text `page.NAME` labels it in the menu
 * - `isFor`: a function of the console that says whether the reader has any use for the page
 * - `section` and `order`: its entry of the menu, and its place among the tabs there; or `parent`, the page whose
 *   tab it belongs to
 * - `isListed`: optionally, such a function that keeps it out of the menu of some who may open it
 * - `isOfAllTenants`: true if the choice of a tenant does not apply, as in the sections `cluster` and `other`
 * - `key`: optionally, the letter that opens it after `g`
 *
 * The page's module in `pages/` has the same name. Its default export has:
 *
 * - `title`, `view`, and `load`, which asks for what it shows: functions of the console
 * - `news`: the filter of the events that have it load again, at most once in `pace` milliseconds
 * - `every` how many milliseconds it loads without events, and `quiet` how many while it gets them
 * - `tenant`: for the page of one item, a function from what `load` returned to that item's tenant
 * - `fillsWindow`: optionally, a function of the console that says whether the menu makes way for the page
 */
const entries = new Map(menus.flatMap(menu => menu.pages ?? []).map(entry => [entry.name, entry]));

const unknownPage = {
    title: () => t('page.unknown'),
    view: () => [heading({ title: t('page.unknown') }), nothing(t('page.unknown-advice'))],
};

const fetched = new Map();

export const pageNames = [...entries.keys()];
export const isFor = (name, console) => !entries.has(name) || entries.get(name).isFor(console);
export const isListed = (name, console) => isFor(name, console) && (entries.get(name).isListed?.(console) ?? true);

/** Nothing until it has been fetched. */
export const pageNamed = name => (pageNames.includes(name) ? fetched.get(name) : unknownPage);

export async function fetchPage(name) {
    if (!pageNamed(name)) fetched.set(name, (await import(`./pages/${name || 'overview'}.mjs`)).default);
}

export const fetchPanel = async name => (await import(`./panels/${name}.mjs`)).default;

/** So that a tab has all pages when its node is lost, or has been upgraded. Whoever opens a page hears of failures. */
export async function fetchAllPages() {
    for (const name of pageNames) await fetchPage(name).catch(() => {});
    for (const { name } of panels) await fetchPanel(name).catch(() => {});
}

/** The entries of the menu. The text `section.NAME` labels one that has several pages. */
export const sections = [
    ...['overview', 'alarms', 'work', 'processes', 'jobs'],
    ...['design', 'data', 'integration', 'cluster', 'other'],
];

/** What the menu leads to, in its sections. */
export const navigation = sections.map(section =>
    [...entries.values()]
        .filter(entry => entry.section === section)
        .sort((one, other) => one.order - other.order)
        .map(entry => entry.name),
);

/** The entry of the menu that a page belongs to. */
export const entryOf = page => entries.get(page)?.parent ?? page;

export function isOfAllTenants(page) {
    const entry = entries.get(entryOf(page));
    return entry?.isOfAllTenants ?? ['cluster', 'other'].includes(entry?.section);
}

/** After `g`: pages by letter. */
export const placeKeys = Object.fromEntries(
    navigation.flat().flatMap(name => (entries.get(name).key ? [[entries.get(name).key, name]] : [])),
);

/**
 * What features add to the overview: the entries that the modules in `menu/` export as `panels`, with `name`, `isFor`
 * and `order`. The module in `panels/` has the same name. Its default export has:
 *
 * - `load`: a function of a reader, the console and an object that it may keep things in
 * - `every`: for what no events tell of, the milliseconds between two loads. Without it, it loads with the overview
 * - `view`: a function of what was loaded and the console. It returns any of `figures`, `urgent` (cards of what needs
 *   an operator), `cards`, `steps` (what to set up next) and `isEmpty` (there is nothing to count yet)
 */
export const panels = menus.flatMap(menu => menu.panels ?? []).sort((one, other) => one.order - other.order);
