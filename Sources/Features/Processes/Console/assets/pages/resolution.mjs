// Has an instance go on where it stopped.

import { command } from '../api.mjs';
import { askForm } from '../forms.mjs';
import { typedJSON } from '../json.mjs';
import { isOutcomeUnknown } from '../parts.mjs';
import { t } from '../text.mjs';

export const resolveLabel = (incident, usual = 'incidents.resolve') =>
    t(isOutcomeUnknown(incident) ? 'outcome.decide' : usual);

/** Neither choice is the default, since only the operator knows what has happened. */
function askAboutOutcome(console, { incidentKey, elementId, tenantId }) {
    const options = [
        ['', '–'],
        ['REPEAT', t('outcome.repeat')],
        ['CONTINUE', t('outcome.continue')],
    ];
    const isShown = ({ action }) => action === 'CONTINUE';
    askForm(console, {
        title: t('error.OUTCOME_UNKNOWN'),
        confirm: t('outcome.confirm'),
        text: t('outcome.text', { step: elementId }),
        tenantId,
        fields: [
            { name: 'action', label: t('outcome.action'), options, isOptional: false },
            { name: 'result', label: t('outcome.result'), type: 'lines', isOptional: true, isShown },
        ],
        send: async ({ action, result }) => {
            const variables = action === 'CONTINUE' && result.trim() ? { result: typedJSON(result) } : undefined;
            await command('POST', `/thalweg/v1/incidents/${incidentKey}/outcome`, { action, variables });
            return action;
        },
        done: action => t(action === 'REPEAT' ? 'incidents.resolved' : 'outcome.continued'),
    });
}

/** A job without retries is given one: otherwise it would stop again at once. */
export function resolveIncident(console, incident) {
    if (isOutcomeUnknown(incident)) return askAboutOutcome(console, incident);
    return console.act(async () => {
        if (incident.jobKey) await command('PATCH', `/v2/jobs/${incident.jobKey}`, { changeset: { retries: 1 } });
        await command('POST', `/v2/incidents/${incident.incidentKey}/resolution`, {});
    }, t('incidents.resolved'));
}
