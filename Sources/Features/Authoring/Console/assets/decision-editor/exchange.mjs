// Copying and pasting rules through the browser's clipboard.

import { namesIn } from '../editor/names.mjs';
import { count } from '../figures.mjs';
import { askForm } from '../forms.mjs';
import { t } from '../text.mjs';
import { childrenNamed } from './document.mjs';
import { copyRules, pasteRules, readRules, rowsIn } from './sheets.mjs';

/** What was copied last. If that comes back, also in another tab, it is FEEL already. */
const copiedKey = 'copied rules';
const comparable = text => text.replace(/\r\n?/g, '\n').trim();

/** The `indices` of the marked rules. An edit may move rules, so it ends the marking. */
export const markedRules = ({ console: { local }, session: { source, chosen } }) =>
    local.marked?.source === source && local.marked.chosen === chosen ? local.marked.indices : [];

export function markRule(editor, index, isRange) {
    const marked = markedRules(editor);
    const from = isRange ? (marked.at(-1) ?? index) : index;
    const range = Array.from({ length: Math.abs(index - from) + 1 }, (_, step) => Math.min(from, index) + step);
    const indices =
        !isRange && marked.includes(index)
            ? marked.filter(other => other !== index)
            : [...new Set([...marked, ...range])];
    const { source, chosen } = editor.session;
    editor.console.change({ marked: { source, chosen, indices } });
}

/** The marked rules, or else all. The clipboard's own interface exists only on pages with TLS. */
export function copy(editor, table) {
    const marked = [...markedRules(editor)].sort((one, other) => one - other);
    const copied = copyRules(table, marked.length > 0 ? marked : [...childrenNamed(table, 'rule').keys()]);
    const write = event => {
        event.preventDefault();
        event.clipboardData.setData('text/plain', copied.text);
    };
    document.addEventListener('copy', write);
    const isCopied = document.execCommand('copy');
    document.removeEventListener('copy', write);
    try {
        localStorage.setItem(copiedKey, JSON.stringify(copied));
    } catch {
        // The rules are then read like those of a spreadsheet.
    }
    editor.console.tell(t(isCopied ? 'tables.copied' : 'tables.not-copied', { count: copied.rows.length }), !isCopied);
}

function paste(editor, text, at) {
    const own = JSON.parse(localStorage.getItem(copiedKey));
    const names = namesIn('decision', editor.session);
    let read;
    const isDone = editor.edit((document, _, table) => {
        const isOwn = own && comparable(own.text) === comparable(text);
        read = isOwn ? { rows: own.rows, rewritten: 0 } : readRules(table, text, at.first ?? 0, names);
        pasteRules(document, table, read.rows, at);
    });
    if (!isDone) return;
    const rewritten = read.rewritten > 0 && t('tables.rewritten', { count: read.rewritten });
    const pasted = t('tables.pasted', { count: read.rows.length, number: count(read.rows.length) });
    editor.console.tell([pasted, rewritten].filter(Boolean).join(' '));
}

/** Several cells overwrite those from this one on. An expression of several lines goes into the one cell. */
export function pasteIntoCell(editor, event, at) {
    const text = event.clipboardData.getData('text/plain');
    const rows = rowsIn(text);
    const isTable = /<table/i.test(event.clipboardData.getData('text/html'));
    const hasColumns = rows[0].length > 1 && rows.every(row => row.length === rows[0].length);
    if (!hasColumns && !(isTable && rows.length > 1)) return;
    event.preventDefault();
    paste(editor, text, at);
}

/** Below the marked rules, or else at the end. */
export function askToPaste(editor, table) {
    const marked = markedRules(editor);
    const index = marked.length > 0 ? Math.max(...marked) + 1 : childrenNamed(table, 'rule').length;
    askForm(editor.console, {
        title: t('tables.paste'),
        text: t('tables.paste-text'),
        fields: [{ name: 'rules', label: t('tables.rules'), type: 'lines', rows: 10, wrap: 'off' }],
        send: async ({ rules }) => rules,
        then: text => paste(editor, text, { index, isInserting: true }),
    });
}
