// Where editing begins: a new file, one from the disk, a draft, or a deployed process.

import { allProcesses } from '../bundles.mjs';
import { h } from '../element.mjs';
import { filterBar, textFilter } from '../lists.mjs';
import { card, heading, moment, table } from '../parts.mjs';
import { chooseByName } from '../resources.mjs';
import { linkTo } from '../route.mjs';
import { gallery } from '../steps/gallery.mjs';
import { shownTenant } from '../tenants.mjs';
import { t } from '../text.mjs';
import { decodedFile } from './files.mjs';
import { formats } from './formats.mjs';
import { isCopy, newPlace, shelfOf } from './shelf.mjs';

/** The server takes no larger request, and the file has to be quoted in it. */
const fileMegabytes = 3;

export const loadStart = async (reader, console) =>
    chooseByName(await allProcesses(reader, console.kept), console, item => `${item.name} ${item.processDefinitionId}`);

async function open(console, file) {
    const refuse = (key, values) => console.tell(t(key, { name: file.name, ...values }), true);
    const format = formats.find(({ pattern }) => pattern.test(file.name));
    if (!format) return refuse('editor.file-kind');
    if (file.size > fileMegabytes * 2 ** 20) return refuse('editor.file-size', { limit: fileMegabytes });
    const text = decodedFile(await file.arrayBuffer());
    try {
        if (format.Session) void new format.Session(text);
    } catch (error) {
        return refuse('editor.file-broken', { detail: error.message });
    }
    const [key, fileName] = [`file-${Date.now()}`, file.name.replace(format.pattern, format.ending)];
    shelfOf(console).put(key, { fileName, text }, newPlace());
    return console.go(linkTo('editor', key));
}

const tile = (tag, name, props, ...more) =>
    h(
        tag,
        { class: 'card editor-tile', ...props },
        h('strong', null, t(`editor.${name}`)),
        h('span', null, t(`editor.${name}-about`)),
        more,
    );

export function startView(console) {
    const onchange = ({ target }) => {
        if (target.files[0]) open(console, target.files[0]);
        target.value = '';
    };
    const link = (key, text) => h('a', { class: 'row-link', href: linkTo('editor', key) }, text);
    const isShown = ({ tenantId }) => !tenantId || !shownTenant() || tenantId === shownTenant();
    const drafts = shelfOf(console).drafts.filter(isShown);
    const nameOf = ({ key, fileName: name }) => (isCopy(key) ? t('editor.copy', { name }) : name);
    const draftColumns = [
        { title: t('editor.file'), cell: draft => link(draft.key, nameOf(draft)) },
        { title: t('editor.changed'), cell: draft => moment(new Date(draft.at).toISOString(), console.now) },
    ];
    const columns = [
        {
            title: t('element.process'),
            cell: item => link(item.processDefinitionKey, item.name ?? item.processDefinitionId),
        },
        { title: t('editor.file'), cell: item => item.resourceName },
        { title: t('column.version'), cell: item => item.version },
    ];
    const listed = (title, list, above) => card(title, above, table({ title, ...list }));
    const { items, hidden } = console.data;
    const isFiltered = Boolean(console.route.query.name);
    const processes = {
        columns,
        items,
        key: item => item.processDefinitionKey,
        empty: t(isFiltered ? 'resource.no-match' : 'editor.no-processes'),
    };
    const filter = (items.length > 0 || isFiltered) && filterBar(textFilter(console, 'name', t('column.name')));
    return [
        heading({ title: t('page.editor') }),
        gallery(),
        h('h2', { class: 'gallery-title', key: 'blank' }, t('steps.blank')),
        h(
            'div',
            { class: 'editor-tiles', key: 'tiles' },
            formats.map(({ name }) => tile('a', `new-${name}`, { href: linkTo('editor', `new-${name}`) })),
            tile(
                'label',
                'open',
                {},
                h('input', { type: 'file', class: 'unseen', accept: '.yaml,.yml,.bpmn,.xml,.form,.dmn', onchange }),
            ),
        ),
        drafts.length > 0 &&
            listed(t('editor.drafts'), { columns: draftColumns, items: drafts, key: draft => draft.key }),
        listed(t('editor.processes'), processes, filter),
        hidden > 0 && h('p', { class: 'more' }, t('resource.hidden', { count: hidden })),
    ];
}
