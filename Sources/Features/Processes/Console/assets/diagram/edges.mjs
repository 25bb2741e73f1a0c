// Flows and associations: a line with rounded corners and what stands at its ends.

import { h } from '../element.mjs';
import { envelope } from './symbols.mjs';

const cornerRadius = 5;
const round = value => Math.round(value * 100) / 100;

function toward(from, to, distance) {
    const length = Math.hypot(to.x - from.x, to.y - from.y);
    if (length === 0) return { ...from };
    const share = Math.min(1, distance / length);
    return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}

/** The points without those that stand on their neighbour. */
const distinct = points =>
    points.filter((point, index) => {
        const before = points[index - 1];
        return !before || Math.hypot(point.x - before.x, point.y - before.y) > 0.5;
    });

export function roundedPath(points) {
    const parts = [`M${round(points[0].x)} ${round(points[0].y)}`];
    for (let index = 1; index < points.length - 1; index += 1) {
        const [before, corner, after] = points.slice(index - 1, index + 2);
        const room = Math.min(
            cornerRadius,
            Math.hypot(corner.x - before.x, corner.y - before.y) / 2,
            Math.hypot(corner.x - after.x, corner.y - after.y) / 2,
        );
        const [enter, leave] = [toward(corner, before, room), toward(corner, after, room)];
        parts.push(`L${round(enter.x)} ${round(enter.y)}`);
        parts.push(`Q${round(corner.x)} ${round(corner.y)} ${round(leave.x)} ${round(leave.y)}`);
    }
    const last = points[points.length - 1];
    parts.push(`L${round(last.x)} ${round(last.y)}`);
    return parts.join('');
}

/** The point half-way along a line. */
export function middleOf(points) {
    const lengths = points
        .slice(1)
        .map((point, index) => Math.hypot(point.x - points[index].x, point.y - points[index].y));
    let rest = lengths.reduce((sum, length) => sum + length, 0) / 2;
    for (const [index, length] of lengths.entries()) {
        if (rest <= length) return toward(points[index], points[index + 1], rest);
        rest -= length;
    }
    return points[0];
}

/** Something drawn along the x axis, placed at a point and turned into the direction from another one. */
function placed(at, from, className, d) {
    const angle = (Math.atan2(at.y - from.y, at.x - from.x) * 180) / Math.PI;
    return h('path', {
        class: className,
        d,
        transform: `translate(${round(at.x)} ${round(at.y)}) rotate(${round(angle)})`,
    });
}

const arrows = {
    flow: (at, from) => placed(at, from, 'solid', 'M0 0L-10-4.6V4.6z'),
    message: (at, from) => placed(at, from, 'hollow', 'M-.5 0L-10-5V5z'),
    association: (at, from) => placed(at, from, 'line', 'M-9-5L0 0L-9 5'),
};

const letterAt = ({ x, y }) => h('g', { transform: `translate(${round(x)} ${round(y)})` }, envelope);

function marksOf(element, points, sourceElement) {
    const [first, second] = points;
    const [beforeLast, last] = points.slice(-2);
    switch (element.type) {
        case 'sequenceFlow':
            return [
                element.isDefault && placed(toward(first, second, 11), first, 'line', 'M-3-5L3 5'),
                element.hasCondition &&
                    !element.isDefault &&
                    sourceElement?.family === 'activity' &&
                    placed(first, second, 'hollow', 'M0 0L-8-5L-16 0L-8 5z'),
                arrows.flow(last, beforeLast),
            ];
        case 'messageFlow':
            return [
                h('circle', { class: 'hollow', cx: first.x, cy: first.y, r: 3.8 }),
                arrows.message(last, beforeLast),
                element.hasMessage && letterAt(middleOf(points)),
            ];
        case 'association':
            return [
                ['One', 'Both'].includes(element.direction) && arrows.association(last, beforeLast),
                element.direction === 'Both' && arrows.association(first, second),
            ];
        default:
            return [arrows.association(last, beforeLast)];
    }
}

/**
 * The drawing of one connection.
 * @param {{element: object, points: {x: number, y: number}[]}} edge
 * @param {object | undefined} sourceElement where it begins
 */
export function drawnEdge({ element, points: given }, sourceElement) {
    const points = distinct(given);
    if (points.length < 2) return [];
    const path = [...points];
    // The line ends inside of the arrow, whose tip is sharper than a line is wide.
    if (element.type === 'sequenceFlow' || element.type === 'messageFlow') {
        path[path.length - 1] = toward(points[points.length - 1], points[points.length - 2], 6);
    }
    const d = roundedPath(path);
    return [h('path', { class: 'route', d }), ...marksOf(element, points, sourceElement)];
}
