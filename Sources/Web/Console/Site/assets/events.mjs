// The tab's one stream of events, which says when what a page shows has changed.

import { openStream } from './api.mjs';

/** The node says something every five seconds. */
const longestSilence = 12_000;
const pauses = [200, 1_000, 2_000, 5_000];

/**
 * Takes the whole events from the beginning of a text.
 * @returns {{events: {event?: string, id?: string, data?: string}[], rest: string}}
 */
export function takeEvents(text) {
    const blocks = text.split('\n\n');
    const rest = blocks.pop();
    const field = line => line.split(/: ?(.*)/s, 2);
    return { events: blocks.map(block => Object.fromEntries(block.split('\n').map(field))), rest };
}

/** Gives the events of one connection until it ends, or is silent for too long. */
async function read(path, lastID, signal, heard) {
    const silence = new AbortController();
    let timer;
    const expect = () => {
        clearTimeout(timer);
        timer = setTimeout(() => silence.abort(), longestSilence);
    };
    try {
        expect();
        const body = await openStream(path, lastID, AbortSignal.any([signal, silence.signal]));
        const reader = body.pipeThrough(new TextDecoderStream()).getReader();
        let text = '';
        for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
            expect();
            const { events, rest } = takeEvents(text + piece.value);
            text = rest;
            events.forEach(heard);
        }
    } catch {
        // Whatever it was, the page finds it out when it loads, and says so.
    } finally {
        clearTimeout(timer);
    }
}

/**
 * Listens while the page can be seen. A hidden tab holds no connection: a browser has only six for all tabs.
 * @param {string} filter the stream's query
 * @param {(isLive: boolean) => void} changed called when something may have changed, and when the stream has broken
 * @returns {{filter: string, stop: () => void}}
 */
export function listen(filter, changed) {
    let controller;

    async function follow(signal) {
        let lastID;
        for (let failures = 0; !signal.aborted; failures += 1) {
            let wasLive = false;
            await read(`/thalweg/v1/events?${filter}`, lastID, signal, ({ event, id }) => {
                lastID = id ?? lastID;
                wasLive = true;
                if (event !== 'heartbeat') changed(true);
            });
            if (wasLive) failures = 0;
            if (wasLive && !signal.aborted) changed(false);
            await new Promise(resolve => setTimeout(resolve, pauses[failures] ?? pauses.at(-1)));
        }
    }

    const seen = () => {
        controller?.abort();
        controller = new AbortController();
        if (!document.hidden) follow(controller.signal);
    };
    document.addEventListener('visibilitychange', seen);
    seen();
    return {
        filter,
        stop() {
            document.removeEventListener('visibilitychange', seen);
            controller.abort();
        },
    };
}
