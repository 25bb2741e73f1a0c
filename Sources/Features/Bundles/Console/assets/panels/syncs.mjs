// How far the syncs lag, for the overview.

import { runCell } from '../bundles.mjs';
import { tableCard } from '../resources.mjs';
import { allSyncs, syncColumns, syncKey, withRuns } from '../syncs.mjs';
import { t } from '../text.mjs';

const shownRows = 6;

const hasQuarantine = sync => sync.report?.result.quarantined > 0;
const age = sync => Date.parse(sync.good?.startDate ?? 0);

function view(syncs, { now }) {
    if (syncs.length === 0) return {};
    const { name, lag, quarantine } = syncColumns(now);
    const shown = tableCard({
        title: t('page.syncs'),
        items: syncs.toSorted((a, b) => hasQuarantine(b) - hasQuarantine(a) || age(a) - age(b)).slice(0, shownRows),
        key: syncKey,
        columns: [name, { title: t('runs.last'), cell: sync => runCell(sync.last, now) }, lag, quarantine],
    });
    return syncs.some(hasQuarantine) ? { urgent: shown } : { cards: shown };
}

export default {
    load: async (reader, console, kept) => withRuns(reader, await allSyncs(reader, console.kept), kept),
    view,
};
