// Incidents that have the same cause belong together.

import { h } from '../element.mjs';
import { total } from '../figures.mjs';
import { errorTitle, moment } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { tenantInLink, tenantNote } from '../tenants.mjs';

/** Numbers and keys differ from one instance to the next, though the cause is the same. */
const patternOf = message => message.replace(/\d+/g, '#');

/** The API takes patterns of up to 2,048 bytes with 32 wildcards. */
const patternLimit = 600;
const wildcardLimit = 32;

/** What the API compares messages with that differ in numbers only. */
export function messagePattern(message) {
    let pattern = '';
    let wildcards = 0;
    for (const [part] of message.matchAll(/\d+|\D/gu)) {
        const isNumber = /\d/.test(part);
        if (isNumber) wildcards += 1;
        if (wildcards === wildcardLimit || pattern.length >= patternLimit) return `${pattern}*`;
        pattern += isNumber ? '*' : part.replace(/[\\*?]/, '\\$&');
    }
    return pattern;
}

/**
 * Groups incidents by tenant, process, element and message; the most frequent cause first.
 * @param {{items: object[], page?: object}} found the newest incidents, and how many there are
 * @returns {{key: string, incidents: object[], size: object, first: object, latest: string, isSameMessage: boolean}[]}
 *     `size` is a total: there may be more than were read
 */
export function byCause({ items, page }) {
    const causes = new Map();
    for (const incident of items) {
        const key = [
            incident.tenantId,
            incident.processDefinitionId,
            incident.elementId,
            incident.errorType,
            patternOf(incident.errorMessage),
        ].join('\n');
        const cause = causes.get(key) ?? {
            key,
            incidents: [],
            first: incident,
            latest: incident.creationTime,
            isSameMessage: true,
        };
        cause.incidents.push(incident);
        cause.isSameMessage &&= incident.errorMessage === cause.first.errorMessage;
        if (incident.creationTime > cause.latest) cause.latest = incident.creationTime;
        causes.set(key, cause);
    }
    const hasMoreTotalItems = page?.totalItems > items.length;
    return [...causes.values()]
        .map(cause => ({ ...cause, size: { totalItems: cause.incidents.length, hasMoreTotalItems } }))
        .sort((a, b) => b.size.totalItems - a.size.totalItems || (a.latest < b.latest ? 1 : -1));
}

export const placeOf = incident =>
    `${incident.processDefinitionId} › ${incident.elementId}${tenantNote(incident.tenantId)}`;

/** One cause in few words; leads to its incidents. */
export const causeRow = ({ key, size, first, latest }, now) =>
    h(
        'li',
        { key },
        h(
            'a',
            {
                class: 'row-link',
                href: linkTo('incidents', undefined, {
                    tenant: tenantInLink(first.tenantId),
                    process: first.processDefinitionId,
                    element: first.elementId,
                }),
            },
            h('span', { class: 'count is-bad' }, total(size)),
            h(
                'span',
                { class: 'what' },
                h('strong', null, errorTitle(first)),
                h('span', { class: 'message' }, first.errorMessage),
                h('small', null, placeOf(first), ' · ', moment(latest, now)),
            ),
        ),
    );
