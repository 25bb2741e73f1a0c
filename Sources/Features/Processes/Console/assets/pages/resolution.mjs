// Has an instance go on where it stopped.

import { command } from '../api.mjs';
import { t } from '../text.mjs';

/** A job without retries is given one: otherwise it would stop again at once. */
export const resolveIncident = (console, incident) =>
    console.act(async () => {
        if (incident.jobKey) await command('PATCH', `/v2/jobs/${incident.jobKey}`, { changeset: { retries: 1 } });
        await command('POST', `/v2/incidents/${incident.incidentKey}/resolution`, {});
    }, t('incidents.resolved'));
