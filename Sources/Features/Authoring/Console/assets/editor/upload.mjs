// Deploys files from the reader's disk. Such a file does not say which version it began from, so the reader sees
// what it would change in the latest one.

import { Conflict } from '../conflicts.mjs';
import { askForm, tenantField } from '../forms.mjs';
import { currentTenant, mixesTenants } from '../tenants.mjs';
import { t } from '../text.mjs';
import { Deployment } from './deployment.mjs';
import { rehearsalField } from './rehearsal.mjs';

/**
 * @param {any} console whose `local.findings` then has the server's objections
 * @param {File[]} chosen
 */
export async function upload(console, chosen) {
    if (chosen.length === 0) return;
    const { local } = console;
    const tenant = currentTenant();
    const read = async (/** @type {File} */ file) => ({
        name: file.name,
        content: new Uint8Array(await file.arrayBuffer()),
    });
    const done = (/** @type {{deployments: object[]}} */ made) => t('deploy.done', { count: made.deployments.length });
    const ask = (/** @type {any} */ deployment) =>
        console.local === local &&
        askForm(console, {
            title: t('editor.deploy'),
            text: chosen.map(file => file.name).join(', '),
            fields: [tenantField(), rehearsalField(console, deployment.files, tenant)].flatMap(field => field || []),
            changes: deployment.changes,
            consent: t('deploy.consent'),
            send: ({ tenantId = tenant }) => deployment.send(tenantId),
            done,
        });
    const begin = async () => {
        const deployment = new Deployment(console, await Promise.all(chosen.map(read)), 'deploy.replaces');
        if (mixesTenants()) return ask(deployment);
        try {
            return console.tell(done(await deployment.send(tenant)));
        } catch (error) {
            if (!(error instanceof Conflict)) throw error;
            return ask(deployment);
        }
    };
    console.change({ findings: undefined });
    await console.act(begin, undefined, (/** @type {string} */ findings) => console.change({ findings }));
}
