// A page that a plug-in brings, in a sandboxed frame.

import { basePath, shownCluster } from '../api.mjs';
import { h } from '../element.mjs';
import { heading, nothing } from '../parts.mjs';
import { connect } from '../plugin-bridge.mjs';
import { linkTo } from '../route.mjs';
import { languageTag, t } from '../text.mjs';

/** A page has up to 4 MiB, so it is fetched again only when its plug-in has changed. */
async function load(reader, { route, data }) {
    const { items } = await reader.get('/thalweg/v1/plugins');
    const plugin = items.find(item => item.enabled && route.key?.startsWith(`${item.id}.`));
    if (!plugin || shownCluster()) return {};
    if (data?.page?.digest === plugin.digest) return data;
    return { page: await reader.find(`/thalweg/v1/plugin-pages/${encodeURIComponent(route.key)}`) };
}

function frame({ data: { page }, about }) {
    const options = { hasLogin: about.hasLogin, language: languageTag() };
    return h('iframe', {
        key: `${page.name} ${page.digest}`,
        class: 'plugin-frame',
        title: page.title,
        sandbox: 'allow-scripts allow-forms',
        src: `${basePath}/plugin-frame`,
        mount: node => node.addEventListener('load', () => connect(node, page, options), { once: true }),
    });
}

const title = ({ data }) => data?.page?.title ?? t('page.plugins');

function view(console) {
    const { page } = console.data;
    return [
        heading({
            title: title(console),
            above: h('a', { href: linkTo('plugins') }, t('page.plugins')),
            below: page && t('plugins.provided', { id: page.name.split('.')[0] }),
        }),
        page ? frame(console) : nothing(t(shownCluster() ? 'plugins.elsewhere' : 'plugins.no-page')),
    ];
}

export default { title, load, view, every: 10_000 };
