// How the reader writes numbers, and the time zone in which times are entered and shown.

import { languageTag } from './text.mjs';

const formats = new Map();
let chosenZone;

/** The console's language with the browser's region, such as `de-CH`. */
export const localeTag = () =>
    globalThis.navigator?.languages?.find(tag => tag.split('-')[0] === languageTag()) ?? languageTag();

/** Formats are costly to make. */
export function format(kind, options, locale = localeTag()) {
    const key = `${kind.name} ${locale} ${JSON.stringify(options)}`;
    if (!formats.has(key)) formats.set(key, new kind(locale, options));
    return formats.get(key);
}

// MARK: Numbers
//
// They are converted as texts, so that no digit is lost.

const separator = type =>
    format(Intl.NumberFormat, {})
        .formatToParts(1_000_000.5)
        .find(part => part.type === type)?.value;

/** Keyboards have no narrow space and no typographic apostrophe. */
const typeable = text => text.replace(/\s/g, ' ').replaceAll('’', "'").replaceAll('−', '-');
const grouped = digits => format(Intl.NumberFormat, { useGrouping: 'always' }).format(BigInt(digits));

/**
 * The number that the reader has typed, as JSON; nothing if it is none. Group separators must be where the locale has
 * them, so that a decimal separator of another locale is refused.
 */
export function readNumber(typed) {
    const [, sign, body, exponent = ''] = /^([+-]?)(.*?)([eE][+-]?\d{1,3})?$/s.exec(typeable(typed).trim());
    const [whole, fraction = '', ...more] = body.split(separator('decimal'));
    const digits = whole.replaceAll(typeable(separator('group')), '');
    if (more.length > 0 || !/^\d{1,400}$/.test(digits + fraction)) return undefined;
    if (digits !== whole && (!digits || typeable(grouped(digits)) !== whole)) return undefined;
    return `${sign === '-' ? '-' : ''}${BigInt(digits)}${fraction && '.'}${fraction}${exponent}`;
}

/** A JSON number as the reader writes it. Any other text stays as it is. */
export function numberText(json, { isGrouped = false } = {}) {
    const [, sign, whole, fraction, exponent = ''] = /^(-?)(\d{1,400})(?:\.(\d+))?([eE][+-]?\d+)?$/.exec(json) ?? [];
    if (!whole) return json;
    return `${sign}${isGrouped ? grouped(whole) : whole}${fraction ? separator('decimal') + fraction : ''}${exponent}`;
}

// MARK: Time zones

export const timeZone = () => chosenZone ?? format(Intl.DateTimeFormat, {}).resolvedOptions().timeZone;
export const zoneNames = () => [...new Set(['UTC', ...Intl.supportedValuesOf('timeZone')])];

export function isZone(name) {
    try {
        return Boolean(name && new Intl.DateTimeFormat('en', { timeZone: name }));
    } catch {
        return false;
    }
}

/** Without a known zone, the browser's applies. */
export function chooseZone(name) {
    chosenZone = isZone(name) ? name : undefined;
}

/** How many milliseconds the reader's clock is ahead of UTC at a time. */
function offsetAt(time) {
    const text = format(Intl.DateTimeFormat, { timeZone: timeZone(), timeZoneName: 'longOffset' }, 'en').format(time);
    const [, sign, hours = 0, minutes = 0] = /GMT(?:([+-])(\d\d):(\d\d))?/.exec(typeable(text));
    return (sign === '-' ? -1 : 1) * (hours * 60 + Number(minutes)) * 60_000;
}

/** A time as the value of a `datetime-local` input. */
export const localText = time => new Date(time + offsetAt(time)).toISOString().slice(0, -8);

/**
 * The time that the value of such an input stands for, or NaN. Of a time that a clock change repeats it is the first,
 * and one that it skips is read with the earlier offset.
 */
export function localTime(text) {
    const wall = Date.parse(`${text}Z`);
    if (Number.isNaN(wall)) return NaN;
    const offsets = [-1, 1].map(days => offsetAt(wall + days * 86_400_000));
    return wall - (offsets.find(offset => offsetAt(wall - offset) === offset) ?? offsets[0]);
}

/** The same in ISO 8601 with the offset, such as `2030-01-02T22:00+01:00`. */
export function withOffset(text) {
    const minutes = (Date.parse(`${text}Z`) - localTime(text)) / 60_000;
    const padded = number => String(Math.floor(number)).padStart(2, '0');
    return `${text}${minutes < 0 ? '-' : '+'}${padded(Math.abs(minutes) / 60)}:${padded(Math.abs(minutes) % 60)}`;
}

/** The same in UTC, for filters and commands. */
export const utcText = text => new Date(localTime(text)).toISOString();
