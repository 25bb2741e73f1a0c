// The small pictures inside of events and activities. All are drawn around their middle.

import { h } from '../element.mjs';

const line = d => h('path', { class: 'line', d });
const solid = d => h('path', { class: 'solid', d });
const hollow = d => h('path', { class: 'hollow', d });
/** Filled where an event throws, outlined where it catches. */
const either = d => isFilled => (isFilled ? solid(d) : hollow(d));

const clockMarks = Array.from({ length: 12 }, (_, hour) => {
    const [sine, cosine] = [Math.sin((hour * Math.PI) / 6), Math.cos((hour * Math.PI) / 6)];
    return `M${(sine * 8).toFixed(2)} ${(cosine * 8).toFixed(2)}L${(sine * 10).toFixed(2)} ${(cosine * 10).toFixed(2)}`;
}).join('');

/** What an event waits for or causes, by the name of its definition, for events 36 wide. */
const eventSymbols = {
    message: isFilled =>
        isFilled
            ? [solid('M-10-7H10L0 .5z'), solid('M-10-5L0 2.5L10-5V7H-10z')]
            : [hollow('M-10-7H10V7H-10z'), line('M-10-7L0 1L10-7')],
    timer: () => [h('circle', { class: 'hollow', r: 11 }), line(clockMarks), line('M1.5-7L0 0H5')],
    signal: either('M0-9L9.5 7H-9.5z'),
    error: either('M-9 8.5L-4.6-7.5L2.6 1L8.6-9L4.6 7.4L-2.6-1z'),
    escalation: either('M0-10L8 9L0 1.5L-8 9z'),
    compensate: either('M-1.5-7V7L-11 0zM8.5-7V7L-1 0z'),
    conditional: () => [hollow('M-7-9H7V9H-7z'), line('M-4-5.5H4M-4-1.8H4M-4 1.8H4M-4 5.5H4')],
    link: either('M-10-4H1.5V-9L11 0L1.5 9V4H-10z'),
    terminate: () => h('circle', { class: 'solid', r: 10 }),
    cancel: either('M-8.5-5.5L-5.5-8.5L0-3L5.5-8.5L8.5-5.5L3 0L8.5 5.5L5.5 8.5L0 3L-5.5 8.5L-8.5 5.5L-3 0z'),
    multiple: either('M0-10L9.9-2.6L6.1 9H-6.1L-9.9-2.6z'),
    parallelMultiple: either('M-3-10H3V-3H10V3H3V10H-3V3H-10V-3H-3z'),
};

/** The symbol of an event; none for an event without a definition. */
export function eventSymbol(event) {
    const [first, ...others] = event.definitions;
    if (!first) return undefined;
    const kind = others.length === 0 ? first : event.isParallelMultiple ? 'parallelMultiple' : 'multiple';
    return eventSymbols[kind]?.(event.isThrowing);
}

function gear(x, y, radius) {
    const points = [];
    for (let tooth = 0; tooth < 8; tooth += 1) {
        for (const [offset, share] of [
            [-0.3, 0.72],
            [-0.2, 1],
            [0.2, 1],
            [0.3, 0.72],
        ]) {
            const angle = ((tooth + offset) * Math.PI) / 4 + Math.PI / 8;
            const distance = radius * share;
            points.push(
                `${(x + Math.cos(angle) * distance).toFixed(2)} ${(y + Math.sin(angle) * distance).toFixed(2)}`,
            );
        }
    }
    return [hollow(`M${points.join('L')}z`), h('circle', { class: 'hollow', cx: x, cy: y, r: radius * 0.32 })];
}

export const envelope = [hollow('M-9-6H9V6H-9z'), line('M-9-6L0 1.5L9-6')];

/** What kind of task it is, by its type, 20 wide. */
const taskSymbols = {
    userTask: () => [
        hollow('M-8.5 9V5.5C-8.5 2-5.5 .5-3 .2H3C5.5 .5 8.5 2 8.5 5.5V9z'),
        line('M-4.8 9V5.6M4.8 9V5.6'),
        h('circle', { class: 'hollow', cy: -4, r: 4.6 }),
        solid('M-4.6-4.4C-4.6-11 4.6-11 4.6-4.4C2.4-4 1.4-5.2 .6-6.4C-.8-4.8-2.8-4.4-4.6-4.4z'),
    ],
    serviceTask: () => [...gear(-2.2, -2.2, 7.4), ...gear(3, 3, 7.4)],
    scriptTask: () => [
        hollow('M-3.5-9H8.5C3.5-5.5 3.5-3 6 0S8 6 4 9H-8C-4 6-3.5 3-6 0S-8.5-5.5-3.5-9z'),
        line('M-3.6-5.6H2.6M-3.8-2H3.2M-2 2H4.6M-3 5.6H3.6'),
    ],
    sendTask: () => [solid('M-9-6.5H9L0 .5z'), solid('M-9-4.6L0 2.4L9-4.6V6.5H-9z')],
    receiveTask: task =>
        task.isInstantiating
            ? [h('circle', { class: 'hollow', r: 10.5 }), hollow('M-6-4H6V4H-6z'), line('M-6-4L0 1L6-4')]
            : envelope,
    manualTask: () =>
        hollow(
            'M-9-2.5L-3.5-7.6C-2-8.6-.4-7-1.4-5.6L-3.2-3.4H7.2C9-3.4 9-.8 7.2-.8H8C9.6-.8 9.6 1.8 8 1.8H7' +
                'C8.4 1.8 8.4 4.3 7 4.3H5.6C6.8 4.3 6.8 6.7 5.6 6.7H-5.5C-7.5 6.7-9 5-9 3.2z' +
                'M1.5-.8H7.2M1.5 1.8H7M1.5 4.3H5.6',
        ),
    businessRuleTask: () => [
        hollow('M-9-7H9V7H-9z'),
        h('path', { class: 'header', d: 'M-9-7H9V-2.6H-9z' }),
        line('M-9 2.2H9M-3.6-2.6V7'),
    ],
};

export const taskSymbol = task => taskSymbols[task.type]?.(task);

/** Marks at the lower edge of activities, 14 wide. */
const markers = {
    standard: line('M-2.2 5.6A6 6 0 1 1 2.6 5.4M-6.6 5.8H-2V1.4'),
    parallel: line('M-4.5-6V6M0-6V6M4.5-6V6'),
    sequential: line('M-6-4.5H6M-6 0H6M-6 4.5H6'),
    compensation: hollow('M-.8-5V5L-7.4 0zM6.8-5V5L.2 0z'),
    adHoc: solid('M-7 2.2C-5.4-3.4-2.4-3.8 .2-1.2S4.6 .6 7-2.4C5.6 3.2 2.4 3.8-.2 1.2S-4.8-.8-7 2.2z'),
    collapsed: [hollow('M-7-7H7V7H-7z'), line('M0-4V4M-4 0H4')],
};

/** The marks of an activity, in their order from left to right. */
export function activityMarkers(activity, isCollapsed) {
    const names = [
        activity.loop,
        activity.isForCompensation && 'compensation',
        isCollapsed && 'collapsed',
        activity.type === 'adHocSubProcess' && 'adHoc',
    ];
    return names.filter(Boolean).map(name => markers[name]);
}

/** What a gateway does, for gateways 50 wide. */
export const gatewaySymbols = {
    exclusiveGateway: () => solid('M-9.5-11H-5.4L0-3L5.4-11H9.5L2.2 0L9.5 11H5.4L0 3L-5.4 11H-9.5L-2.2 0z'),
    parallelGateway: () => solid('M-2.5-14H2.5V-2.5H14V2.5H2.5V14H-2.5V2.5H-14V-2.5H-2.5z'),
    inclusiveGateway: () => h('circle', { class: 'bold', r: 11 }),
    complexGateway: () => h('path', { class: 'bold', d: 'M0-12V12M-12 0H12M-8.2-8.2L8.2 8.2M-8.2 8.2L8.2-8.2' }),
    eventBasedGateway: gateway => [
        h('circle', { class: 'line', r: 13 }),
        !gateway.isInstantiating && h('circle', { class: 'line', r: 10.5 }),
        gateway.isParallel
            ? hollow('M-2-7H2V-2H7V2H2V7H-2V2H-7V-2H-2z')
            : hollow('M0-7.5L7.2-2.2L4.4 6.4H-4.4L-7.2-2.2z'),
    ],
};
