// The frame of all editors. The key of the address is that of a process definition, of a draft, or a `fileKey`.

import { decisionView } from '../decision-editor/view.mjs';
import { actions } from '../editor/actions.mjs';
import { bundleView } from '../editor/bundle.mjs';
import { Draft } from '../editor/draft.mjs';
import { offerHost } from '../editor/expression.mjs';
import { changes, changesButton } from '../editor/feedback.mjs';
import { decodedFile, deployedFiles, fileOfKey, latestOf, sourceOf } from '../editor/files.mjs';
import { formatNamed } from '../editor/formats.mjs';
import { loadCatalogue } from '../editor/links.mjs';
import { shelfOf } from '../editor/shelf.mjs';
import { loadStart, startView } from '../editor/start.mjs';
import { h } from '../element.mjs';
import { formEditorView } from '../form-editor/view.mjs';
import { modelerView } from '../modeler/view.mjs';
import { heading, nothing } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { templateOf } from '../steps/gallery.mjs';
import { loadReference } from '../steps/reference.mjs';
import { hasSeveralTenants, shownTenant } from '../tenants.mjs';
import { t } from '../text.mjs';

const views = { bundle: bundleView, model: modelerView, form: formEditorView, decision: decisionView };
/** For so many milliseconds, the names that the modeler suggests are not read again. */
const catalogueTime = 30_000;

const blank = (format, id = format.newID) => ({ fileName: id + format.ending, text: format.blank(id) });

/** A form or decision that is not deployed begins as a draft with that id. */
async function linkedOrigin(reader, { kind, id, tenantId, version }) {
    const [file, ...imports] = (await deployedFiles(reader, kind, id, tenantId, { version })) ?? [];
    if (!file && version) return undefined;
    if (!file) return { ...blank(formatNamed(kind), id), id, tenantId, isUnsaved: true };
    const base = { key: file.key, version: file.version };
    return {
        fileName: file.name,
        format: formatNamed(kind),
        text: decodedFile(file.content),
        id,
        tenantId,
        base,
        imports,
    };
}

async function originOf(reader, key) {
    const format = key.startsWith('new-') && formatNamed(key.slice('new-'.length));
    if (format) return blank(format);
    const template = templateOf(key);
    if (template) return { fileName: `${template.name}.bundle.yaml`, text: template.text() };
    if (fileOfKey(key)) return linkedOrigin(reader, fileOfKey(key));
    const definition = /^\d{1,19}$/.test(key) && (await reader.find(`/v2/process-definitions/${key}`));
    if (!definition) return undefined;
    const { resourceName: fileName, processDefinitionId: id, tenantId, version } = definition;
    return { fileName, text: await sourceOf(key, fileName), id, tenantId, base: { key, version } };
}

async function load(reader, console) {
    const { local, route, now } = console;
    const shelf = shelfOf(console);
    await shelf.refresh(reader);
    if (!route.key) return loadStart(reader, console);
    if (!local.draft || (!console.question && shelf.isOutdated(route.key, local.draft.place))) {
        const origin = await originOf(reader, route.key);
        const shelved = await shelf.read(reader, route.key);
        reader.signal.throwIfAborted();
        if (!origin && !shelved.draft) return {};
        local.draft = new Draft(console, route.key, origin ?? {}, shelved);
        local.draft.session?.select([local.draft.format.kind === 'process' ? route.query.step : origin?.id]);
        local.chosen ??= templateOf(route.key)?.opens ?? route.query.panel;
    }
    const { draft } = local;
    if (draft.isBundle) local.schema ??= await reader.get('/thalweg/v1/bundles/schema.json');
    if (draft.format.kind === 'process' && !(now - local.catalogue?.at < catalogueTime)) {
        local.catalogue = { ...(await loadCatalogue(reader, console, draft.tenantId)), at: now };
    }
    if (draft.format.kind === 'process') await loadReference();
    // A check that has failed is repeated.
    if (draft.problem) draft.check();
    const { id, tenantId, format } = draft;
    const latest = await latestOf(reader, { kind: format.kind, id, tenantId }, console.data?.latest);
    return { draft, id, latest, catalogue: local.catalogue, drafts: shelf.drafts };
}

function savingState({ shelf, key }) {
    const sign = (kind, text) => h('span', { class: `sign is-${kind}` }, t(text));
    const waiting = shelf.unsent.get(key);
    if (!waiting) return sign('active', 'editor.saved');
    if (!shelf.problems.has(key)) return sign('ended', 'editor.saving');
    return waiting.isKept ? sign('warning', 'editor.kept') : sign('bad', 'editor.no-room');
}

function state({ latest, draft }) {
    const { base, isChanged } = draft;
    // An error that stops the whole page from loading is shown above it.
    const problem = !draft.console.state.error && draft.shelf.problems.get(draft.key);
    const isBehind = base && latest && latest.key !== base.key;
    return [
        isChanged && savingState(draft),
        base ? t('editor.version', base) : t('editor.not-deployed'),
        // The header is folded here.
        hasSeveralTenants() && shownTenant() && [' · ', t('tenants.named', draft)],
        isBehind && [' · ', h('a', { href: linkTo('editor', latest.opens) }, t('editor.newer', latest))],
        problem && [' · ', problem],
    ];
}

function view(console) {
    if (!console.route.key) return startView(console);
    const { draft } = console.data;
    const above = h('a', { href: linkTo('editor') }, t('page.editor'));
    if (!draft) return [heading({ title: t('page.unknown'), above }), nothing(t('editor.missing'))];
    const buttons = [!draft.isBundle && changesButton(console), actions(console, draft)];
    const hasChanges = !draft.isBundle && console.local.hasChanges && console.data.latest;
    return [
        heading({ title: draft.savedName, above, below: state(console.data), actions: buttons }),
        // A draft that takes the place of another gets editors of its own.
        h(
            'div',
            { class: 'editor-body', key: draft.since },
            views[draft.format.name](console, draft),
            hasChanges && changes(console, draft),
            offerHost(),
        ),
    ];
}

export default {
    title: console => console.data?.draft?.savedName ?? t('page.editor'),
    load,
    view,
    tenant: ({ draft }) => draft?.hasTenant && draft.tenantId,
    every: 5_000,
    fillsWindow: console => Boolean(console.route.key),
};
