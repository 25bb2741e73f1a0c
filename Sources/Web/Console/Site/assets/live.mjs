// Keeps what a page shows up to date: it loads when it is told of a change, and otherwise from time to time.

import { Reader } from './api.mjs';

const pause = 1_000;
const longestPause = 10_000;
/** How much longer a pause is than the load before it: what costs the node much is asked for less often. */
const restAfterLoad = 3;
/** The same when something is known to have changed. */
const restBeforeNews = 1;

/**
 * Loads what a page shows, and again whenever it may have changed, as long as the page can be seen.
 * @param {(reader: Reader) => Promise<*>} load
 * @param {(state: {data?: *, at?: number, error?: Error, isStale: boolean}) => void} changed
 * @param {object} [options]
 * @param {number | ((data: *) => number)} [options.every] milliseconds between two loads without news
 * @param {() => number | undefined} [options.pace] the least milliseconds between two loads, whatever the news
 * @param {object} [options.state] what is known already
 * @returns {{refresh: () => void, hurry: () => void, stop: () => void}} `refresh` loads at once, `hurry` tells of news
 */
export function watch(load, changed, { every = pause, pace, state = { isStale: false } } = {}) {
    let failures = 0;
    let timer;
    let controller;
    let hasNews = false;
    /** When the last load began and ended; nothing during one. */
    let last;

    async function cycle() {
        clearTimeout(timer);
        controller?.abort();
        const current = new AbortController();
        controller = current;
        hasNews = false;
        last = undefined;
        const begin = performance.now();
        const reader = new Reader(current.signal);
        try {
            const data = await load(reader);
            if (current.signal.aborted) return;
            failures = 0;
            state = { data, at: reader.isStale ? state.at : Date.now(), isStale: reader.isStale };
        } catch (error) {
            if (current.signal.aborted) return;
            // The other queries of this cycle are of no use any more.
            current.abort();
            failures += 1;
            state = { ...state, error, isStale: state.data !== undefined };
        }
        try {
            changed(state);
        } catch (error) {
            // Whatever went wrong with these news, the next may be well.
            reportError(error);
        }
        if (controller !== current) return;
        last = { begin, end: performance.now() };
        schedule();
    }

    function schedule() {
        clearTimeout(timer);
        if (document.hidden || !last) return;
        const length = last.end - last.begin;
        const usual = typeof every === 'function' ? every(state.data) : every;
        let wait = Math.max(usual - length, length * restAfterLoad);
        // Who has waited in vain has not kept the node busy.
        if (failures > 0) wait = Math.min(longestPause, pause * 2 ** (failures - 1));
        else if (state.isStale) wait = pause;
        if (hasNews) wait = Math.min(wait, Math.max((pace?.() ?? pause) - length, length * restBeforeNews));
        timer = setTimeout(cycle, last.end + wait - performance.now());
    }

    const seen = () => {
        clearTimeout(timer);
        if (!document.hidden) cycle();
    };
    document.addEventListener('visibilitychange', seen);
    cycle();
    return {
        refresh: cycle,
        hurry() {
            hasNews = true;
            schedule();
        },
        stop() {
            document.removeEventListener('visibilitychange', seen);
            clearTimeout(timer);
            controller.abort();
            controller = last = undefined;
        },
    };
}
