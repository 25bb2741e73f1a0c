// The runs that have failed, for the overview.

import { allBundles, linkToRun, newestFirst, runFilters, searchRuns } from '../bundles.mjs';
import { figure, moment } from '../parts.mjs';
import { rowLink, tableCard, textColumn } from '../resources.mjs';
import { t } from '../text.mjs';

const shownRows = 6;

async function load(reader, { kept }) {
    const bundles = await allBundles(reader, kept);
    const failed = await searchRuns(reader, bundles, runFilters.stopped, { limit: shownRows, sort: newestFirst });
    const keys = failed.items.map(run => run.processInstanceKey);
    const filter = { state: 'ACTIVE', processInstanceKey: { $in: keys } };
    const incidents = keys.length > 0 ? (await reader.search('/v2/incidents/search', filter)).items : [];
    return { hasBundles: bundles.length > 0, failed, incidents };
}

function view({ hasBundles, failed, incidents }, { now }) {
    const incidentOf = run => incidents.find(incident => incident.processInstanceKey === run.processInstanceKey);
    const message = incident => incident && `${incident.elementId}: ${incident.errorMessage.slice(0, 160)}`;
    return {
        figures: hasBundles && figure(t('runs.figure'), failed.page, '#/runs?state=stopped', true),
        urgent:
            failed.items.length > 0 &&
            tableCard({
                title: t('runs.failed'),
                items: failed.items,
                key: run => run.processInstanceKey,
                columns: [
                    { title: t('runs.bundle'), cell: run => rowLink(run.processDefinitionId, linkToRun(run)) },
                    textColumn(t('column.message'), run => message(incidentOf(run))),
                    { title: t('column.started'), cell: run => moment(run.startDate, now) },
                ],
            }),
    };
}

export default { load, view };
