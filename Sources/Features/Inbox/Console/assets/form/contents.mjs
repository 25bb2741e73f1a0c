// The components of a form that only show something. form.mjs explains their context.

import { h } from '../element.mjs';
import { button, table } from '../parts.mjs';
import { t } from '../text.mjs';
import { fileList } from './files.mjs';
import { htmlOf } from './markdown.mjs';
import { externalLink, image, sanitized } from './sanitizer.mjs';
import { valueText } from './values.mjs';

const defaultPageRows = 100;
const collator = new Intl.Collator(undefined, { numeric: true });

const compared = (one, other) => (one && other && Number(one) - Number(other)) || collator.compare(one, other);

const titled = (node, ...children) =>
    h('div', { class: 'form-field' }, node.label && h('p', { class: 'form-title' }, node.label), children);

function dataTable(node, { draft }) {
    const view = draft.viewOf(node.id);
    const change = changes => () => {
        Object.assign(view, changes);
        draft.console.draw();
    };
    const rows = node.rows.map((cells, index) => ({ cells, index }));
    if (view.column < node.columns.length) {
        rows.sort((one, other) => view.direction * compared(one.cells[view.column], other.cells[view.column]));
    }
    const size = node.rowCount >= 1 ? Math.floor(node.rowCount) : defaultPageRows;
    const first = view.first < rows.length ? view.first : 0;
    const last = Math.min(first + size, rows.length);
    const items = rows.slice(first, last);
    const columns = node.columns.map((title, column) => {
        const isSorted = view.column === column;
        const sort = change({ column, direction: isSorted ? -view.direction : 1, first: 0 });
        const arrow = isSorted && (view.direction > 0 ? ' ↑' : ' ↓');
        const head = h('button', { type: 'button', class: 'plain', onclick: sort }, title, arrow);
        const isNumber = node.numberColumns?.includes(column);
        const cell = row => valueText(row.cells[column], isNumber ? 'figure' : 'text');
        return { title, head, cell, kind: isNumber ? 'number' : undefined };
    });
    return titled(
        node,
        table({ title: node.label ?? t('input.table'), columns, items, key: row => row.index }),
        rows.length > size &&
            h(
                'p',
                { class: 'form-pages' },
                h('small', null, t('input.rows', { first: first + 1, last, count: rows.length })),
                button(t('pages.back'), change({ first: first - size }), { disabled: first === 0 }),
                button(t('pages.forward'), change({ first: last }), { disabled: last === rows.length }),
            ),
    );
}

function prose(html, { inserts, numberInserts }) {
    const numbers = new Set(numberInserts);
    const readable = inserts.map((text, index) => valueText(text, numbers.has(index) ? 'figure' : 'text'));
    return h('div', { class: 'prose' }, sanitized(html, inserts, readable));
}

export const contents = {
    text: node => prose(htmlOf(node.markup), node),
    html: node => prose(node.markup, node),
    image: node => h('div', { class: 'prose' }, image(node.source ?? '', node.alt ?? '')),
    // The console's content security policy allows no frames of other sites.
    iframe: node => externalLink(node.url ?? '', node.label ?? t('input.page')),
    table: dataTable,
    documentPreview: (node, { draft }) =>
        titled(node, fileList(node.documents, draft, { hasPreviews: true, maxHeight: node.maxHeight })),
    separator: () => h('hr'),
    spacer: node => h('div', { style: { height: `${Number(node.height ?? 60)}px` } }),
};
