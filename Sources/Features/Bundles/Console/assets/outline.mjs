// The inputs and steps of a bundle, read from the model that it was compiled to; and forms for its inputs.

import { command } from './api.mjs';
import { latestVersion, scheduleOf } from './bundles.mjs';
import { declaredForm } from './declared.mjs';
import { parseXML } from './diagram/xml.mjs';
import { askLoaded } from './forms.mjs';
import { exactValue, isJSON, serialized } from './json.mjs';
import { linkTo } from './route.mjs';
import { t } from './text.mjs';

const keptOutlines = 20;
const known = new Map();

/** What the compiler adds has a dot in its id or begins with `_`. A step named like its bundle gets `.step`. */
const isStep = ({ name, attributes }) =>
    /Task$|Event$|^subProcess$|^callActivity$/.test(name) && /^[^_.][^.]*(\.step)?$/.test(attributes.get('id'));

const stepsIn = (parent, depth) =>
    parent.children.flatMap(child => {
        if (!isStep(child)) return child.name === 'subProcess' ? stepsIn(child, depth) : [];
        const step = { id: child.get('id'), title: child.get('name'), depth };
        return [step, ...stepsIn(child, depth + 1)];
    });

/** The types of bundles, by a part of the check that each is compiled to. The first that fits is the type. */
const checks = {
    datetime: 'date and time(value)',
    date: 'date(value)',
    duration: 'duration(value)',
    integer: 'floor(value)',
    string: 'of string',
    number: 'of number',
    boolean: 'of boolean',
    list: 'of list',
    object: 'of context',
};

/** @returns {import('./declared.mjs').Declaration} */
function inputOf({ name, required, check = '', default: fallback, expected, type }) {
    const [own, listed = ''] = check.split(/list contains\((.*), value\)$/s);
    return {
        name,
        expected,
        type: Object.keys(checks).find(key => own.includes(checks[key])),
        description: type && expected,
        isRequired: required === 'true',
        values: isJSON(listed) ? exactValue(listed).map?.(serialized) : undefined,
        fallback: fallback?.startsWith('=') ? fallback.slice(1) : JSON.stringify(fallback),
    };
}

/** @returns {{description?: string, source?: string, inputs: object[], steps: object[]}} no `source` for a model */
export function parseOutline(xml) {
    const process = parseXML(xml).child('process');
    const extensions = process.child('extensionElements');
    return {
        description: process.child('documentation')?.text,
        source: extensions?.child('bundle')?.text,
        inputs: extensions?.all('input').map(input => inputOf(Object.fromEntries(input.attributes))) ?? [],
        steps: stepsIn(process, 0),
        hasUndo: Boolean(extensions?.child('undoInterrupted')),
    };
}

/** A version never changes, so each is read once. Nothing if it has been deleted. */
export async function outlineOf(reader, definitionKey) {
    if (!known.has(definitionKey)) {
        const xml = await reader.find(`/v2/process-definitions/${definitionKey}/xml`);
        if (!xml) return undefined;
        if (known.size >= keptOutlines) known.delete(known.keys().next().value);
        const outline = parseOutline(xml);
        if (outline.source !== undefined && outline.inputs.length > 0) {
            const declared = (await reader.find(`/thalweg/v1/bundles/${definitionKey}/inputs`))?.inputs;
            for (const input of outline.inputs)
                input.description = declared?.[input.name]?.description ?? input.description;
        }
        known.set(definitionKey, outline);
    }
    return known.get(definitionKey);
}

/** The values that a run has for these inputs, as JSON by name. */
export async function inputsOf(reader, { processInstanceKey: key }, inputs) {
    if (inputs.length === 0) return {};
    const filter = { processInstanceKey: key, scopeKey: key, name: { $in: inputs.map(input => input.name) } };
    const { items } = await reader.search('/v2/variables/search?truncateValues=false', filter);
    return Object.fromEntries(items.map(({ name, value }) => [name, value]));
}

async function loadStart(reader, bundle, run) {
    const latest = (await latestVersion(reader, bundle)) ?? bundle;
    const { inputs = [] } = (await outlineOf(reader, latest.processDefinitionKey)) ?? {};
    return { latest, inputs: declaredForm(inputs, run && (await inputsOf(reader, run, inputs))) };
}

/** The inputs that a form has left empty are null, or the run would keep their earlier values. */
function runAgain(run, { processDefinitionKey }, inputs, values) {
    const variables = { ...Object.fromEntries(inputs.names.map(name => [name, null])), ...inputs.read(values) };
    const cancel = run.endDate ? undefined : (values.cancels ?? Boolean(scheduleOf(run)));
    const path = `/thalweg/v1/process-instances/${run.processInstanceKey}/rerun`;
    return command('POST', path, { processDefinitionKey, variables, cancel });
}

/**
 * Asks for the inputs, and runs the latest version.
 * @param {{run?: object, mayCancel?: boolean}} [again] the run that is run again
 */
export function askToRun(console, bundle, { run, mayCancel } = {}) {
    const cancels = { name: 'cancels', label: t('runs.cancel-old'), type: 'checkbox', value: run?.hasIncident };
    const isScheduled = Boolean(run && scheduleOf(run));
    const notes = [run && t('runs.again-hint'), isScheduled && !run.endDate && t('runs.again-replaces')];
    const form = ({ latest, latest: { processDefinitionKey, tenantId, version }, inputs }) => ({
        title: t('runs.start-title', { name: bundle.processDefinitionId }),
        confirm: t('runs.start'),
        tenantId,
        text: [t('runs.start-version', { version }), ...notes].filter(Boolean).join(' '),
        fields: [...inputs.fields, mayCancel && !isScheduled && cancels],
        send(values) {
            if (run) return runAgain(run, latest, inputs, values);
            const body = { processDefinitionKey, tenantId, variables: inputs.read(values) };
            return command('POST', '/v2/process-instances', body);
        },
        done: t('runs.started'),
        then: started => console.go(linkTo('run', started.processInstanceKey)),
    });
    return askLoaded(console, reader => loadStart(reader, bundle, run), form);
}

export const cancelRun = run => command('POST', `/v2/process-instances/${run.processInstanceKey}/cancellation`, {});
