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
import { deployedOf, isPending, plannedTrigger } from '../trigger/plan.mjs';
import { leaveBeside } from './asking.mjs';
import { Deployment } from './deployment.mjs';
import { askForDryRun } from './dry-run.mjs';
import { fileKey } from './files.mjs';
import { companionsOf } from './links.mjs';
import { rehearsalField } from './rehearsal.mjs';

/** @returns {Promise<object>} the version of the draft's process, if it has one, and the `key` that opens the file */
async function deploy(draft, deployment, { tenantId = draft.tenantId }) {
    const { format, id } = draft;
    const { deployments } = await deployment.send(tenantId);
    await deployment.trigger?.save(tenantId);
    for (const { draftKey, place } of deployment.files) if (draftKey) draft.shelf.remove(draftKey, place);
    if (format.kind !== 'process') return { key: fileKey(format.kind, id, tenantId) };
    const processes = deployments.flatMap(item => item.processDefinition ?? []);
    const made = processes.find(one => one.processDefinitionId === id) ?? processes[0];
    leaveBeside(draft, made.processDefinitionKey);
    return { ...made, key: made.processDefinitionKey };
}

/** The same key is opened anew, too: a file that equals the latest version makes no new one. */
function leave(console, address) {
    console.local.draft = undefined;
    if (location.hash === address) console.reload();
    else console.go(address);
}

/** @param {(deployment: Deployment, common: {text: string, fields: object[], changes: object[]}) => object} formOf */
function askAboutDeployment(console, draft, formOf) {
    const { savedName: name, text: content, format, ids, base } = draft;
    const { latest } = console.data;
    const isProcess = format.kind === 'process';
    const sentence = !latest ? 'editor.deploy-first' : isProcess ? 'editor.deploy-next' : 'editor.deploy-linked';
    const load = async reader => {
        const own = { name, content, kind: format.kind, ids, base, draftKey: draft.key, place: draft.place };
        const companions = isProcess ? await companionsOf(reader, draft) : draft.imports;
        const deployment = await new Deployment(console, [own, ...companions]).review(reader, draft.tenantId);
        return Object.assign(deployment, { trigger: await plannedTrigger(reader, draft) });
    };
    const form = deployment => {
        const files = deployment.files.slice(1).map(file => file.name).join(', ');
        const texts = [t(sentence, { name: draft.id }), files && t('editor.with', { files }), deployment.trigger?.text];
        const fields = [
            !draft.hasTenant && tenantField(),
            latest && rehearsalField(console, deployment.files, draft.tenantId),
        ];
        return formOf(deployment, { text: texts.filter(Boolean).join(' '), fields, changes: deployment.changes });
    };
    return askLoaded(console, load, form);
}

function askToDeploy(console, draft) {
    const { from, step } = console.route.query;
    askAboutDeployment(console, draft, (deployment, common) => ({
        ...common,
        title: t('editor.deploy'),
        send: values => deploy(draft, deployment, values),
        done: t('editor.deployed'),
        then({ key }) {
            const panel = deployment.trigger && 'trigger';
            if (panel) Object.assign(console.local, { chosen: panel, view: undefined });
            leave(console, linkTo('editor', key, from ? { from, step } : panel && { panel }));
        },
    }));
}

function askToRun(console, draft) {
    const inputs = draft.isBundle && declaredForm(parseOutline(draft.report.model).inputs);
    // The start form can only be shown once it is deployed.
    const hasForm = draft.session?.hasStartForm(draft.id);
    const asked = inputs ? inputs.fields : [!hasForm && variablesInput(t('variables.title'))];
    askAboutDeployment(console, draft, (deployment, { text, fields, changes }) => ({
        title: t('editor.run'),
        text,
        changes,
        fields: [...fields, ...asked],
        async send(values) {
            const { processDefinitionKey, tenantId } = await deploy(draft, deployment, values);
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
        then: address => leave(console, address),
    }));
}

export function actions(console, draft) {
    const { from, step } = console.route.query;
    const discarding = {
        title: t('editor.discard'),
        kind: 'danger',
        text: t('editor.discard-text'),
        async send() {
            draft.forget();
            leaveBeside(draft);
        },
        then: () =>
            leave(console, from ? linkTo('editor', from, { step }) : linkTo('editor', draft.base && draft.key)),
    };
    const disabled = !draft.isValid;
    const mayRun = draft.format.kind === 'process' && mayOnInstances(console, 'CREATE', draft.id);
    // With a trigger, nobody needs to start it.
    const startsItself = draft.isBundle && (deployedOf(draft)?.length > 0 || isPending(draft));
    const [deployKind, runKind] = startsItself ? ['primary', ''] : ['', 'primary'];
    const back = () => console.go(linkTo('editor', from, { step }));
    return [
        draft.isChanged && formButton(console, discarding),
        button(t('editor.download'), () => saveFile(draft.text, draft.savedName)),
        draft.format.kind === 'process' && button(t('preview.start'), () => askForDryRun(console, draft), { disabled }),
        button(t('editor.deploy'), () => askToDeploy(console, draft), { disabled, kind: deployKind }),
        mayRun && button(t('editor.run'), () => askToRun(console, draft), { disabled, kind: runKind }),
        from && button(t('editor.back'), back, { kind: 'primary' }),
    ];
}
