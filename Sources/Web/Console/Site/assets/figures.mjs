// Numbers, times and lengths of time as people read them.

import { format, localText, numberText, timeZone } from './locale.mjs';
import { t } from './text.mjs';

const second = 1000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;

export const count = value => format(Intl.NumberFormat, {}).format(value);

/** At most four characters: 950, 1.2k, 15k, 3M. */
export function shortCount(value) {
    const step = [
        [1e9, 'G'],
        [1e6, 'M'],
        [1e3, 'k'],
    ].find(([size]) => value >= size);
    if (!step) return String(value);
    const scaled = value / step[0];
    return `${scaled < 10 ? numberText(String(Math.floor(scaled * 10) / 10)) : Math.floor(scaled)}${step[1]}`;
}

/** A total as the API gives it: it may stand for more. */
export const total = page => `${count(page.totalItems)}${page.hasMoreTotalItems ? '+' : ''}`;

/** A text with a total: `{number}` is as it is shown, `{count}` chooses the form. */
export const counted = (key, page, values) => t(key, { ...values, number: total(page), count: page.totalItems });

/**
 * One of the counts of an element as a total.
 * @param {{active?: number, incidents?: number, completed?: number, more?: string[]}} counts `more` names those that
 *     stand for more
 */
export const totalOf = (counts, name) => ({
    totalItems: counts?.[name] ?? 0,
    hasMoreTotalItems: counts?.more?.includes(name) ?? false,
});

export function bytes(value) {
    const units = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'];
    const index = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, value)) / 3));
    const unit = { style: 'unit', unit: units[index], unitDisplay: index === 0 ? 'long' : 'short' };
    return format(Intl.NumberFormat, { ...unit, maximumFractionDigits: 1 }).format(value / 1000 ** index);
}

/** A length of time in its two largest units: "2 h 5 min". */
export function duration(milliseconds) {
    const length = Math.max(0, milliseconds);
    if (length < second) return `${Math.round(length)} ms`;
    const units = [
        [day, 'd'],
        [hour, 'h'],
        [minute, 'min'],
        [second, 's'],
    ];
    const first = units.findIndex(([size]) => length >= size);
    const [size, name] = units[first];
    const rest = units[first + 1] && Math.floor((length % size) / units[first + 1][0]);
    const further = rest ? ` ${rest} ${t(`unit.${units[first + 1][1]}`)}` : '';
    return `${Math.floor(length / size)} ${t(`unit.${name}`)}${further}`;
}

/** How long ago, or how long until then. */
export function distance(time, now) {
    const length = Math.abs(time - now);
    if (length < 5 * second) return t('time.now');
    return t(time < now ? 'time.ago' : 'time.in', {
        duration: duration(length < minute ? length : Math.round(length / minute) * minute),
    });
}

/** Date and time with seconds, in the reader's zone. */
export function dateTime(time, timeStyle = 'medium') {
    return format(Intl.DateTimeFormat, { dateStyle: 'medium', timeStyle, timeZone: timeZone() }).format(time);
}

/** A date such as `2030-01-02`, which is the same in every zone. */
export const calendarDate = text =>
    format(Intl.DateTimeFormat, { dateStyle: 'medium', timeZone: 'UTC' }).format(Date.parse(text));

/** The time alone if it is of today. */
export function shortTime(time, now) {
    const [then, today] = [time, now].map(one => localText(Number(one)).slice(0, 10));
    const parts =
        then === today
            ? { timeStyle: 'medium' }
            : { month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit' };
    return format(Intl.DateTimeFormat, { ...parts, timeZone: timeZone() }).format(time);
}
