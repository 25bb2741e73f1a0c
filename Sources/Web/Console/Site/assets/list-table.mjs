// A table that the reader can sort, and save as CSV with all its pages.

import { Reader, saveFile } from './api.mjs';
import { csvText } from './csv.mjs';
import { h } from './element.mjs';
import { count } from './figures.mjs';
import { setFilter } from './lists.mjs';
import { format, localText, readNumber } from './locale.mjs';
import { button, table, withTenant } from './parts.mjs';
import { parseRoute } from './route.mjs';
import { t } from './text.mjs';

/**
 * @typedef {{title: any, cell: (item: any) => any, kind?: string, isUnseen?: boolean,
 *     order?: (item: any) => number}} Column `order` is for amounts with units, such as durations
 * @typedef {string | number | Date} Value
 * @typedef {object} List what `table` takes, and more
 * @property {string} title
 * @property {Column[]} columns
 * @property {any[]} items
 * @property {(item: any) => string} key
 * @property {Record<string, string>} [sorts] the fields by which the server sorts, by the key of a column's title.
 *     The page's search must use `pageAt`
 * @property {boolean} [isWide]
 * @property {any} [paging] the pager, if there are other pages
 * @property {boolean} [isCut] whether there are more items, which no pager leads to
 * @property {number} [shown] how many of the items to show
 * @property {any} [body] shown in place of the table. The columns are then only those of the file
 */

const rowLimit = 100_000;

/** @type {(node: any) => string} */
const textOf = node => (typeof node === 'string' ? node : (node.props.datetime ?? node.children.map(textOf).join('')));

/** @type {(node: any, isWanted: (node: any) => boolean) => any} */
function find(node, isWanted) {
    if (!node?.tag) return undefined;
    return isWanted(node) ? node : node.children.map((/** @type {any} */ child) => find(child, isWanted)).find(Boolean);
}

/** @type {(column: Column, item: any) => Value} */
function valueOf({ cell, kind }, item) {
    const content = h('td', null, cell(item));
    // Some cells leave a space for a sign that may follow.
    if (content.children.length > 1 && content.children.at(-1) === ' ') content.children.pop();
    const text = textOf(content);
    if (text === find(content, node => node.tag === 'time')?.props.datetime) return new Date(text);
    const number = kind === 'number' && readNumber(text);
    return number ? Number(number) : text.replace(/^–$/, '');
}

/** @param {Column} column */
const holdsData = ({ title, isUnseen }) => typeof title === 'string' && !isUnseen;

/** @type {(items: any[], column: Column, isDescending: boolean) => any[]} */
function sorted(items, column, isDescending) {
    const collator = format(Intl.Collator, { numeric: true });
    /** @type {(a: Value, b: Value) => number} */
    const compare = (a, b) =>
        typeof a === 'string' || typeof b === 'string' ? collator.compare(a, b) : Number(a) - Number(b);
    return items
        .map(item => ({ item, value: column.order?.(item) ?? valueOf(column, item) }))
        .sort((one, other) => compare(one.value, other.value) * (isDescending ? -1 : 1))
        .map(({ item }) => item);
}

/**
 * Sorting one page of several would mislead, so only the server sorts such a list.
 * @param {any} console
 * @param {List} list
 */
function arranged(console, { title, columns: own, items, key, sorts = {}, paging, isCut }) {
    const name = `order of ${title}`;
    const isWhole = !paging && !isCut;
    const chosen = isWhole ? console.local[name] : undefined;
    const order = chosen ?? console.route.query.sort;
    const sortable = (/** @type {Column} */ column) => {
        const field = Object.entries(sorts).find(([text]) => t(text) === column.title)?.[1];
        if (!holdsData(column) || !(field || isWhole)) return column;
        const id = field ?? column.title;
        const next = order === id ? `-${id}` : id;
        const onclick = () => {
            console.change({ [name]: field ? undefined : next });
            if (field) setFilter(console, 'sort')(next);
        };
        const head = h('button', { type: 'button', class: 'sorter', title: t('list.sort'), onclick }, column.title);
        return { ...column, head, direction: order === id ? 'ascending' : order === `-${id}` && 'descending' };
    };
    /** @type {Column[]} */
    const columns = withTenant(own, items, key).map(sortable);
    const column = chosen && columns.find(one => one.title === chosen.replace(/^-/, ''));
    return { columns, items: column ? sorted(items, column, chosen.startsWith('-')) : items };
}

/**
 * Loads and describes each page as the reader would see it, so that the file has the same filters, order and words.
 * @param {any} console
 * @param {List} list
 * @returns {AsyncGenerator<List & {next?: string}>}
 */
async function* pagesOf(console, list) {
    const { page } = console;
    let route = { ...console.route, query: { ...console.route.query, after: undefined, before: undefined } };
    while (route) {
        const unseen = Object.assign(Object.create(console), { route });
        unseen.state = { data: await page.load(new Reader(), unseen) };
        const found = find(h('div', null, page.view(unseen)), node => node.list?.title === list.title)?.list;
        const next = find(found?.paging, node => node.props.rel === 'next')?.props.href;
        if (found) yield { ...found, next };
        route = next && parseRoute(next);
    }
}

/**
 * @param {any} console
 * @param {List & {next?: string}} list
 */
async function save(console, list) {
    const { route } = console;
    /** @type {Map<string, Value>[]} By title, since a later page may add the tenant's column. */
    const rows = [];
    let { isCut } = list;
    for await (const { columns, items, next } of list.paging ? pagesOf(console, list) : [list]) {
        if (console.route !== route) return console.tell(t('list.left'), true);
        const own = columns.filter(holdsData);
        for (const item of items) rows.push(new Map(own.map(column => [column.title, valueOf(column, item)])));
        console.local.savedRows = rows.length;
        if (rows.length % 500 < items.length) console.draw();
        isCut ||= Boolean(next) && rows.length >= rowLimit;
        if (isCut) break;
    }
    const titles = [...new Set(rows.flatMap(row => [...row.keys()]))];
    const text = csvText([titles, ...rows.map(row => titles.map(title => row.get(title) ?? ''))]);
    saveFile(text, `${list.title} ${localText(console.now).slice(0, 10)}.csv`);
    const values = { count: rows.length, number: count(rows.length) };
    return console.tell(t(isCut ? 'list.cut' : 'list.saved', values), isCut);
}

/**
 * @param {any} console
 * @param {List} given
 */
export function listTable(console, given) {
    const { local } = console;
    const list = { ...given, ...arranged(console, given) };
    const onclick = () => {
        local.savedRows = 0;
        console.act(() => save(console, list).finally(() => delete local.savedRows));
    };
    const isSaving = local.savedRows !== undefined;
    const label = isSaving ? t('list.saving', { number: count(local.savedRows) }) : t('list.save');
    const props = { kind: 'plain save-list', disabled: isSaving };
    const rows = list.body ?? table({ ...list, items: list.items.slice(0, list.shown) });
    const node = h('div', { class: 'list-table' }, list.items.length > 0 && button(label, onclick, props), rows);
    return [{ ...node, list }, list.paging];
}
