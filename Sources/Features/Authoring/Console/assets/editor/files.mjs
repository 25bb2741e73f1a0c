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
 * @param {{deployedWith?: string, version?: number}} [which] the key of a process definition that binds it by
 *     `deployment`, or a version; by default the latest
 * @returns {Promise<{key: string, name: string, version: number, content: Uint8Array}[] | undefined>}
 */
export async function deployedFiles(reader, kind, id, tenantId, which) {
    const pairs = Object.entries({ kind, id, tenantId, ...which }).filter(([, value]) => value);
    const query = pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
    return (await reader.find(`/thalweg/v1/deployed-files?${query}`))?.items.map(file => ({
        ...file,
        name: file.resourceName,
        content: Uint8Array.from(atob(file.content), character => character.charCodeAt(0)),
    }));
}

/** The key by which the editor opens a form or a decision, whether or not it is deployed; or one of its versions. */
export const fileKey = (kind, id, tenantId, version) =>
    `${kind}${version ? `@${version}` : ''}:${tenantId === '<default>' ? '' : tenantId}:${id}`;

export function fileOfKey(key) {
    const [, kind, version, tenantId, id] = /^(form|decision)(?:@(\d{1,9}))?:([^:]*):(.+)$/s.exec(key) ?? [];
    return kind && { kind, id, version, tenantId: tenantId || '<default>' };
}

/** The deployed version that a draft would supersede: its `key`, `version`, `text`, and the key that `opens` it. */
export async function latestOf(reader, { kind, id, tenantId }, known) {
    if (!/^.{1,1024}$/.test(id ?? '') || (kind === 'process' && !/^\S{1,256}$/.test(id))) return undefined;
    if (kind !== 'process') {
        const [file] = (await deployedFiles(reader, kind, id, tenantId)) ?? [];
        return file && { ...file, text: decodedFile(file.content), opens: fileKey(kind, id, tenantId) };
    }
    const filter = { processDefinitionId: id, tenantId, isLatestVersion: true };
    const [found] = (await reader.search('/v2/process-definitions/search', filter)).items;
    if (!found) return undefined;
    const { processDefinitionKey: key, version, resourceName } = found;
    return key === known?.key ? known : { key, version, opens: key, text: await sourceOf(key, resourceName) };
}
