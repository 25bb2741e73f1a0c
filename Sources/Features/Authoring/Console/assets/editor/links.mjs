// What a process refers to by name: forms, decisions, connections and others. They are suggested, checked, and deployed
// with it.

import { allOf, Problem } from '../api.mjs';
import { allProcesses } from '../bundles.mjs';
import { parseXML } from '../diagram/xml.mjs';
import { isJSON } from '../json.mjs';
import { may } from '../rights.mjs';
import { t } from '../text.mjs';
import { decodedFile, deployedFiles, fileKey, isBundle, sourceOf } from './files.mjs';
import { formatOf } from './formats.mjs';
import { isCopy } from './shelf.mjs';

/** By the name of the tag: the kind of what it links, and the attribute with its id. */
const linkTags = new Map([
    ['formDefinition', ['form', 'formId']],
    ['calledDecision', ['decision', 'decisionId']],
    ['calledElement', ['process', 'processId']],
    ['linkedResource', ['resource', 'resourceId']],
]);

/** Nothing for an expression, unless it is only a text. */
const literal = text => (text?.startsWith('="') && isJSON(text.slice(1)) ? JSON.parse(text.slice(1)) : text);

/** @returns {{kind: string, id: string, binding?: string}[]} but none to the model's own processes */
export function linksIn(xml) {
    const root = parseXML(xml);
    const own = root.all('process').map(process => process.get('id'));
    const found = tag => {
        const isConnection = tag.name === 'input' && tag.get('target') === 'with.connection';
        const [kind, attribute] = isConnection ? ['connection', 'source'] : (linkTags.get(tag.name) ?? []);
        const id = literal(tag.get(attribute));
        const isLink = id && !id.startsWith('=') && !(kind === 'process' && own.includes(id));
        return [...(isLink ? [{ kind, id, binding: tag.get('bindingType') }] : []), ...tag.children.flatMap(found)];
    };
    return found(root);
}

/** The stored draft of a form or a decision. One that was begun for another tenant does not count. */
export const draftWith = (drafts, { kind, id }, tenantId) =>
    drafts.find(
        draft =>
            !isCopy(draft.key) &&
            formatOf(draft.fileName).kind === kind &&
            draft.ids?.includes(id) &&
            (draft.tenantId ?? tenantId) === tenantId,
    );

export const keyOfLinked = (drafts, link, tenantId) =>
    draftWith(drafts, link, tenantId)?.key ?? fileKey(link.kind, link.id, tenantId);

/**
 * The files that go into one deployment with a process: the drafts of the forms and decisions that it links, and what
 * it binds by `deployment`, as its own version had it.
 * @returns {Promise<object[]>} as `Deployment` takes them; drafts also have their `draftKey` and `place`
 */
export async function companionsOf(reader, draft) {
    const { shelf, tenantId } = draft;
    await shelf.refresh(reader);
    const { drafts } = shelf;
    const files = new Map();
    const open = draft.links.map(link => ({ ...link, deployedWith: draft.base?.key }));
    const seen = new Set(draft.ids.map(id => `process ${id}`));
    for (const { kind, id, binding, deployedWith } of open) {
        if (seen.has(`${kind} ${id}`)) continue;
        const draftKey = kind !== 'process' && draftWith(drafts, { kind, id }, tenantId)?.key;
        const { draft: own, place } = draftKey ? await shelf.read(reader, draftKey) : {};
        if (!own && binding !== 'deployment') continue;
        seen.add(`${kind} ${id}`);
        const find = key => deployedFiles(reader, kind, id, tenantId, { deployedWith: key });
        const [first, ...imports] = (deployedWith && (await find(deployedWith))) || (await find()) || [];
        if (!own && !first) throw new Problem(400, 'MISSING', t(`link.missing-${kind}`, { id }));
        const isCalledBundle = kind === 'process' && isBundle(first.name);
        const content = isCalledBundle ? await sourceOf(first.key, first.name) : first?.content;
        const file = own
            ? { name: own.fileName, content: own.text, kind, ids: own.ids, base: own.base, draftKey, place }
            : { ...first, content, kind, ids: kind === 'decision' ? undefined : [id] };
        for (const one of [file, ...imports]) files.set(one.draftKey ?? `${one.name} ${one.content.length}`, one);
        if (kind !== 'process') continue;
        open.push(...linksIn(decodedFile(first.content)).map(link => ({ ...link, deployedWith: first.key })));
    }
    return [...files.values()];
}

const pluginJob = (type, { description, arguments: schema = {} }) => ({ type, description, schema });

/** The names of each kind that exist in a tenant, or nothing where the reader may not see them all; and the `jobs`. */
export async function loadCatalogue(reader, console, tenantId) {
    const own = (items, name) => items.filter(item => (item.tenantId ?? tenantId) === tenantId).map(item => item[name]);
    const sees = permission => may(console, permission, '*') || undefined;
    const named = (name, loading) => loading?.then(found => found && [...new Set(own(found.items ?? found, name))]);
    // An older cluster of the fleet lacks some of these routes.
    const latest = { isLatestVersion: true, tenantId };
    const [readsFiles, listing] = [sees('RESOURCE READ'), { tenantId, limit: 1_000 }];
    const listed =
        (sees('RESOURCE CREATE') ?? sees('SECRET READ') ?? sees('SYSTEM UPDATE')) &&
        reader.all('/thalweg/v1/connections/search', { tenantId });
    const { builtIn, plugins, connections, ...names } = await allOf({
        connections: listed?.then(all => all.map(one => ({ ...one, kind: one.type }))),
        builtIn: reader.find('/thalweg/v1/job-kinds'),
        plugins: reader.get('/thalweg/v1/plugins'),
        form: named('formId', readsFiles && reader.find('/thalweg/v1/forms')),
        decision: named(
            'decisionDefinitionId',
            sees('DECISION_DEFINITION READ_DECISION_DEFINITION') &&
                reader.all('/v2/decision-definitions/search', latest),
        ),
        process: named(
            'processDefinitionId',
            sees('PROCESS_DEFINITION READ_PROCESS_DEFINITION') && allProcesses(reader, console.kept),
        ),
        connection: named('name', listed),
        service: named('service', readsFiles && reader.ask('/thalweg/v1/services/listing', listing)),
        type: named('name', readsFiles && reader.get(`/thalweg/v1/types?${new URLSearchParams(listing)}`)),
    });
    const added = plugins.items
        .filter(plugin => plugin.enabled)
        .flatMap(({ id, manifest }) =>
            Object.entries(manifest?.jobs ?? {}).map(([name, job]) => pluginJob(`thalweg:${id}.${name}`, job)),
        );
    return { names, connections, jobs: [...(builtIn?.items ?? []), ...added] };
}

/** The names of a kind that are deployed or drafted. */
export function knownNames({ catalogue, drafts }, kind) {
    const isOwn = draft => kind !== 'process' && formatOf(draft.fileName).kind === kind;
    return [...new Set([...(catalogue?.names[kind] ?? []), ...drafts.filter(isOwn).flatMap(draft => draft.ids ?? [])])];
}

/** Says that nothing has this name, if that is certain. */
export function linkWarning(data, { kind, id }) {
    const isChecked = ['form', 'decision', 'process', 'connection'].includes(kind) && data.catalogue?.names[kind];
    const isMissing = isChecked && id && !id.startsWith('=') && !knownNames(data, kind).includes(id);
    return isMissing ? t(`link.missing-${kind}`, { id }) : undefined;
}
