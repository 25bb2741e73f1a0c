// Runs that are late or were lost, and what fires in the next 24 hours, for the overview.

import { allOf } from '../api.mjs';
import { figure, moment, stateSign } from '../parts.mjs';
import { nameColumn, pollTime, tableCard, textColumn } from '../resources.mjs';
import { t } from '../text.mjs';

const shownRows = 6;
const day = 86_400_000;
/** As the default of `lateAfter`. */
const lateAfter = 60_000;

function load(reader, { now }) {
    const from = time => new Date(now + time).toISOString();
    const schedules = (filter, field) =>
        reader.search('/thalweg/v1/schedules/search', filter, { limit: shownRows, sort: { field } });
    const newest = { limit: shownRows, sort: { field: 'runKey', order: 'DESC' } };
    const runs = filter => reader.search('/thalweg/v1/schedule-runs/search', filter, newest);
    return allOf({
        next: schedules({ state: 'ACTIVE', nextRunDate: { $lte: from(day) } }, 'nextRunDate'),
        broken: schedules({ state: 'BROKEN' }, 'name'),
        lost: runs({ state: { $in: ['MISSED', 'FAILED'] }, endDate: { $gte: from(-day) } }),
        // A backfill is late on purpose.
        queued: runs({ state: 'QUEUED', cause: { $neq: 'BACKFILL' }, scheduledDate: { $lte: from(-lateAfter) } }),
    });
}

function lateRows({ next, broken, lost, queued }, now) {
    const overdue = next.items.filter(schedule => Date.parse(schedule.nextRunDate) < now - lateAfter);
    const ofSchedule = sign => one => ({ ...one, key: one.scheduleKey, sign, time: one.nextRunDate });
    const ofRun = run => ({
        ...run,
        name: run.scheduleName,
        key: run.runKey,
        sign: stateSign(run.state, 'runstate'),
        time: run.scheduledDate,
    });
    return {
        items: [
            ...broken.items.map(ofSchedule(stateSign('BROKEN', 'schedulestate'))),
            ...overdue.map(ofSchedule(stateSign('OVERDUE', 'schedulestate'))),
            ...[...lost.items, ...queued.items].map(ofRun),
        ],
        totalItems: overdue.length + [broken, lost, queued].reduce((sum, { page }) => sum + page.totalItems, 0),
    };
}

function view(data, console) {
    const { now } = console;
    const late = lateRows(data, now);
    const name = nameColumn(console, 'schedules');
    const more = data.next.page.totalItems - data.next.items.length;
    const lateCard = tableCard({
        title: t('schedules.late'),
        items: late.items.slice(0, shownRows),
        key: row => row.key,
        columns: [
            name,
            { title: t('column.state'), cell: row => row.sign },
            textColumn(t('resource.reason'), row => row.reason),
            { title: t('column.due'), cell: row => moment(row.time, now) },
        ],
    });
    const nextCard = tableCard({
        title: t(more > 0 ? 'schedules.day-more' : 'schedules.day', { count: more }),
        items: data.next.items,
        key: schedule => schedule.scheduleKey,
        columns: [
            name,
            textColumn(t('schedules.when'), schedule => schedule.summary),
            { title: t('schedules.next'), cell: schedule => moment(schedule.nextRunDate, now) },
        ],
    });
    const isInUse = data.next.items.length + late.totalItems > 0;
    return {
        figures: isInUse && figure(t('schedules.figure'), late, '#/schedules', true),
        urgent: late.totalItems > 0 && lateCard,
        cards: data.next.items.length > 0 && nextCard,
    };
}

export default { load, view, every: pollTime };
