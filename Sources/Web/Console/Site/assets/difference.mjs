// The difference between two texts, line by line.

import { h } from './element.mjs';
import { isJSON, spread } from './json.mjs';
import { t } from './text.mjs';

const shownLines = 2_000;
/** Memory grows with the square of this. Beyond it, all between the first and the last change counts as changed. */
const editLimit = 2_000;
const context = 3;

/** A shortest list of ' ', '-' and '+' that turns one list into the other, by Myers' algorithm. */
function shortestScript(older, newer) {
    const rounds = [];
    const comesFromAbove = (row, edits, k) => k === -edits || (k !== edits && row[k + edits - 2] < row[k + edits]);
    for (let edits = 0; edits <= editLimit; edits += 1) {
        const [last, row] = [rounds.at(-1), new Int32Array(2 * edits + 1)];
        rounds.push(row);
        for (let k = -edits; k <= edits; k += 2) {
            let x = !last ? 0 : comesFromAbove(last, edits, k) ? last[k + edits] : last[k + edits - 2] + 1;
            while (x < older.length && x - k < newer.length && older[x] === newer[x - k]) x += 1;
            row[k + edits] = x;
            if (x < older.length || x - k < newer.length) continue;
            let script = '';
            for (let round = edits, diagonal = k; round > 0; round -= 1) {
                const isAdded = comesFromAbove(rounds[round - 1], round, diagonal);
                diagonal += isAdded ? 1 : -1;
                const before = rounds[round - 1][diagonal + round - 1];
                script = (isAdded ? '+' : '-') + ' '.repeat(x - before - (isAdded ? 0 : 1)) + script;
                x = before;
            }
            return ' '.repeat(x) + script;
        }
    }
    return '-'.repeat(older.length) + '+'.repeat(newer.length);
}

/** @returns {{sign: ' ' | '-' | '+', text: string, line: number}[]} every line; numbers are those of the newer text */
export function differenceOf(olderText, newerText) {
    const [older, newer] = [olderText, newerText].map(text => text.split(/\r?\n/));
    const most = Math.min(older.length, newer.length);
    let [head, tail] = [0, 0];
    while (head < most && older[head] === newer[head]) head += 1;
    while (head + tail < most && older.at(-1 - tail) === newer.at(-1 - tail)) tail += 1;
    const middle = shortestScript(...[older, newer].map(lines => lines.slice(head, lines.length - tail)));
    let [from, to] = [0, 0];
    return [...(' '.repeat(head) + middle + ' '.repeat(tail))].map(sign => {
        const row = { sign, text: sign === '-' ? older[from] : newer[to], line: to + 1 };
        if (sign !== '+') from += 1;
        if (sign !== '-') to += 1;
        return row;
    });
}

/** The changed lines with some around them, in runs. */
export function hunksOf(rows) {
    const hunks = [];
    let last = -2;
    for (const [index, row] of rows.entries()) {
        if (rows.slice(Math.max(0, index - context), index + context + 1).every(near => near.sign === ' ')) continue;
        if (index > last + 1) hunks.push([]);
        hunks.at(-1).push(row);
        last = index;
    }
    return hunks;
}

/** Two texts of JSON get one layout, or an editor's new indentation would bury the changes. */
export function alike(older, newer) {
    const texts = [older, newer].map(text => text.trim());
    if (!texts.every(isJSON)) return [older, newer];
    const [one, other] = texts.map(spread);
    return one === other ? [older, newer] : [one, other];
}

/** The changed lines as a page shows them; nothing if there are none. */
export function lineChanges(older, newer) {
    const all = hunksOf(differenceOf(...alike(older, newer)));
    let room = shownLines;
    const line = ({ sign, text, line: number }) =>
        h(
            { '+': 'ins', '-': 'del' }[sign] ?? 'div',
            null,
            h('span', { class: 'line-number' }, sign === '-' ? '' : number),
            h('span', null, `${sign} `),
            h('span', null, text),
        );
    const shown = all.map(hunk => hunk.slice(0, Math.max(0, (room -= hunk.length) + hunk.length)));
    if (all.length === 0) return undefined;
    return h(
        'div',
        { class: 'line-changes', tabindex: 0, role: 'group', 'aria-label': t('difference.lines') },
        shown.map(hunk => hunk.length > 0 && h('div', null, hunk.map(line))),
        room < 0 && h('p', { class: 'more' }, t('difference.more', { count: shownLines })),
    );
}
