// Which cluster is shown, and at which of its nodes.

import { basePath, shownCluster } from './api.mjs';
import { h } from './element.mjs';
import { t } from './text.mjs';

export const colours = ['blue', 'green', 'amber', 'red', 'purple', 'teal', 'grey'];

/** The colour that was given, or one that follows from the cluster's id. Red and grey are only ever given. */
export function colourOf(given, about) {
    const chosen = [given, about?.colour].find(colour => colours.includes(colour));
    const calm = colours.filter(colour => colour !== 'red' && colour !== 'grey');
    return chosen ?? (about ? calm[parseInt(about.clusterId.slice(0, 6), 16) % calm.length] : undefined) ?? 'grey';
}

export const nameOf = about => about?.name ?? t('fleet.unnamed', { id: about?.clusterId.slice(0, 8) });

/** What the cluster that is shown is called; nothing until that is known. */
export const shownName = ({ about }) => shownCluster() ?? (about && nameOf(about));

/**
 * The address of a page of another cluster, or without a name of this node's own. It differs before the `#`, so the
 * browser loads everything anew, and nothing of one cluster is left in a page of another.
 */
export const linkToCluster = (name, hash = '#/') =>
    `${basePath}/${name ? `?${new URLSearchParams({ cluster: name })}` : ''}${hash}`;

export const clusterTag = (name, colour) => h('span', { class: 'cluster-tag', 'data-colour': colour }, name);

/** Where else the cluster's nodes serve the console. */
export function otherNodes({ about }) {
    if (shownCluster()) return [];
    const origins = (about?.addresses ?? []).map(address => new URL(address).origin);
    return origins.filter(origin => origin !== location.origin);
}

/** Whatever holds entries that the cluster does not have. Another node's page could not reach them. */
export const unsaved = new Set();

/** What the reader has chosen. Browsers store it for each node's address apart. */
const choices = ['language', 'time zone', 'person', 'tenant'];

/** The address of this page at another node, with the reader's choices. */
export function linkToNode(origin) {
    const chosen = choices.map(name => [name, localStorage.getItem(name)]).filter(([, value]) => value !== null);
    return `${origin}${basePath}/?${new URLSearchParams([['moved', ''], ...chosen])}${location.hash}`;
}

/** Stores the choices that the reader has brought from another node. */
export function keepChoices() {
    const query = new URLSearchParams(location.search);
    for (const name of choices) if (query.has('moved') && query.has(name)) localStorage.setItem(name, query.get(name));
}

/** Another origin's answer cannot be read, but that there is one can be seen. */
async function answering(origin) {
    await fetch(`${origin}${basePath}/thalweg/v1/live`, {
        mode: 'no-cors',
        cache: 'no-store',
        signal: AbortSignal.timeout(1_500),
    });
    return origin;
}

/** Opens the same page at another node if this one is lost, unless a dialog is open or something is unsaved. */
export async function moveIfLost(console) {
    const others = otherNodes(console);
    if (others.length === 0) return;
    const [own, other] = await Promise.allSettled([answering(location.origin), Promise.any(others.map(answering))]);
    if (own.value || !other.value || console.question || unsaved.size > 0) return;
    location.replace(linkToNode(other.value));
}

/** The server's verdict in one word: sound, degraded or unhealthy. Without one: asked, or gone. */
export function clusterState({ data, error }) {
    if (error) return 'gone';
    if (!data) return 'asked';
    // Release 0.5.0 gives only its reasons.
    const earlier = data.notReadyReason ? 'unhealthy' : data.findings?.length ? 'degraded' : 'healthy';
    const verdict = data.verdict ?? earlier;
    return verdict === 'healthy' ? 'sound' : verdict;
}
