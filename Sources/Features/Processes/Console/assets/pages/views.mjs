// Filters of the instances page that a reader keeps under a name, in this browser.

import { h } from '../element.mjs';
import { formButton } from '../forms.mjs';
import { linkWith } from '../route.mjs';
import { t } from '../text.mjs';

const storeName = ({ about }) => `views ${about.clusterId} ${about.caller.username ?? ''}`;

function stored(console) {
    try {
        return JSON.parse(localStorage.getItem(storeName(console))).filter(([, address]) => address.startsWith('#/'));
    } catch {
        return [];
    }
}

function store(console, name, address) {
    const views = stored(console).filter(([other]) => other !== name);
    if (address) views.push([name, address]);
    localStorage.setItem(storeName(console), JSON.stringify(views.sort()));
    console.draw();
}

export function savedViews(console) {
    const current = linkWith(console.route, { after: undefined, before: undefined });
    const views = stored(console);
    const view = ([name, href]) =>
        h(
            'span',
            { class: 'chip saved', key: name },
            h('a', { href, 'aria-current': href === current && 'true' }, name),
            h(
                'button',
                {
                    type: 'button',
                    class: 'plain',
                    'aria-label': t('views.forget', { name }),
                    onclick: () => store(console, name),
                },
                '×',
            ),
        );
    const saving = {
        title: t('views.save'),
        confirm: t('save'),
        fields: [{ name: 'name', label: t('column.name'), maxlength: 40, hint: t('views.hint') }],
        send: async ({ name }) => store(console, name.trim(), current),
    };
    const isNew = current.includes('?') && !views.some(([, href]) => href === current);
    return [views.map(view), isNew && formButton(console, saving)];
}
