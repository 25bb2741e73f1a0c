// Deploys files so that they replace no version which the reader has neither begun from nor been shown.

import { Reader } from '../api.mjs';
import { change, Conflict, objections, sendUnlessStale } from '../conflicts.mjs';
import { parseXML } from '../diagram/xml.mjs';
import { h } from '../element.mjs';
import { deployFiles, deploymentForm } from '../resources.mjs';
import { t } from '../text.mjs';
import { decodedFile, isBundle, latestOf } from './files.mjs';
import { loadOrigin, mayReadFile, originText } from './origin.mjs';
import { entriesOf, nameIn } from './yaml.mjs';

const idsIn = (text, tag) => parseXML(text).all(tag).map(one => one.get('id'));

/** What a file defines. One that is imported or uploaded does not say so itself. */
function definitionsOf({ name, kind, ids }, text) {
    if (ids) return { kind, ids };
    try {
        if (kind === 'decision' || /\.dmn$/i.test(name)) return { kind: 'decision', ids: idsIn(text, 'decision') };
        if (/\.(bpmn2?|xml)$|^[^.]*$/i.test(name)) return { kind: 'process', ids: idsIn(text, 'process') };
        if (isBundle(name)) return { kind: 'process', ids: [nameIn(entriesOf(text))] };
        if (/\.form$/i.test(name)) return { kind: 'form', ids: [JSON.parse(text).id] };
        // Kubernetes has files of that name, too.
        const service = !/^apiVersion:/m.test(text) && /(.*)\.service\.yaml$/i.exec(name)?.[1];
        if (service) return { kind: 'service', ids: [service] };
        return { kind: 'resource', ids: [/\.rpa$/i.test(name) ? JSON.parse(text).id : name] };
    } catch {
        // The server says what is wrong with the file.
        return { ids: [] };
    }
}

/** `changes` has what the reader must agree to, and `basedOn` the versions that were looked at for that. */
export class Deployment {
    /** @param {{name: string, content: string | Uint8Array, kind?: string, ids?: string[], base?: object}[]} files */
    constructor(console, files, warning = 'editor.supersedes') {
        Object.assign(this, { console, files, warning });
    }

    async review(reader, tenantId) {
        const [basedOn, changes] = [[], []];
        let hasProcess = false;
        for (const file of this.files) {
            const text = typeof file.content === 'string' ? file.content : decodedFile(file.content);
            const { kind, ids } = definitionsOf(file, text);
            hasProcess ||= kind === 'process';
            const readable = ids.filter(id => id && mayReadFile(this.console, kind, id));
            const found = await Promise.all(readable.map(id => latestOf(reader, { kind, id, tenantId })));
            // The other ids of a file have keys of their own, but the same text.
            const known = new Set([text, found.find(latest => latest && latest.key === file.base?.key)?.text]);
            for (const [index, latest] of found.entries()) {
                const about = { name: file.name, id: readable[index], tenantId, version: latest?.version ?? 0 };
                basedOn.push(`${kind}:${about.id}@${about.version}`);
                if (!latest || known.has(latest.text)) continue;
                known.add(latest.text);
                const origin = originText(await loadOrigin(reader, this.console, kind, about.id, about));
                const note = origin && h('p', { class: 'more' }, t('origin.of', { ...about, origin }));
                changes.push([note, change(t(this.warning, about), latest.text, text)]);
            }
        }
        if (hasProcess) {
            changes.push(...(await objections('/thalweg/v1/deployments/check', deploymentForm(this.files, tenantId))));
        }
        return Object.assign(this, { tenantId, basedOn, changes });
    }

    /** @throws {Conflict} */
    async send(tenantId = this.tenantId) {
        const mark = () => JSON.stringify([this.tenantId, this.basedOn]);
        const check = async () => {
            const before = mark();
            await this.review(new Reader(), tenantId);
            if (mark() !== before && this.changes.length > 0) throw new Conflict(this.changes);
        };
        if (tenantId !== this.tenantId) await check();
        const send = () => deployFiles(this.files, tenantId, this.basedOn);
        const sent = mark();
        return sendUnlessStale(check, send).catch(error => {
            // The newer version is one that loses nothing, such as this very text.
            if (error.status !== 409 || mark() === sent) throw error;
            return this.send(tenantId);
        });
    }
}
