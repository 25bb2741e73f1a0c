// Files that come into the editors.

import { download } from '../api.mjs';

export const isBundle = fileName => /\.bundle\.ya?ml$/.test(fileName);

/** The text of a file, which is saved as UTF-8 from now on. */
export function decodedFile(buffer) {
    const bytes = new Uint8Array(buffer);
    const decoded = (encoding, options) => {
        try {
            return new TextDecoder(encoding, options).decode(bytes);
        } catch {
            return undefined;
        }
    };
    const declaration = /^(<\?xml[^>]*encoding\s*=\s*["'])([\w.-]+)/;
    const wide =
        bytes[0] === 0xff || bytes[1] === 0 ? 'utf-16le' : bytes[0] === 0xfe || bytes[0] === 0 ? 'utf-16be' : '';
    const text =
        decoded(wide || 'utf-8', { fatal: true }) ??
        decoded(declaration.exec(decoded('latin1'))?.[2] ?? 'latin1', { fatal: true }) ??
        decoded('latin1');
    return text.replace(declaration, (whole, start, name) => (/^utf-8$/i.test(name) ? whole : `${start}UTF-8`));
}

/** The file that a version of a process was deployed from. */
export async function sourceOf(key, fileName) {
    const path = isBundle(fileName) ? `/thalweg/v1/bundles/${key}/source` : `/v2/process-definitions/${key}/xml`;
    return decodedFile(await (await download(path)).arrayBuffer());
}

/**
 * The file of a form, decision, resource or process, followed by those that it imports; nothing if there is none.
 * @param {string} [deployedWith] the key of a process definition that binds it by `deployment`; by default the latest
 * @returns {Promise<{key: string, name: string, version: number, content: Uint8Array}[] | undefined>}
 */
export async function deployedFiles(reader, kind, id, tenantId, deployedWith) {
    const pairs = Object.entries({ kind, id, tenantId, ...(deployedWith && { deployedWith }) });
    const query = pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
    return (await reader.find(`/thalweg/v1/deployed-files?${query}`))?.items.map(file => ({
        ...file,
        name: file.resourceName,
        content: Uint8Array.from(atob(file.content), character => character.charCodeAt(0)),
    }));
}

/** The key by which the editor opens a form or a decision, whether or not it is deployed. */
export const fileKey = (kind, id, tenantId) => `${kind}:${tenantId === '<default>' ? '' : tenantId}:${id}`;

export function fileOfKey(key) {
    const [, kind, tenantId, id] = /^(form|decision):([^:]*):(.+)$/s.exec(key) ?? [];
    return kind && { kind, id, tenantId: tenantId || '<default>' };
}
