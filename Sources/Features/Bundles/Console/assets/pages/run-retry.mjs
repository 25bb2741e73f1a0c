// Continuing failed runs with the latest version of their bundle. The server checks and moves each in one command.

import { command } from '../api.mjs';
import { linkToRun } from '../bundles.mjs';
import { declaredForm } from '../declared.mjs';
import { counted } from '../figures.mjs';
import { askLoaded } from '../forms.mjs';
import { inputsOf, outlineOf } from '../outline.mjs';
import { button, dialog, link, table } from '../parts.mjs';
import { textColumn } from '../resources.mjs';
import { t } from '../text.mjs';
import { acceptedIn } from './comparison.mjs';

/** As for other bulk actions, a larger number has to be typed. */
const unconfirmedRuns = 20;
const shownResults = 200;

const inputsOfVersion = async (reader, { processDefinitionKey }) =>
    (await outlineOf(reader, processDefinitionKey))?.inputs ?? [];

const acceptField = () => ({ name: 'accept', label: t('edit.accept'), hint: t('edit.accept-hint'), isOptional: true });

export function askToRetry(console, run, latest, step) {
    const load = async reader => {
        const [old, inputs] = await Promise.all([run, latest].map(one => inputsOfVersion(reader, one)));
        return declaredForm(inputs, await inputsOf(reader, run, old));
    };
    const form = inputs => ({
        title: t('runs.retry-with', latest),
        text: t('runs.retry-with-hint', { version: latest.version, step }),
        fields: [...inputs.fields, acceptField()],
        send: values =>
            command('POST', `/thalweg/v1/process-instances/${run.processInstanceKey}/retry`, {
                processDefinitionKey: latest.processDefinitionKey,
                // An input that was emptied gets its default, instead of keeping the run's value.
                variables: { ...Object.fromEntries(inputs.names.map(name => [name, null])), ...inputs.read(values) },
                accept: acceptedIn(values.accept),
                reason: t('runs.retry-reason'),
            }),
        done: ({ skippedElementIds: steps }) =>
            steps.length > 0 ? t('runs.retry-skipped', { steps: steps.join(', ') }) : t('runs.retried'),
    });
    return askLoaded(console, load, form);
}

async function retryAll({ processDefinitionKey }, variables, accept) {
    const results = [];
    let after;
    do {
        const body = { variables, accept, after, reason: t('runs.retry-reason') };
        const { items, next } = await command('POST', `/thalweg/v1/bundles/${processDefinitionKey}/retries`, body);
        results.push(...items);
        after = next;
    } while (after);
    return results;
}

const outcome = results => console => {
    const refused = results.filter(result => result.error);
    const title = t('runs.retry-outcome', { done: results.length - refused.length, count: results.length });
    const columns = [
        { title: t('runs.run'), cell: result => link(result.processInstanceKey, linkToRun(result)) },
        textColumn(t('runs.retry-result'), result => result.error ?? result.summary),
    ];
    const items = [...refused, ...results.filter(result => !result.error)].slice(0, shownResults);
    const body = table({ title, columns, items, key: result => result.processInstanceKey });
    return dialog(console, { title, isPlain: true, body });
};

/** @param {{totalItems: number}} failed how many runs of earlier versions have failed */
export function retryAllButton(console, latest, failed) {
    const title = t('runs.retry-all', latest);
    // What is left empty stays as each run has it.
    const optional = input => ({ ...input, isRequired: false, fallback: undefined });
    const load = async reader =>
        declaredForm((await inputsOfVersion(reader, latest)).map(optional));
    const form = inputs => ({
        title,
        confirm: t('runs.retry-with', latest),
        text: counted('runs.retry-all-hint', failed, latest),
        fields: [...inputs.fields, acceptField()],
        typed: failed.totalItems > unconfirmedRuns && String(failed.totalItems),
        send: values => retryAll(latest, inputs.read(values), acceptedIn(values.accept)),
        then: results => console.ask(outcome(results)),
    });
    return failed.totalItems > 0 && button(title, () => askLoaded(console, load, form));
}
