// Requests to the node that served this page, and through it to other clusters.

import { serialized } from './json.mjs';
import { restrictedBody, restrictedResponse } from './tenants.mjs';

/** How many milliseconds a node has to answer a query; then it counts as gone. */
const queryTime = 30_000;
/** Models have to be sent, and operations on many instances to be counted. */
const commandTime = 120_000;

/** What is sent with POST, and only reads. */
const searchPath = /(\/search|\/v1\/schedule-preview|\/v1\/services\/listing|\/v1\/validation)(\?|$)|\/statistics\//;

/** Why a request came to nothing: what the server said, or that it said nothing (status 0). */
export class Problem extends Error {
    constructor(status, title, detail) {
        super(detail);
        this.status = status;
        this.title = title;
    }
}

/** The server's `--base-path` if the page came from below it, or else empty. It precedes every path in a URL. */
export const basePath = (globalThis.location?.pathname ?? '/').replace(/\/$/, '');

/** The cluster of the fleet that this tab shows; nothing for the node's own. */
export const shownCluster = () => new URLSearchParams(globalThis.location?.search).get('cluster') ?? undefined;

/**
 * Method, path and header fields of a request for a cluster.
 * @param {string | null} [cluster] null is the node's own, whichever is shown
 */
function addressed(method, path, cluster = shownCluster()) {
    // No page of another site can send this field, so the server takes the session's cookie beside it.
    const fields = { 'X-Requested-With': 'Thalweg' };
    if (!cluster) return { method, path, fields };
    const isSearch = method === 'POST' && searchPath.test(path);
    return {
        method: method === 'GET' ? 'GET' : 'POST',
        path: `/thalweg/v1/fleet/${encodeURIComponent(cluster)}/${isSearch ? 'search' : 'relay'}`,
        fields: { ...fields, 'Thalweg-Request': `${method} ${path}` },
    };
}

/** Repeating a command must not carry it out twice. */
function requestKey() {
    return [...crypto.getRandomValues(new Uint8Array(16))].map(byte => byte.toString(16).padStart(2, '0')).join('');
}

function answered(response, text) {
    const isJSON = /[/+]json/.test(response.headers.get('Content-Type') ?? '');
    const body = isJSON && text ? JSON.parse(text) : text;
    if (response.ok) return body;
    throw new Problem(response.status, body.title ?? response.statusText, body.detail ?? String(body).slice(0, 500));
}

async function request(method, path, { body, signal, headers, cluster, isRaw, time = queryTime } = {}) {
    const isPlain = body === undefined || body instanceof FormData || body instanceof Blob;
    const sent = addressed(method, path, cluster);
    const fields = { ...sent.fields, ...headers };
    const isShown = cluster === undefined;
    const end = AbortSignal.timeout(time);
    let response;
    let text;
    try {
        response = await fetch(basePath + sent.path, {
            method: sent.method,
            signal: signal ? AbortSignal.any([signal, end]) : end,
            cache: 'no-store',
            headers: isPlain ? fields : { 'Content-Type': 'application/json', ...fields },
            body: isPlain ? body : serialized(isShown ? restrictedBody(path, body) : body),
        });
        text = await response.text();
    } catch (error) {
        if (signal?.aborted) throw error;
        // Whether a command that got no answer in time was carried out is not known.
        throw end.aborted ? new Problem(504, 'TIMEOUT', '') : new Problem(0, 'UNREACHABLE', '');
    }
    if (isRaw && response.ok) return text;
    const answer = answered(response, text);
    return isShown ? restrictedResponse(path, answer) : answer;
}

/**
 * Asks the node. A cluster without a majority still tells what it last knew: then `onStale` is called.
 * @param {string} path
 * @param {{body?: object, signal?: AbortSignal, time?: number, isStale?: boolean, onStale?: () => void}} [options]
 *     with a body it is a search; `isStale` asks at once for what the node last knew
 */
export async function query(path, { isStale, onStale, ...options } = {}) {
    const method = options.body ? 'POST' : 'GET';
    const lastKnown = () => request(method, `${path}${path.includes('?') ? '&' : '?'}consistency=stale`, options);
    if (isStale) return lastKnown();
    try {
        return await request(method, path, options);
    } catch (error) {
        if (!(error instanceof Problem) || error.status !== 503) throw error;
        const answer = await lastKnown();
        onStale?.();
        return answer;
    }
}

const pauses = [300, 1_000, 2_000];

/**
 * Has the engine do something, once: while a leader is away the same request is sent again.
 * @param {string} method
 * @param {string} path
 * @param {object | FormData | Blob} [body]
 * @param {{cluster?: string | null, time?: number, isRaw?: boolean}} [options] `time` is how many milliseconds it may
 *     take; `isRaw` gives the response as text, in which large numbers stay exact
 */
export async function command(method, path, body, { cluster, isRaw, time = commandTime } = {}) {
    const options = { body, cluster, isRaw, headers: { 'Idempotency-Key': requestKey() }, time };
    for (const pause of pauses) {
        try {
            return await request(method, path, options);
        } catch (error) {
            if (!(error instanceof Problem) || ![0, 502, 503].includes(error.status)) throw error;
            await new Promise(resolve => setTimeout(resolve, pause));
        }
    }
    return request(method, path, options);
}

/** Begins a session. Its cookie is the browser's business: no script can read it. */
export const logIn = (username, password) =>
    request('POST', '/thalweg/v1/session', { body: { username, password }, cluster: null });

export const logOut = () => request('DELETE', '/thalweg/v1/session', { cluster: null });

/**
 * Asks once, and never for what is stale.
 * @type {(path: string, body?: object, options?: Record<string, unknown>) => Promise<any>}
 */
export const probe = (path, body, { method = body ? 'POST' : 'GET', ...options } = {}) =>
    request(method, path, { body, ...options });

/** The body of a stream of events, which goes on behind `lastID`. */
export async function openStream(path, lastID, signal) {
    const sent = addressed('GET', path);
    const headers = lastID ? { ...sent.fields, 'Last-Event-ID': lastID } : sent.fields;
    const response = await fetch(basePath + sent.path, { headers, signal, cache: 'no-store' });
    return response.ok ? response.body : answered(response, await response.text());
}

/** The content of a file. A plain link would not reach another cluster of the fleet. */
export async function download(path, signal) {
    const sent = addressed('GET', path);
    const response = await fetch(basePath + sent.path, { headers: sent.fields, signal });
    return response.ok ? response.blob() : answered(response, await response.text());
}

/** Has the browser save a text or a blob. As plain bytes, so that it never shows them as a page of this site. */
export function saveFile(content, name) {
    const address = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
    Object.assign(document.createElement('a'), { href: address, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(address), 60_000);
}

/** What a batch operation would do, without doing it. */
export const rehearsal = (path, body) => request('POST', `${path}?dryRun=true`, { body, time: commandTime });

/** `Promise.all` by names: what is asked together takes one round. */
export async function allOf(asked) {
    const answers = await Promise.all(Object.values(asked));
    return Object.fromEntries(Object.keys(asked).map((name, index) => [name, answers[index]]));
}

/**
 * Queries of one cycle: they end together when the page is left.
 */
export class Reader {
    constructor(signal) {
        this.signal = signal;
        this.isStale = false;
    }

    /** Once one answer was stale, the others of the cycle need not wait for a majority either. */
    ask(path, body) {
        return query(path, {
            body,
            signal: this.signal,
            isStale: this.isStale,
            onStale: () => {
                this.isStale = true;
            },
        });
    }

    get(path) {
        return this.ask(path);
    }

    search(path, filter = {}, { sort, ...page } = {}) {
        const body = { filter, page: { limit: 100, ...page } };
        if (sort) body.sort = [sort].flat();
        return this.ask(path, body);
    }

    /** The items of all pages. */
    async all(path, filter, sort) {
        const [limit, found] = [2_000, []];
        for (let after; ; ) {
            const { items, page } = await this.search(path, filter, { limit, sort, after });
            found.push(...items);
            if (items.length < limit) return found;
            after = page.endCursor;
        }
    }

    /** How many there are. */
    async count(path, filter) {
        return (await this.search(path, filter, { limit: 1 })).page;
    }

    /** The answer, or nothing where the thing does not exist. */
    async find(path) {
        try {
            return await this.get(path);
        } catch (error) {
            if (error.status === 404) return undefined;
            throw error;
        }
    }

    /**
     * How many there are of each kind. Few are read and counted here, many are counted by the server, kind by kind.
     * @param {string} path of a search
     * @param {object} filter
     * @param {string} field whose values are the kinds
     * @param {string[] | Promise<string[]>} values kinds that are asked for if there are many
     * @returns {Promise<Map<string, {totalItems: number, hasMoreTotalItems: boolean}>>}
     */
    async tally(path, filter, field, values) {
        const limit = 300;
        const [{ items, page }, kinds] = await Promise.all([this.search(path, filter, { limit }), values]);
        const counts = new Map();
        if (page.totalItems <= limit && !page.hasMoreTotalItems) {
            for (const { [field]: value } of items) {
                const totalItems = (counts.get(value)?.totalItems ?? 0) + 1;
                counts.set(value, { totalItems, hasMoreTotalItems: false });
            }
            return counts;
        }
        const open = [...kinds];
        const next = async () => {
            for (let value = open.pop(); value !== undefined; value = open.pop()) {
                const { totalItems, hasMoreTotalItems } = await this.count(path, { ...filter, [field]: value });
                if (totalItems > 0) counts.set(value, { totalItems, hasMoreTotalItems });
            }
        };
        await Promise.all([next(), next(), next()]);
        return counts;
    }
}
