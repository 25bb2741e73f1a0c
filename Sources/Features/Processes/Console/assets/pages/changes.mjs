// Changes of one running instance: where it goes on, and by which version. First the server says what would come of it.

import { command, query, Reader, rehearsal } from '../api.mjs';
import { isFlowNode } from '../diagram/model.mjs';
import { h } from '../element.mjs';
import { modelOf } from '../models.mjs';
import { problemText } from '../notices.mjs';
import { choice, dialog, field } from '../parts.mjs';
import { t } from '../text.mjs';
import { acceptedIn } from './comparison.mjs';

/** What the engine says that a change comes to, in the names of the model. */
function forecastText({ activated, terminated, migrated, incidents, endsProcessInstance, warnings = [] }, model) {
    const names = ids => ids.map(id => model?.elements.get(id)?.name ?? id).join(', ');
    const isSame = activated.length + terminated.length + migrated.length + incidents.length === 0;
    const line = (key, ids) => ids.length > 0 && h('li', { key }, t(key), ' ', h('strong', null, names(ids)));
    return h(
        'ul',
        { class: 'forecast' },
        line('change.activated', activated),
        line('change.terminated', terminated),
        line(
            'change.migrated',
            migrated.map(item => item.targetElementId),
        ),
        isSame && h('li', { key: 'same' }, t('change.same')),
        incidents.map(incident => h('li', { key: incident.elementId, class: 'late' }, incident.errorMessage)),
        warnings.map(warning => h('li', { key: warning, class: 'late' }, warning)),
        endsProcessInstance && h('li', { key: 'end', class: 'late' }, t('change.ends')),
    );
}

/** Asks the server what a change would come to, and shows it in the dialog that is open for it. */
async function rehearse(console, question, change) {
    Object.assign(question.values, { change, forecast: undefined });
    question.problem = undefined;
    console.draw();
    try {
        const forecast = await rehearsal(change.path, change.body);
        // The reader may have chosen something else in the meantime.
        if (question.values.change === change) question.values.forecast = forecast;
    } catch (error) {
        if (question.values.change === change) question.problem = problemText(error);
    }
    console.draw();
}

const changeDialog =
    ({ title, confirm, model, choices, done }) =>
    console => {
        const { change, forecast } = console.question.values;
        return dialog(console, {
            title,
            confirm,
            isReady: Boolean(forecast),
            body: [
                choices?.(console),
                forecast
                    ? forecastText(forecast, model)
                    : !console.question.problem && h('p', null, t('change.asking')),
            ],
            onconfirm: async () => {
                const isDone = await console.act(() => command('POST', change.path, change.body), t('change.done'));
                if (isDone) done?.();
            },
        });
    };

const pathOf = (instance, name) => `/v2/process-instances/${instance.processInstanceKey}/${name}`;

/**
 * Has an instance go on at another element, begin one as well, or end what is at one.
 * @param {() => void} [done] called when it has been done
 */
export function askToModify(console, instance, model, body, title, done) {
    console.ask(changeDialog({ title, confirm: t('change.confirm'), model, done }));
    return rehearse(console, console.question, { path: pathOf(instance, 'modification'), body });
}

/**
 * Elements and flows that two versions of a process have in common, as instructions for a migration.
 * @param {import('../diagram/model.mjs').Model} source
 * @param {import('../diagram/model.mjs').Model} target
 * @param {string} processID other processes of the documents are left out
 */
export function commonElements(source, target, processID) {
    const instructions = [];
    const ahead = [...(source.elements.get(processID)?.children ?? [])];
    while (ahead.length > 0) {
        const element = source.elements.get(ahead.pop());
        ahead.push(...element.children);
        const isMapped = isFlowNode(element) || element.type === 'sequenceFlow';
        if (!isMapped || target.elements.get(element.id)?.type !== element.type) continue;
        instructions.push({ sourceElementId: element.id, targetElementId: element.id });
    }
    return instructions;
}

/** Has an instance go on by another version of its process. */
export async function askToMigrate(console, instance, model) {
    const { processDefinitionId: id, processDefinitionKey: current, tenantId } = instance;
    const values = { versions: [], accept: [] };
    // The server checks a plan that has `accept`, and refuses one until the cluster's upgrade is finished.
    const isChecked = console.about?.featureLevel >= 6;
    const choose = async key => {
        // What was said of another version holds no more.
        Object.assign(values, { target: key, change: undefined, forecast: undefined });
        question.problem = undefined;
        console.draw();
        try {
            const { model: target } = await modelOf(new Reader(), key);
            if (values.target !== key) return;
            const mappingInstructions = target ? commonElements(model, target, id) : [];
            const body = { targetProcessDefinitionKey: key, mappingInstructions };
            if (isChecked) body.accept = values.accept;
            await rehearse(console, question, { path: pathOf(instance, 'migration'), body });
        } catch (error) {
            if (values.target === key) question.problem = problemText(error);
            console.draw();
        }
    };
    const onchange = event => {
        values.accept = acceptedIn(event.target.value) ?? [];
        return values.target && choose(values.target);
    };
    const choices = () => [
        choice(
            t('change.version'),
            values.target,
            values.versions.map(item => [item.processDefinitionKey, `v${item.version}`]),
            choose,
        ),
        isChecked && field(t('edit.accept'), h('input', { autocomplete: 'off', onchange }), t('edit.accept-hint')),
    ];
    console.ask(changeDialog({ title: t('change.migrate'), confirm: t('change.confirm'), model, choices }), values);
    const { question } = console;
    try {
        const body = { filter: { processDefinitionId: id, tenantId }, sort: [{ field: 'version', order: 'DESC' }] };
        const found = await query('/v2/process-definitions/search', { body });
        values.versions = found.items.filter(item => item.processDefinitionKey !== current);
        if (values.versions.length > 0) await choose(values.versions[0].processDefinitionKey);
        else question.problem = t('change.no-version');
    } catch (error) {
        question.problem = problemText(error);
    }
    console.draw();
}
