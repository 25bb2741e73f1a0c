// One way to write numbers and dates, whether they stand in a field, a text, a table or the list of tasks.

import { calendarDate, dateTime } from '../figures.mjs';
import { format, localTime, numberText } from '../locale.mjs';
import { localMoment } from './moments.mjs';

const isDay = text => Date.parse(text) >= -62e12 && new Date(text).toISOString().startsWith(text);
const clock = () => format(Intl.DateTimeFormat, { timeStyle: 'short', timeZone: 'UTC' });

/** Each gets what a date input has. */
const momentTexts = {
    date: local => isDay(local) && calendarDate(local),
    time: local => clock().format(Date.parse(`2000-01-01T${local}Z`)),
    datetime: local => dateTime(localTime(local), 'short'),
};

/** Variables have no type for dates, so their form tells. */
const typeOfText = text =>
    /^\d{4}-\d\d-\d\d$/.test(text)
        ? 'date'
        : /^\d{4}-\d\d-\d\dT\d\d:\d\d[\d:.]*((Z|[+-]\d\d:\d\d)([@[]\S+)?)?$/.test(text) && 'datetime';

/**
 * @param {string} value a number as JSON, a date or time in ISO 8601, or any text
 * @param {string} [type] `number` for that of a number field; `figure` for any other, where a whole number may be a
 *     year or an id, and so has no groups; `date`, `time` or `datetime`
 */
export function valueText(value, type = 'text') {
    if (type === 'number' || type === 'figure') {
        return numberText(value, { isGrouped: type === 'number' || value.includes('.') });
    }
    const subtype = Object.hasOwn(momentTexts, type) ? type : typeOfText(value);
    const local = subtype && localMoment(value, subtype);
    return (local && momentTexts[subtype](local)) || value;
}

/** @param {{label: string, value: string, type: string}} detail */
export const detailText = ({ label, value, type }) => [label, valueText(value, type)].filter(Boolean).join(': ');
