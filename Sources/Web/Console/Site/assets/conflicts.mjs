// Saves that name the version which they began from, and what the reader is shown when that is no longer the latest.

import { Problem, query, Reader } from './api.mjs';
import { lineChanges } from './difference.mjs';
import { h } from './element.mjs';
import { JSONText, serialized, spread } from './json.mjs';
import { t } from './text.mjs';

/** A dialog of `askForm` shows its `changes`, and sends again only when the reader has agreed to them. */
export class Conflict extends Problem {
    constructor(changes) {
        super(412, 'CONFLICT', '');
        this.changes = changes;
    }
}

/** One of the `changes` of a conflict. */
export const change = (text, older, newer) =>
    h('div', null, h('p', { class: 'banner' }, text), newer !== undefined && lineChanges(older, newer));

/**
 * What a deployment or a deletion would break, as `changes` of a dialog.
 * @param {string} path of the check
 * @param {object | FormData} body
 * @returns {Promise<object[]>}
 */
export async function objections(path, body) {
    const answer = await query(path, { body, time: 60_000 }).catch(error => {
        // The change itself will be refused with a better reason, or the node is of an earlier release.
        if (![400, 403, 404, 405].includes(error.status)) throw error;
        return { objections: [] };
    });
    return answer.objections.map(({ message }) => change(t('conflict.breaks', { reason: message })));
}

/**
 * @param {() => Promise<void>} check throws a `Conflict` if there is a version that the reader has not seen
 * @param {() => Promise<*>} send
 * @param {boolean} [checksFirst] for a route that takes no version
 */
export async function sendUnlessStale(check, send, checksFirst = false) {
    if (checksFirst) await check();
    try {
        return await send();
    } catch (error) {
        if (error.status === 409) await check();
        throw error;
    }
}

/**
 * Guards the saves of one dialog. The result takes a function that sends, and gives it the version to name, if any.
 * @param {{version: string, text: string}} seen what the dialog began from
 * @param {(reader: Reader) => Promise<object | undefined>} read gives the same for what there is now
 * @param {string} [none] the version of what does not exist
 * @param {boolean} [checksFirst] see `sendUnlessStale`
 */
export function guarded(name, seen, read, none = 'none', checksFirst = false) {
    const check = async () => {
        const now = await read(new Reader());
        const before = seen;
        seen = now;
        if (now?.version === before?.version) return;
        const text = t(now ? 'conflict.changed' : 'conflict.deleted', { name });
        throw new Conflict([change(text, before?.text ?? '', now?.text)]);
    };
    return send => sendUnlessStale(check, () => send(seen?.version ?? none), checksFirst);
}

/**
 * The same for something new, whose name must be free.
 * @param {boolean} [checksFirst]
 */
export function guardedNew(name, read, none = 'none', checksFirst = false) {
    const check = async () => {
        if (await read(new Reader())) throw new Problem(400, 'EXISTS', t('resource.exists', { name }));
    };
    return send => sendUnlessStale(check, () => send(none), checksFirst);
}

/** A path that has a query, with the version. */
export const pathBasedOn = (path, version) => (version ? `${path}&basedOn=${encodeURIComponent(version)}` : path);

function sorted(value) {
    if (Array.isArray(value)) return value.map(sorted);
    if (typeof value !== 'object' || value === null || value instanceof JSONText) return value;
    return Object.fromEntries(Object.keys(value).sort().map(name => [name, sorted(value[name])]));
}

/** JSON to compare line by line, in whichever order its members were written. */
export const comparable = value => spread(serialized(sorted(value)));
