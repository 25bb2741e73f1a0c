// The whole diagram in small, with a frame around the part that can be seen. It is there while not all can be.

import { h } from '../element.mjs';
import { extentOf } from './scene.mjs';

const most = { width: 170, height: 110 };
const margin = 12;

/**
 * Where the small picture stands, and how much smaller it is than the plane.
 * @param {object} plane see interchange.mjs
 * @param {{width: number, height: number}} room the canvas
 */
function placeOf(plane, room) {
    const extent = extentOf(plane);
    const scale = Math.min(most.width / extent.width, most.height / extent.height);
    const [width, height] = [extent.width * scale, extent.height * scale];
    return { extent, scale, width, height, x: room.width - width - margin, y: room.height - height - margin };
}

/** The part of the plane that can be seen, as a rectangle in the small picture. */
function seen({ extent, scale, width, height }, view, room) {
    const left = Math.max(0, (-view.x / view.scale - extent.x) * scale);
    const top = Math.max(0, (-view.y / view.scale - extent.y) * scale);
    const right = Math.min(width, ((room.width - view.x) / view.scale - extent.x) * scale);
    const bottom = Math.min(height, ((room.height - view.y) / view.scale - extent.y) * scale);
    return { x: left, y: top, width: Math.max(2, right - left), height: Math.max(2, bottom - top) };
}

const isAllSeen = (part, { width, height }) => part.width >= width - 1 && part.height >= height - 1;

/** The small picture; nothing if all of the plane can be seen, or the canvas has no room for it. */
export function overview(plane, activity, view, room) {
    const place = placeOf(plane, room);
    const part = seen(place, view, room);
    if (isAllSeen(part, place) || room.width < 3 * most.width) return undefined;
    const { extent, scale, width, height } = place;
    const shapes = [...plane.shapes.values()].map(shape => {
        const counts = activity.elements.get(shape.element.id);
        const kind = counts?.incidents > 0 ? ' is-bad' : counts?.active > 0 ? ' is-active' : '';
        return h('rect', {
            class: `spot${kind}`,
            x: (shape.x - extent.x) * scale,
            y: (shape.y - extent.y) * scale,
            width: shape.width * scale,
            height: shape.height * scale,
        });
    });
    return h(
        'g',
        {
            class: 'small-picture',
            key: 'overview',
            'aria-hidden': 'true',
            transform: `translate(${place.x} ${place.y})`,
        },
        h('rect', { class: 'paper', x: -6, y: -6, width: width + 12, height: height + 12, rx: 5 }),
        shapes,
        h('rect', { class: 'seen', ...part, rx: 2 }),
    );
}

/** What a click on the small picture means, as a point of the plane. */
export function pointInOverview(plane, room, event) {
    const { extent, scale, x, y } = placeOf(plane, room);
    return {
        x: (event.clientX - room.left - x) / scale + extent.x,
        y: (event.clientY - room.top - y) / scale + extent.y,
    };
}
