// Between the dates and times of inputs, which are in the reader's zone, and the ISO 8601 texts of variables.

import { localText, localTime, withOffset } from '../locale.mjs';

/** A time of day is taken to be today's, which decides its offset. */
const withDate = (text, subtype) => (subtype === 'time' ? `${localText(Date.now()).slice(0, 11)}${text}` : text);
const withoutDate = (text, subtype) => (subtype === 'time' ? text.slice(11) : text);

/** @param {'date' | 'time' | 'datetime'} subtype */
export function localMoment(text, subtype) {
    if (subtype === 'date') return /^\d{4,}-\d\d-\d\d$/.test(text) ? text : '';
    // Browsers do not read the names of time zones.
    const whole = withDate(text.replace(/[@[].*/, ''), subtype);
    const time = /T.*(Z|[+-]\d\d:\d\d)$/.test(whole) ? Date.parse(whole) : localTime(whole);
    return !text || Number.isNaN(time) ? '' : withoutDate(localText(time), subtype);
}

export function serializedMoment(text, { subtype = 'date', timeSerializingFormat: format = 'utc_offset' }) {
    const whole = withDate(text, subtype);
    if (!text || subtype === 'date' || format === 'no_timezone' || Number.isNaN(localTime(whole))) return text;
    const inUTC = () => `${new Date(localTime(whole)).toISOString().slice(0, -8)}Z`;
    return withoutDate(format === 'utc_normalized' ? inUTC() : withOffset(whole), subtype);
}
