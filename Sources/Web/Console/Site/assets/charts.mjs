// Small charts. Each says its figures in words, too.

import { h } from './element.mjs';

const [width, height] = [300, 60];

/**
 * A line over time, from zero up.
 * @param {{title: string, values: (number | undefined)[], text: (value: number) => string, note?: string,
 *     slots?: number}} chart the newest value is last; `slots` is how many there is room for
 */
export function lineChart({ title, values, text, note, slots = values.length }) {
    const known = values.filter(value => value !== undefined);
    const most = known.reduce((a, b) => Math.max(a, b), 0);
    const x = index => (width * (index + slots - values.length)) / Math.max(1, slots - 1);
    const y = value => height - 1 - (most > 0 ? (value / most) * (height - 4) : 0);
    const points = values.flatMap((value, index) => (value === undefined ? [] : [[x(index), y(value)]]));
    const line = points.map(point => point.map(part => part.toFixed(1)).join(',')).join(' ');
    return h(
        'figure',
        { class: 'chart', key: title },
        h(
            'figcaption',
            null,
            h('span', null, title),
            h('strong', null, values.at(-1) === undefined ? '–' : text(values.at(-1))),
            note && h('small', null, note),
        ),
        h(
            'svg',
            { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
            points.length > 1 && [
                h('polygon', { points: `${points[0][0]},${height} ${line} ${points.at(-1)[0]},${height}` }),
                h('polyline', { points: line }),
            ],
        ),
        h('small', { class: 'peak' }, most > 0 ? `≤ ${text(most)}` : ''),
    );
}

/** @param {{name: string, value: number, text: string, href: string}[]} rows */
export function bars(rows) {
    const most = Math.max(1, ...rows.map(row => row.value));
    return h(
        'ul',
        { class: 'bars' },
        rows.map(({ name, value, text, href }) =>
            h(
                'li',
                { key: href },
                h(
                    'a',
                    { href },
                    h('span', { class: 'name' }, name),
                    h('span', { class: 'number' }, text),
                    h('span', { class: 'bar', style: { width: `${Math.max(1, (value / most) * 100)}%` } }),
                ),
            ),
        ),
    );
}
