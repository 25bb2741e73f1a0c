// Fields of a dialog for values whose types are declared: the inputs of a run, the settings of a schedule.

import { isJSON, JSONText, serialized, spread, typedJSON } from './json.mjs';
import { localText, localTime, numberText, readNumber, timeZone, withOffset } from './locale.mjs';
import { t } from './text.mjs';

/**
 * @typedef {object} Declaration
 * @property {string} name
 * @property {string} [type] a key of `types`; by default any JSON
 * @property {string} [label]
 * @property {string} [description]
 * @property {boolean} [isRequired]
 * @property {string[]} [values] all that it may have, each as JSON
 * @property {string} [fallback] its default: JSON, or else the text of an expression
 * @property {(values: object) => boolean} [applies] whether it is read at all; `isShown` only hides it
 */

const quoted = text => JSON.stringify(text);
const unquoted = json => (json.startsWith('"') ? JSON.parse(json) : undefined);
const matching = (pattern, text) => (pattern.test(text ?? '') ? text : undefined);
const structure = (start, hint) => ({
    show: spread,
    read: text => (isJSON(text) && text.trim().startsWith(start) ? text : undefined),
    props: () => ({ type: 'lines', rows: 3, hint: t(hint) }),
});
const number = pattern => ({
    show: json => matching(/^-?\d/, json) && numberText(json),
    read: text => matching(pattern, readNumber(text)),
    props: () => ({ inputmode: 'decimal', invalid: t('declared.number', { example: numberText('1234.5') }) }),
});

/** `show` makes a field's text of JSON, and `read` the reverse. Both give nothing for what does not fit. */
const types = {
    string: { show: unquoted, read: quoted },
    integer: {
        ...number(/^-?\d+(\.0+)?$/),
        props: () => ({ inputmode: 'numeric', invalid: t('declared.integer') }),
    },
    number: number(/./),
    date: {
        show: json => matching(/^\d{4}-\d\d-\d\d$/, unquoted(json)),
        read: quoted,
        props: () => ({ type: 'date' }),
    },
    datetime: {
        show(json) {
            const time = Date.parse(matching(/(Z|[+-]\d\d:\d\d)$/, unquoted(json)));
            return Number.isNaN(time) ? undefined : localText(time);
        },
        read: text => (Number.isNaN(localTime(text)) ? undefined : quoted(withOffset(`${text.slice(0, 16)}:00`))),
        props: () => ({ type: 'datetime-local', hint: timeZone() }),
    },
    local: {
        show: json => matching(/^\d{4}-\d\d-\d\dT\d\d:\d\d(:00)?$/, unquoted(json))?.slice(0, 16),
        read: text => quoted(`${text.slice(0, 16)}:00`),
        props: () => ({ type: 'datetime-local' }),
    },
    duration: { show: unquoted, read: text => quoted(text.trim()), props: () => ({ hint: t('declared.duration') }) },
    names: {
        show: json => JSON.parse(json).join?.(', '),
        read: text =>
            quoted(
                text
                    .split(',')
                    .map(name => name.trim())
                    .filter(Boolean),
            ),
        props: () => ({ hint: t('declared.names') }),
    },
    list: structure('[', 'declared.list'),
    object: structure('{', 'declared.object'),
    any: {
        show: json => (unquoted(json) && !isJSON(unquoted(json)) ? unquoted(json) : spread(json)),
        read: text => typedJSON(text).text,
        props: () => ({ hint: t('declared.any') }),
    },
};

const optionText = json =>
    ({ true: t('declared.yes'), false: t('declared.no') })[json] ?? unquoted(json) ?? numberText(json);

/** JSON, or the text of an expression, as people read it. */
export const shownDefault = fallback => (isJSON(fallback) ? optionText(fallback) : fallback);

/** Several of some values, each with a checkbox. */
const severalOf = values => ({
    show: json => JSON.parse(json).map?.(quoted).join('\n'),
    read: text => `[${text.split('\n')}]`,
    props: () => ({ type: 'ticks', options: values.map(json => [json, optionText(json)]) }),
});

function oneOf(values, json) {
    const all = [...new Set([...values, ...(json ? [json] : [])])].map(value => [value, optionText(value)]);
    return { show: text => text, read: text => text, props: () => ({ options: [['', '–'], ...all] }) };
}

/**
 * A `field` for `askForm`, and `jsonIn`, a function from the dialog's values to its JSON, if it has any. A value that
 * the reader leaves alone stays exactly as it was, even where the field cannot show all of it.
 * @param {Declaration} declaration
 * @param {string} [given] the value to begin with, as JSON
 */
function declaredField(declaration, given) {
    const { name, label = name, description, isRequired, fallback, isShown, suggestions } = declaration;
    const json = given === 'null' ? undefined : given;
    const values = declaration.type === 'boolean' ? ['true', 'false'] : declaration.values;
    const choices = values && (declaration.type === 'names' ? severalOf(values) : oneOf(values, json));
    // What does not fit its type, such as a time without an offset, is edited as it is written.
    const type = [choices ?? types[declaration.type], types.any].find(
        one => one && (json === undefined || one.show(json) !== undefined),
    );
    // A text's default is filled in, so that the empty text can be entered in its place.
    const usual = type === types.string && isJSON(fallback ?? '') ? unquoted(fallback) : undefined;
    const value = json === undefined ? (usual ?? '') : type.show(json);
    const { hint, ...props } = type.props?.() ?? {};
    const told = fallback && usual === undefined && t('declared.default', { value: shownDefault(fallback) });
    const field = {
        name: `declared ${name}`,
        label,
        value,
        isShown,
        suggestions,
        isOptional: !isRequired || json === '""',
        hint: [description, hint, told].filter(Boolean).join(' · '),
        ...(!props.options && value.includes('\n') && { type: 'lines', rows: 3 }),
        ...props,
        isValid: text => text === value || type.read(text) !== undefined,
    };
    const jsonIn = ({ [field.name]: text }) => {
        if (text === value) return given;
        if (type === types.string) return text === '' && usual === undefined ? undefined : type.read(text);
        return text.trim() === '' ? undefined : type.read(text);
    };
    return { field, jsonIn };
}

/** @param {Record<string, string>} [given] values to begin with, as JSON */
export function declaredForm(declarations, given = {}, prefix = '') {
    const parts = declarations.map(one =>
        declaredField(
            { label: one.name, ...one, name: prefix + one.name },
            Object.hasOwn(given, one.name) ? given[one.name] : undefined,
        ),
    );
    /** What was filled in, with all digits of its numbers. */
    const read = values =>
        Object.fromEntries(
            parts.flatMap(({ jsonIn }, index) => {
                const json = declarations[index].applies?.(values) === false ? undefined : jsonIn(values);
                return json === undefined ? [] : [[declarations[index].name, new JSONText(json)]];
            }),
        );
    return { fields: parts.map(part => part.field), read, names: declarations.map(one => one.name) };
}

/** The members of an object as JSON, to begin a form with. */
export const asGiven = object =>
    Object.fromEntries(Object.entries(object ?? {}).map(([name, value]) => [name, serialized(value)]));

/** @returns {Declaration[]} the properties of an object's JSON Schema */
export const declarationsOf = ({ properties = {}, required = [] } = {}) =>
    Object.entries(properties).map(([name, { type, title, description, items, format, ...rest }]) => {
        const isNames = type === 'array' && items?.type === 'string';
        const own = { date: 'date', 'date-time': 'datetime' }[format] ?? { array: 'list' }[type] ?? type;
        return {
            name,
            type: isNames ? 'names' : own,
            label: title ?? name,
            description,
            isRequired: required.includes(name) && rest.default === undefined,
            values: (isNames ? items.enum : rest.enum)?.map(serialized),
            fallback: serialized(rest.default),
        };
    });
