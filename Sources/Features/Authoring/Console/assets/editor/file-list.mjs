// The list pages of forms and decisions.

import { Reader, saveFile } from '../api.mjs';
import { h } from '../element.mjs';
import { actionsColumn } from '../lists.mjs';
import { button, link } from '../parts.mjs';
import { linkToItem, resourcePage, rowLink, textColumn } from '../resources.mjs';
import { may } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { deployedFiles, fileKey } from './files.mjs';
import { versionsOf } from './versions.mjs';

/** @param {{idOf: Function, load: Function, detail: {title: string, of: Function}}} list `detail` is a column */
export function filePage(page, kind, { idOf, load, detail }) {
    const mayRead = (console, item) => may(console, 'RESOURCE READ', idOf(item));
    const mayEdit = console => may(console, 'RESOURCE CREATE');
    const save = async item => {
        const [{ content, name }] = await deployedFiles(new Reader(), kind, idOf(item), item.tenantId);
        saveFile(content, name);
    };
    const name = (console, item) =>
        mayEdit(console) && mayRead(console, item)
            ? rowLink(idOf(item), linkTo('editor', fileKey(kind, idOf(item), item.tenantId)))
            : idOf(item);
    const version = (console, item) => [
        item.version,
        mayRead(console, item) && [' · ', link(t('editor.versions'), linkToItem(page, idOf(item), item.tenantId))],
    ];
    const download = (console, item) =>
        mayRead(console, item) && button(t('editor.download'), () => console.act(() => save(item)));
    const list = {
        hint: `listed.${page}-hint`,
        empty: `listed.${page}-empty`,
        load,
        key: item => `${item.tenantId} ${idOf(item)}`,
        actions: console =>
            mayEdit(console) &&
            h('a', { class: 'button primary', href: linkTo('editor', `new-${kind}`) }, t(`editor.new-${kind}`)),
        columns: console => [
            { title: t('property.id'), cell: item => name(console, item) },
            textColumn(t(detail.title), detail.of),
            { title: t('column.version'), kind: 'number', cell: item => version(console, item) },
            actionsColumn(item => download(console, item)),
        ],
    };
    return { ...resourcePage(page, list, versionsOf(kind)), every: 3_000 };
}
