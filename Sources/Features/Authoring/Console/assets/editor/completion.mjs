// What can be written at a place in a bundle, according to the JSON Schema of bundles.

import { feelName } from './names.mjs';
import { cursor, entriesOf, stepsIn } from './yaml.mjs';

/** A schema and all that it refers to or offers as alternatives. */
function alternatives(schema, root) {
    if (!schema || typeof schema !== 'object') return [];
    if (schema.$ref) return alternatives(root.definitions[schema.$ref.split('/').pop()], root);
    return [schema, ...(schema.anyOf ?? []).flatMap(one => alternatives(one, root))];
}

function schemasAt(root, path) {
    const inside = (schema, step) =>
        step === 0
            ? schema.items
            : Object.hasOwn(schema.properties ?? {}, step)
              ? schema.properties[step]
              : schema.additionalProperties;
    return path.reduce(
        (all, step) => all.flatMap(one => alternatives(inside(one, step), root)),
        alternatives(root, root),
    );
}

/** Once a step has its action, only the keys that go with it are left. */
function keysOf(schemas, present) {
    const fitting = schemas.filter(
        ({ required, propertyNames }) =>
            propertyNames?.enum &&
            present.includes(required?.[0]) &&
            present.every(key => propertyNames.enum.includes(key)),
    );
    const isAllowed = key => fitting.length === 0 || fitting.some(one => one.propertyNames.enum.includes(key));
    return schemas
        .flatMap(schema => Object.entries(schema.properties ?? {}))
        .filter(([key]) => !present.includes(key) && isAllowed(key))
        .map(([label, { description }]) => ({ label, text: `${label}: `, description }));
}

const valuesOf = schemas =>
    schemas
        .flatMap(schema => schema.enum ?? (schema.type === 'boolean' ? ['true', 'false'] : []))
        .map(label => ({ label }));

/** Inputs, earlier steps, and the items of loops. */
function namesAt(entries, entry) {
    const before = entries.slice(0, entries.indexOf(entry));
    const isAround = ({ siblings, path }) =>
        siblings === entry.siblings ||
        (path.length < entry.path.length &&
            before.findLast(other => other.path.length <= path.length).siblings === siblings);
    const inputs = entries.filter(({ path, key }) => path.join() === 'inputs' && key).map(input => input.key);
    const steps = stepsIn(before)
        .filter(step => !isAround(step))
        .map(step => step.value);
    const loops = before.filter(other => other.key === 'each' && other !== entry && isAround(other));
    const items = loops.map(loop => loop.siblings.find(other => other.key === 'as')?.value ?? 'item');
    return [...inputs, ...steps, ...items].map(label => ({ label }));
}

/** What follows the dot of a path such as `load.`. */
function membersAt(typed, known) {
    const before = /[\w.]*(?=\.\w*$)/.exec(typed)[0];
    return known()
        .filter(({ parts }) => parts.slice(0, -1).join('.') === before && parts.length > 1)
        .map(({ parts, sample }) => ({ label: parts.at(-1), text: feelName(parts.at(-1)), description: sample }));
}

function candidates(schema, entries, entry, known) {
    const typed = entry.value.split(cursor)[0];
    const isExpression = /^=|\$\{\{(?![^]*\}\})/.test(typed) || ['if', 'each', 'collect'].includes(entry.key);
    if (isExpression) return /\.\w*$/.test(typed) ? membersAt(typed, known) : namesAt(entries, entry);
    if (/[^\w-]/.test(typed)) return [];
    if (entry.key !== undefined) return valuesOf(schemasAt(schema, [...entry.path, entry.key]));
    const schemas = schemasAt(schema, entry.path);
    return entry.isItem
        ? valuesOf(schemas)
        : keysOf(
              schemas,
              entry.siblings.flatMap(other => other.key ?? []),
          );
}

/**
 * @param {() => import('./bundle-names.mjs').Name[]} [known] gives the paths of inputs and results
 * @returns {{start: number, items: {label: string, text: string, description?: string}[]}} each item's `text` replaces
 *     what is between `start` and the offset
 */
export function completionsAt(schema, text, offset, known = () => []) {
    const entries = entriesOf(text.slice(0, offset) + cursor + text.slice(offset));
    const entry = entries.find(({ value }) => value.includes(cursor));
    const word = /\w*$/.exec(text.slice(Math.max(0, offset - 64), offset))[0];
    const all = entry && !/^\w/.test(text.slice(offset, offset + 1)) ? candidates(schema, entries, entry, known) : [];
    const distinct = new Map(all.map(item => [item.label, { text: item.label, ...item }]));
    const fits = item => item.label.toLowerCase().startsWith(word.toLowerCase()) && item.text !== word;
    return { start: offset - word.length, items: [...distinct.values()].filter(fits) };
}
