// What starts a bundle: its trigger as it is deployed, and as the next deployment will save it.

import { Problem, Reader } from '../api.mjs';
import { asked, besideOf, slotOf } from '../editor/asking.mjs';
import { sampleTrigger } from '../import/inspections.mjs';
import { serialized } from '../json.mjs';
import { timeZone } from '../locale.mjs';
import { problemText } from '../notices.mjs';
import { parseOutline } from '../outline.mjs';
import { exactSchedule, saver, variablesForm } from '../pages/schedule-editor.mjs';
import { mayChange } from '../pages/schedule-forms.mjs';
import { newSecret } from '../pages/webhook-secret.mjs';
import { t } from '../text.mjs';

/**
 * @typedef {{kind: string, name: string, pattern: string, collection: string, time: string, days: string, zone: string,
 *     inputs: Record<string, string>}} Choice its `kind` is `none`, `other`, or one of `kinds`
 */

export const kinds = ['file', 'object', 'cron', 'webhook'];
/** @type {Record<string, string>} */
export const dayRules = { daily: '* * *', weekdays: '* * MON-FRI', weekly: '* * MON', monthly: '1 * *' };
const lifetime = 4_000;

/** Of the trigger that was saved last, what the server never tells again. The page changes after a deployment. */
export const lastSave = { name: '', tenantId: '', secret: '', warnings: [] };

/** @type {(reader: Reader, id: string, tenantId: string) => Promise<any[]>} first the one that the editor changes */
async function schedulesOf(reader, id, tenantId) {
    const { items } = await reader.search('/thalweg/v1/schedules/search', { processDefinitionId: id, tenantId });
    /** @type {any[]} */
    const live = items.filter((/** @type {any} */ one) => one.state !== 'FINISHED');
    const own = live.find(one => one.name === id) ?? live[0];
    if (!own) return [];
    return [await exactSchedule(own), ...live.filter(one => one !== own)];
}

/** @type {(draft: any) => any[] | undefined} nothing until they are known */
export function deployedOf(draft) {
    const { id, tenantId } = draft;
    if (!id) return [];
    const { value, isStale } = asked(draft, 'schedules', id, () => schedulesOf(new Reader(), id, tenantId), {
        pause: 400,
        lifetime,
    });
    return isStale ? undefined : value;
}

/** @type {(draft: any) => boolean} */
export const readsFile = draft => /\btrigger\.path\b/.test(draft.text);

/** @type {(draft: any, schedule?: any) => Choice} A new bundle that reads a file gets it from a folder. */
export function startingChoice(draft, schedule) {
    const { file, object, cron, webhook, timeZone: zone = timeZone() } = schedule?.definition ?? {};
    const [, minute = '0', hour = '2', rule] = /^(\d\d?) (\d\d?) (.*)$/.exec(cron ?? '') ?? [];
    const days = Object.keys(dayRules).find(name => dayRules[name] === rule);
    /** @type {Record<string, unknown>} */
    const known = { file: file && !file.connection, object, cron: days, webhook };
    const isImport = !draft.base && readsFile(draft) && mayChange(draft.console, draft.id);
    const ending = /\.\w+$/.exec(sampleTrigger(draft)?.name ?? '')?.[0].toLowerCase() ?? '.csv';
    return {
        kind: schedule ? (kinds.find(kind => known[kind]) ?? 'other') : isImport ? 'file' : 'none',
        name: schedule?.name ?? draft.id ?? '',
        pattern: file ? (file.pattern ?? '*') : `*${ending}`,
        collection: object?.collection ?? draft.id ?? '',
        time: `${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`,
        days: days ?? 'daily',
        zone,
        inputs: {},
    };
}

/** @type {(draft: any, schedule?: any) => Choice} */
export const choiceOf = (draft, schedule) => ({
    ...startingChoice(draft, schedule),
    ...besideOf(draft).trigger,
    ...(schedule && { name: schedule.name }),
});

/** @type {(draft: any, schedule: any, choice: Choice) => {fields: any[], values: object, read: Function}} */
export function inputsOf(draft, schedule, choice) {
    const [slot, key] = [slotOf(draft, 'inputs'), draft.modelSource];
    if (key && slot.key !== key) Object.assign(slot, { key, value: parseOutline(key).inputs });
    const own = (slot.value ?? []).filter((/** @type {any} */ input) => input.name !== 'trigger');
    const { fields, read } = variablesForm(own, schedule?.definition.variables);
    return {
        fields,
        read,
        values: {
            ...Object.fromEntries(fields.map((/** @type {any} */ one) => [one.name, one.value])),
            ...choice.inputs,
        },
    };
}

/** @type {(draft: any, schedule: any, choice: Choice) => object} What the form has no field for stays with the kind. */
export function definitionOf(draft, schedule, choice) {
    const { kind, pattern, collection, time, days, zone } = choice;
    const { description, ...old } = schedule?.definition ?? {};
    const kept = schedule && startingChoice(draft, schedule).kind === kind ? old : {};
    const [hour, minute] = time.split(':').map(Number);
    /** @type {Record<string, object>} */
    const own = {
        file: { file: { ...kept.file, pattern: pattern.trim() || '*' } },
        object: { object: { ...kept.object, collection: collection.trim() } },
        cron: { cron: `${minute} ${hour} ${dayRules[days]}`, timeZone: zone },
        webhook: { webhook: { ...kept.webhook } },
    };
    const { read, values } = inputsOf(draft, schedule, choice);
    const variables = read(values);
    const given = Object.keys(variables).length > 0 ? variables : undefined;
    return { ...kept, description, processDefinitionId: draft.id, ...own[kind], variables: given };
}

/** @type {(draft: any, schedule?: any) => boolean} whether a deployment would save a trigger */
export function isPending(draft, schedule) {
    const choice = choiceOf(draft, schedule);
    if (!schedule || choice.kind === 'none') return kinds.includes(choice.kind);
    const texts = [choice, startingChoice(draft, schedule)].map(one => serialized(definitionOf(draft, schedule, one)));
    return texts[0] !== texts[1];
}

/** @type {(choice: Choice, schedule?: any) => string} */
export const summaryOf = (choice, schedule) =>
    choice.kind === 'other'
        ? schedule?.summary
        : t(`trigger.summary-${choice.kind}`, { ...choice, days: t(`trigger.days-${choice.days}`) });

/**
 * The trigger's part of a deployment; nothing if it stays as it is.
 * @param {Reader} reader
 * @param {any} draft
 * @returns {Promise<{text: string, save: (tenantId: string) => Promise<void>} | undefined>}
 */
export async function plannedTrigger(reader, draft) {
    if (!draft.isBundle || !mayChange(draft.console, draft.id)) return undefined;
    const [schedule] = await schedulesOf(reader, draft.id, draft.tenantId);
    if (!isPending(draft, schedule)) return undefined;
    const choice = choiceOf(draft, schedule);
    const [name, definition] = [choice.name.trim(), definitionOf(draft, schedule, choice)];
    const secret = choice.kind === 'webhook' && !schedule?.definition.webhook && newSecret();
    /** @param {string} tenantId */
    const save = async tenantId => {
        const put = saver(draft.console, { name, tenantId }, tenantId === draft.tenantId ? schedule : undefined);
        try {
            const { warnings = [] } = await put(secret ? { ...definition, webhook: { secret } } : definition);
            Object.assign(lastSave, { name, tenantId, secret, warnings });
        } catch (error) {
            throw new Problem(
                400,
                'TRIGGER',
                t('trigger.not-saved', { problem: /** @type {Error} */ (error).message || problemText(error) }),
            );
        }
    };
    return { text: t('trigger.with', { name, summary: summaryOf(choice, schedule) }), save };
}
