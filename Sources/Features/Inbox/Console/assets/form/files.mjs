// Documents in a form: their names, previews and downloads.

import { download, saveFile } from '../api.mjs';
import { h } from '../element.mjs';
import { bytes } from '../figures.mjs';
import { problemText } from '../notices.mjs';
import { button } from '../parts.mjs';
import { may } from '../rights.mjs';
import { t } from '../text.mjs';

const previewBytes = { image: 10_000_000, text: 200_000 };

/** Nothing if the reader may not read the file. Those of forms come with the task; others need a permission. */
function pathOf(file, draft) {
    const { documentId, contentHash = '' } = file;
    const storeId = String(file.storeId ?? 'documents');
    const [collection] = storeId.split('@');
    if (draft.namesFilesOnly) return undefined;
    if (collection === 'form-files') return `${draft.path}/files?${new URLSearchParams({ documentId })}`;
    if (!may(draft.console, 'DOCUMENT READ', collection)) return undefined;
    return `/v2/documents/${encodeURIComponent(documentId)}?${new URLSearchParams({ storeId, contentHash })}`;
}

/** A task opens only the files that its form shows, which may depend on what has been entered. */
function load(path, draft) {
    return download(path).catch(error => {
        if (error.status !== 404 || !path.startsWith(draft.path)) throw error;
        return download(`${path}&values=${encodeURIComponent(JSON.stringify(draft.values))}`);
    });
}

const save = async (path, name, draft) => saveFile(await load(path, draft), name);

const dataAddress = blob =>
    new Promise((resolve, reject) => {
        const reader = Object.assign(new FileReader(), { onload: () => resolve(reader.result), onerror: reject });
        reader.readAsDataURL(blob);
    });

function preview(file, path, name, draft, maxHeight) {
    const [kind] = String(file.metadata?.contentType).replace('application/json', 'text').split('/');
    if (!path || !(file.metadata?.size <= previewBytes[kind])) return undefined;
    const view = draft.viewOf(path);
    view.loading ??= load(path, draft)
        .then(blob => (kind === 'image' ? dataAddress(blob) : blob.text()))
        // The name stays, and a download says what is wrong.
        .then(content => (view.content = content), () => {})
        .then(() => draft.console.draw());
    if (!view.content) return undefined;
    const style = { 'max-height': `${Number(maxHeight) || 320}px` };
    if (kind === 'image') return h('img', { src: view.content, alt: name, style });
    return h('pre', { style, tabindex: 0 }, view.content);
}

/**
 * @param {object[]} files references to documents
 * @param {{action?: Function, hasPreviews?: boolean, maxHeight?: number}} options `action` describes a button for a
 *     file and its name
 */
export function fileList(files, draft, { action, hasPreviews, maxHeight }) {
    if (files.length === 0) return h('p', { class: 'none' }, t('input.no-files'));
    const item = file => {
        const name = String(file.metadata?.fileName ?? file.documentId);
        const path = !draft.uploaded.has(file.documentId) && pathOf(file, draft);
        const label = t('input.download', { name });
        const onclick = () => save(path, name, draft).catch(error => draft.console.tell(problemText(error), true));
        return h(
            'li',
            { key: file.documentId },
            h(
                'p',
                null,
                path ? button(name, onclick, { kind: 'plain', 'aria-label': label }) : h('span', null, name),
                Number.isFinite(file.metadata?.size) && h('small', null, bytes(file.metadata.size)),
                action && action(file, name),
            ),
            hasPreviews && preview(file, path, name, draft, maxHeight),
        );
    };
    return h('ul', { class: 'form-files' }, files.map(item));
}
