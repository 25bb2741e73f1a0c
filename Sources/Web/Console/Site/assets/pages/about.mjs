// Which program and cluster this is, and what the reader may do there.

import { shownName } from '../clusters.mjs';
import { h } from '../element.mjs';
import { helpDialog } from '../help.mjs';
import { button, card, facts, heading, nothing, table } from '../parts.mjs';
import { t } from '../text.mjs';

function rights({ hasLogin, caller }) {
    if (caller.isAdministrator) return nothing(t(hasLogin ? 'about.administrator' : 'about.no-login'));
    return table({
        title: t('about.rights'),
        items: caller.permissions,
        key: item => `${item.resourceType} ${item.permissionType}`,
        columns: [
            { title: t('tab.permissions'), cell: item => h('code', null, item.permissionType) },
            { title: t('column.type'), cell: item => h('code', null, item.resourceType) },
            { title: t('accounts.resource'), cell: item => item.resourceIds.join(', ') },
        ],
    });
}

function view(console) {
    const { about, data } = console;
    return [
        heading({
            title: t('about.title'),
            below: t('about.text'),
            actions: button(t('help.title'), () => console.ask(helpDialog)),
        }),
        card(
            t('page.cluster'),
            facts([
                [t('column.name'), shownName(console)],
                [t('cluster.id'), h('code', null, about.clusterId)],
                [t('cluster.version'), about.version],
                [t('about.compatible'), data.gatewayVersion],
                [t('cluster.nodes'), data.clusterSize],
                [t('cluster.answering'), about.nodeId],
            ]),
        ),
        card(
            t('about.rights'),
            about.hasLogin &&
                facts([
                    [t('login.username'), about.caller.username],
                    [t('tab.tenants'), about.hasTenants && about.caller.tenantIds.join(', ')],
                ]),
            rights(about),
        ),
    ];
}

export default {
    title: () => t('about.title'),
    load: reader => reader.get('/v2/topology'),
    view,
    every: 30_000,
};
