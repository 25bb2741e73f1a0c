// Who did what to an instance, for its page.

import { query } from '../api.mjs';
import { h } from '../element.mjs';
import { listTable } from '../list-table.mjs';
import { card, exactTime, link, word } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';

/**
 * Asks for what has happened since the last answer. The page does not wait, because a long life takes long to read.
 * @param {any} console
 * @param {string} key of the instance
 * @returns {Promise<void>}
 */
export async function refreshStory(console, key) {
    const kept = (console.local.story ??= { items: [], gaps: [] });
    kept.isStale = true;
    if (kept.isAsking) return;
    kept.isAsking = true;
    try {
        while (kept.isStale && console.local.story === kept) {
            kept.isStale = false;
            const after = kept.cursor ? `?after=${encodeURIComponent(kept.cursor)}` : '';
            const page = await query(`/thalweg/v1/process-instances/${key}/story${after}`, { time: 60_000 });
            if (!kept.cursor) [kept.items, kept.gaps] = [[], page.gaps];
            const items = [...kept.items, ...page.items].sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
            kept.items = items.map((item, place) => ({ ...item, place }));
            kept.cursor = page.cursor;
            kept.isStale ||= page.hasMore;
            if (page.items.length > 0) console.draw();
        }
    } catch (error) {
        // The next refresh of the page goes on, or begins anew if the events have expired meanwhile.
        if (/** @type {any} */ (error).status === 410) kept.cursor = undefined;
    } finally {
        kept.isAsking = false;
    }
}

/**
 * @param {any} console
 * @returns {any}
 */
export function story(console) {
    const { local, route, data } = console;
    if (!local.story?.items.length) return undefined;
    const place = (/** @type {any} */ { processInstanceKey: key, elementId: id }) =>
        key === route.key
            ? (data.drawn.model?.elements.get(id)?.name ?? id ?? '')
            : [link(key, linkTo('instance', key)), id && ` ${id}`];
    const action = (/** @type {any} */ line) => word('story', line.action);
    return card(
        t('story.title'),
        local.story.gaps.map((/** @type {string} */ gap) => h('p', { class: 'more' }, word('story-gap', gap))),
        listTable(console, {
            title: t('story.title'),
            items: local.story.items,
            isWide: true,
            key: line => String(line.place),
            columns: [
                { title: t('column.time'), kind: 'narrow', cell: line => exactTime(line.time) },
                { title: t('audit.actor'), cell: line => line.actor ?? '–' },
                { title: t('audit.action'), cell: action },
                { title: t('story.place'), cell: place },
                { title: t('story.detail'), cell: line => line.detail },
            ],
        }),
    );
}
