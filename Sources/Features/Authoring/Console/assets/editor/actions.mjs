// What can be done with a draft: deploy it, run it, download it, discard it.

import { command, saveFile } from '../api.mjs';
import { declaredForm } from '../declared.mjs';
import { askLoaded, formButton, tenantField } from '../forms.mjs';
import { parseOutline } from '../outline.mjs';
import { typedObject, variablesInput } from '../pages/variables.mjs';
import { button } from '../parts.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { forgetDraft } from './draft.mjs';
import { fileKey } from './files.mjs';
import { companionsOf } from './links.mjs';

/** @returns {Promise<object>} the version of the draft's process, if it has one, and the `key` that opens the file */
async function deploy(draft, companions, { tenantId = draft.tenantId }) {
    const { console, format, id } = draft;
    const form = new FormData();
    for (const { name, content } of [{ name: draft.savedName, content: draft.text }, ...companions]) {
        form.append('resources', new Blob([content]), name);
    }
    if (console.about.hasTenants) form.append('tenantId', tenantId);
    const { deployments } = await command('POST', '/v2/deployments', form);
    for (const { draftKey } of companions) if (draftKey) forgetDraft(console, draftKey);
    if (format.kind !== 'process') return { key: fileKey(format.kind, id, tenantId) };
    const processes = deployments.flatMap(item => item.processDefinition ?? []);
    const made = processes.find(one => one.processDefinitionId === id) ?? processes[0];
    return { ...made, key: made.processDefinitionKey };
}

/** The same key is opened anew, too: a file that equals the latest version makes no new one. */
function leave(console, draft, address) {
    forgetDraft(console, draft.key);
    console.local.draft = undefined;
    if (location.hash === address) console.reload();
    else console.go(address);
}

/** @param {(companions: object[], common: {text: string, fields: object[]}) => object} formOf */
function askAboutDeployment(console, draft, formOf) {
    const { latest } = console.data;
    const isProcess = draft.format.kind === 'process';
    const next = isProcess ? 'editor.deploy-next' : 'editor.deploy-linked';
    const sentence = !latest ? 'editor.deploy-first' : latest.key === draft.base?.key ? next : 'editor.deploy-over';
    const form = companions => {
        const files = companions.map(file => file.name).join(', ');
        const texts = [t(sentence, { name: draft.id, version: latest?.version }), files && t('editor.with', { files })];
        const fields = [!draft.hasTenant && tenantField(console)];
        return formOf(companions, { text: texts.filter(Boolean).join(' '), fields });
    };
    return askLoaded(console, async reader => (isProcess ? companionsOf(reader, draft) : draft.imports), form);
}

function askToDeploy(console, draft) {
    const { from, step } = console.route.query;
    askAboutDeployment(console, draft, (companions, common) => ({
        ...common,
        title: t('editor.deploy'),
        send: values => deploy(draft, companions, values),
        done: t('editor.deployed'),
        then: ({ key }) => leave(console, draft, linkTo('editor', key, from && { from, step })),
    }));
}

function askToRun(console, draft) {
    const inputs = draft.isBundle && declaredForm(parseOutline(draft.report.model).inputs);
    // The start form can only be shown once it is deployed.
    const hasForm = draft.session?.hasStartForm(draft.id);
    const asked = inputs ? inputs.fields : [!hasForm && variablesInput(t('variables.title'))];
    askAboutDeployment(console, draft, (companions, { text, fields }) => ({
        title: t('editor.run'),
        text,
        fields: [...fields, ...asked],
        async send(values) {
            const { processDefinitionKey, tenantId } = await deploy(draft, companions, values);
            if (hasForm) return linkTo('new', processDefinitionKey);
            const variables = inputs ? inputs.read(values) : typedObject(values.variables);
            const started = await command('POST', '/v2/process-instances', {
                processDefinitionKey,
                tenantId,
                variables,
            });
            return linkTo(inputs ? 'run' : 'instance', started.processInstanceKey);
        },
        done: t(hasForm ? 'editor.deployed' : 'process.started'),
        then: address => leave(console, draft, address),
    }));
}

export function actions(console, draft) {
    const { from, step } = console.route.query;
    const discarding = {
        title: t('editor.discard'),
        kind: 'danger',
        text: t('editor.discard-text'),
        send: async () => {},
        then: () =>
            leave(console, draft, from ? linkTo('editor', from, { step }) : linkTo('editor', draft.base && draft.key)),
    };
    const disabled = !draft.isValid;
    const mayRun = draft.format.kind === 'process' && mayOnInstances(console, 'CREATE', draft.id);
    const back = () => console.go(linkTo('editor', from, { step }));
    return [
        draft.isChanged && formButton(console, discarding),
        button(t('editor.download'), () => saveFile(draft.text, draft.savedName)),
        button(t('editor.deploy'), () => askToDeploy(console, draft), { disabled }),
        mayRun && button(t('editor.run'), () => askToRun(console, draft), { disabled, kind: 'primary' }),
        from && button(t('editor.back'), back, { kind: 'primary' }),
    ];
}
