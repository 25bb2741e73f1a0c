// Sends the API requests of a plug-in's page. They carry a scoped token, never the reader's session.

import { basePath, command } from './api.mjs';

const requestTime = 120_000;
/** Tokens last ten minutes. */
const tokenTime = 8 * 60_000;
const tokens = new Map();

const refusal = (status, detail) => ({ status, text: JSON.stringify({ detail }), isJSON: true });

/** The server checks this too, but only if it has a login. */
export function isInScope(operations, method, path) {
    const segments = `${method} ${path}`.split('/');
    return operations
        .map(operation => String(operation).split('/'))
        .filter(pattern => pattern.length === segments.length)
        .some(pattern => pattern.every((part, index) => (index > 0 && part[0] === '{') || part === segments[index]));
}

/** Tokens are kept between visits, because a user may have only a hundred. */
function scopedToken({ name, digest, operations }, isRefused) {
    const key = `${name} ${digest}`;
    if (isRefused || !(tokens.get(key)?.end > Date.now())) {
        const created = command('POST', '/thalweg/v1/scoped-tokens', { name: `Page ${name}`, operations });
        created.catch(() => tokens.delete(key));
        tokens.set(key, { created, end: Date.now() + tokenTime });
    }
    return tokens.get(key).created.then(({ token }) => token);
}

async function forwarded(page, hasLogin, { method, path, body }, isRepeat = false) {
    const address = new URL(path, location.origin);
    if (address.origin !== location.origin || !isInScope(page.operations, method, address.pathname)) {
        return refusal(403, `'${method} ${address.pathname}' is not among the page's operations in plugin.json.`);
    }
    const headers = { 'Content-Type': 'application/json', 'X-Requested-With': 'Thalweg' };
    if (hasLogin) headers.Authorization = `Bearer ${await scopedToken(page, isRepeat)}`;
    const signal = AbortSignal.timeout(requestTime);
    address.pathname = basePath + address.pathname;
    const response = await fetch(address, { method, headers, body, signal, credentials: 'omit', cache: 'no-store' });
    // The token has ended with an earlier session.
    if (response.status === 401 && !isRepeat) return forwarded(page, hasLogin, { method, path, body }, true);
    const isJSON = /[/+]json/.test(response.headers.get('Content-Type') ?? '');
    return { status: response.status, text: await response.text(), isJSON };
}

/** Hands the page to its frame, with a private channel that no document loaded there later can use. */
export function connect(frame, page, { hasLogin, language }) {
    const { port1: port, port2: framePort } = new MessageChannel();
    port.onmessage = async ({ data }) => {
        if (!frame.isConnected) return port.close();
        if (String(data.open).startsWith('#/')) location.hash = data.open;
        if (data.id === undefined) return undefined;
        const reply = await forwarded(page, hasLogin, data).catch(error => refusal(error.status ?? 0, error.message));
        return port.postMessage({ id: data.id, ...reply });
    };
    const style = getComputedStyle(frame);
    const colours = ['--surface', '--ink', '--muted', '--line', '--accent', '--good', '--bad']
        .map(name => `${name}: ${style.getPropertyValue(name)};`)
        .join(' ');
    // A frame without an origin cannot be addressed more exactly.
    frame.contentWindow.postMessage({ page, language, colours }, '*', [framePort]);
}
