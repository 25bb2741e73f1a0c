// Pages that list things of one kind, and show one of them at `#/PAGE/NAME`.

import { command, download, Problem } from './api.mjs';
import { h } from './element.mjs';
import { filled, formButton, tenantField } from './forms.mjs';
import { isJSON, serialized, spread } from './json.mjs';
import { listTable } from './list-table.mjs';
import { byPlace, containing, filterBar, pageAt, pager, pageSize, textFilter } from './lists.mjs';
import { card, heading, link, nothing, table } from './parts.mjs';
import { linkTo, linkWith } from './route.mjs';
import { currentTenant, hasSeveralTenants, tenantInLink } from './tenants.mjs';
import { t } from './text.mjs';

/** No events tell of these things, and a change is to be seen within a second. */
export const pollTime = 600;
/** Of a list that the server gives as a whole. */
const shownItems = 200;

export { currentTenant, tenantField };

/** A path of Thalweg's own API in a tenant. Values in the template are encoded: `ownPath(tenant)`/a/${name}``. */
export const ownPath =
    (tenantId, query = {}) =>
    (parts, ...values) => {
        const path = String.raw(parts, ...values.map(encodeURIComponent));
        return `/thalweg/v1${path}?${new URLSearchParams({ tenantId, ...query })}`;
    };

/** The address of one thing. */
export const linkToItem = (page, name, tenantId, query) =>
    linkTo(page, name, { tenant: tenantInLink(tenantId), ...query });

export const rowLink = (text, href) => h('a', { class: 'row-link', href }, text);

/** The column that leads from a list to its items. */
export const nameColumn = (console, page, nameOf = item => item.name) => ({
    title: t('column.name'),
    cell: item => rowLink(nameOf(item), linkToItem(page, nameOf(item), item.tenantId ?? currentTenant())),
});

/**
 * A column of what people or other systems wrote.
 * @type {(title: string, textOf: (item: any) => unknown) => {title: string, cell: (item: any) => unknown}}
 */
export const textColumn = (title, textOf) => ({
    title,
    cell: item => h('span', { class: 'message' }, textOf(item) || '–'),
});

/** One page of a search by name, as the address filters it. */
export function searchByName(reader, { route: { query } }, path, filter = {}) {
    const wanted = { name: query.name && containing(query.name), ...filter };
    return reader.search(path, wanted, pageAt(query, 'name', 'ASC'));
}

/** What asks for one page of a list that is no search. Its response has `next`, the `after` of the next page. */
export const listingAt = ({ route: { query } }) =>
    filled({ limit: pageSize, prefix: query.name ?? '', after: query.after ?? '' });

/** One page of a list that the server gives as a whole. */
export function chooseByName(items, { route: { query } }, nameOf = item => item.name) {
    const fitting = items.filter(item => nameOf(item).toLowerCase().includes(query.name?.toLowerCase() ?? ''));
    return { items: fitting.slice(0, shownItems), hidden: Math.max(0, fitting.length - shownItems) };
}

/** The item of a search that the address names. */
export async function findByName(reader, console, path) {
    return (await reader.search(path, { name: console.route.key, tenantId: currentTenant() }, { limit: 1 })).items[0];
}

/**
 * A table with its title above it.
 * @type {(options: {key: (item: any) => unknown, columns: {cell: (item: any) => unknown, [more: string]: unknown}[],
 *     [more: string]: unknown}, ...above: unknown[]) => object}
 */
export const tableCard = (options, ...above) => card(options.title, above, table(options));

export const cardActions = (...buttons) => h('div', { class: 'actions card-actions' }, buttons);

/** A value as JSON on several lines. */
export const jsonText = value => spread(serialized(value));

/** Text that keeps its lines. It may scroll, so it takes the focus. */
export const codeBlock = (label, text) =>
    h('pre', { class: 'code-block', tabindex: 0, role: 'group', 'aria-label': label }, text);

export const jsonCard = (title, value) => card(title, codeBlock(title, jsonText(value)));

export const jsonField = (name, label, more) => ({ name, label, type: 'lines', isValid: isJSON, ...more });

/** What was typed with commas or blanks between. */
export const listIn = text => text.split(/[\s,]+/).filter(Boolean);

/** A field for such a list. */
export const listField = (name, label, values, hint) => ({
    name,
    label,
    value: values?.join(', '),
    isOptional: true,
    hint,
});

/** The button that deletes the thing that is shown, and then goes to the list. */
export function deleteButton(console, name, text, send, form = {}) {
    const then = () => console.go(linkTo(console.route.page));
    const title = t('resource.delete', { name });
    const deletion = { title, confirm: t('delete'), kind: 'danger', text, send, done: t('resource.deleted'), then };
    return formButton(console, { ...deletion, ...form }, { label: t('delete') });
}

/** @type {(files: {name: string, content: any}[], tenantId: string) => FormData} */
export function deploymentForm(files, tenantId) {
    const form = new FormData();
    for (const { name, content } of files) form.append('resources', new Blob([content]), name);
    form.append('tenantId', tenantId);
    return form;
}

/** @param {string[]} [basedOn] what must be the latest versions, such as `form:claim@3` */
export function deployFiles(files, tenantId, basedOn) {
    const form = deploymentForm(files, tenantId);
    for (const version of basedOn ?? []) form.append('basedOn', version);
    return command('POST', basedOn ? '/thalweg/v1/deployments' : '/v2/deployments', form);
}

export const deployText = (name, content, tenantId, basedOn) => deployFiles([{ name, content }], tenantId, basedOn);

/** The text of a file as it was deployed. */
export const deployedText = async key => (await download(`/v2/resources/${key}/content/binary`)).text();

/** What a page says while there is nothing of its kind. */
export const beginning = (text, example) =>
    h('div', { class: 'card beginning', key: 'beginning' }, h('p', null, text), example && h('code', null, example));

function listingPager(route, next) {
    const step = (text, after) =>
        h('a', { class: 'button', href: linkWith(route, { after }), rel: after && 'next' }, t(text));
    const steps = [route.query.after && step('pages.start'), next && step('pages.forward', next)].filter(Boolean);
    return steps.length > 0 && h('nav', { class: 'pager', 'aria-label': t('pages') }, steps);
}

function listView(console, name, list) {
    const { data, route } = console;
    const isBare = data.items.length === 0 && Object.keys(route.query).length === 0;
    const title = t(`page.${name}`);
    const columns = list.columns(console);
    const isNarrowed = list.isListing && hasSeveralTenants() && !route.tenant;
    const nameFilter = textFilter(console, 'name', t(list.isListing ? 'resource.prefix' : 'column.name'));
    const key = list.key ?? (item => `${item.tenantId} ${item.name}`);
    const rows = {
        title,
        columns,
        items: data.items,
        key,
        isWide: true,
        empty: t('resource.no-match'),
        sorts: list.sorts,
        isCut: data.hidden > 0,
        paging: list.isListing ? listingPager(route, data.next) : data.page && pager(route, data, byPlace),
    };
    return [
        heading({ title, below: t(list.hint), actions: list.actions?.(console) }),
        isNarrowed && h('p', { class: 'summary' }, t('tenants.one-at-a-time', { tenantId: currentTenant() })),
        !isBare && filterBar(nameFilter),
        isBare ? beginning(t(list.empty), list.example) : listTable(console, rows),
        data.hidden > 0 && h('p', { class: 'more' }, t('resource.hidden', { count: data.hidden })),
        list.below?.(console),
    ];
}

function detailView(console, name, detail) {
    const above = link(t(`page.${name}`), linkTo(name));
    if (!console.data.item) return [heading({ above, title: console.route.key }), nothing(t('resource.unknown'))];
    const { body, ...head } = detail.view(console, console.data.item);
    return [heading({ above, title: console.route.key, ...head }), body];
}

/**
 * @param {string} name of the page
 * @param {object} list
 * @param {string} list.hint the key of the text below the title
 * @param {string} list.empty the key of the text that says how to begin, perhaps with an `example`
 * @param {Function} list.load gives `items`, as `searchByName` and `chooseByName` do
 * @param {boolean} [list.isListing] whether `load` uses `listingAt` instead
 * @param {Function} list.columns a function of the console, as are the optional `actions` and `below`
 * @param {Record<string, string>} [list.sorts] as for `listTable`
 * @param {object} detail
 * @param {Function} detail.load gives an object whose `item` is missing if there is no such thing
 * @param {Function} detail.view from the console and the item to a `body`, and what else a heading takes
 */
export const resourcePage = (name, list, detail) => ({
    title: ({ route }) => route.key ?? t(`page.${name}`),
    load: (reader, console) => (console.route.key ? detail : list).load(reader, console),
    view: console => (console.route.key ? detailView(console, name, detail) : listView(console, name, list)),
    tenant: (_, { route }) => (route.key || list.isListing) && currentTenant(),
    every: pollTime,
});

/** For forms that add something with a request that would also replace it. */
export async function refuseExisting(name, finding) {
    if (await finding) throw new Problem(400, 'EXISTS', t('resource.exists', { name }));
}
