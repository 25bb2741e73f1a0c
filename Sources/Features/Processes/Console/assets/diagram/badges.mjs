// Counts at the corners of elements: how many are there, and how many wait for an operator.

import { h, remembering } from '../element.mjs';
import { shortCount } from '../figures.mjs';
import { languageTag } from '../text.mjs';
import { widthOf } from './lettering.mjs';

const kinds = [
    ['active', 'badge-active', ''],
    ['incidents', 'badge-incident', '! '],
];

function badge(className, text, x, y) {
    const width = Math.max(20, widthOf(text, 12) + 11);
    return {
        width,
        node: h(
            'g',
            // Without a transformation: browsers keep a list of those, and go through it for each frame.
            { class: `badge ${className}` },
            h('rect', { x, y, width, height: 20, rx: 10 }),
            h('text', { x: x + width / 2, y: y + 14.3, 'font-size': 12, 'text-anchor': 'middle' }, text),
        ),
    };
}

/** The same for counts that look and sound the same. */
export const countsText = ({ active, incidents, completed, more, tone, note } = {}) =>
    `${languageTag()} ${active} ${incidents} ${completed} ${more} ${tone} ${note}`;

/** Counts begin at the lower left corner of an element. */
function badgesAt(shape, counts) {
    const drawn = [counts.note && badge('badge-note', counts.note, shape.x + 4, shape.y - 15).node];
    let x = shape.x - 9;
    for (const [name, className, sign] of kinds) {
        if (!(counts[name] > 0)) continue;
        const text = `${sign}${shortCount(counts[name])}${counts.more?.includes(name) ? '+' : ''}`;
        const { node, width } = badge(className, text, x, shape.y + shape.height - 11);
        drawn.push(node);
        x += width + 2;
    }
    return h('g', { key: shape.element.id }, drawn);
}

const remembered = remembering();

/** The badges of all elements of a plane. */
export const badges = (plane, activity) =>
    [...activity.elements].flatMap(([id, counts]) => {
        const shape = plane.shapes.get(id);
        return shape ? [remembered(shape, countsText(counts), () => badgesAt(shape, counts))] : [];
    });
