// What a form is made from. Built-in jobs declare their arguments; plug-ins and the bundle language have JSON Schemas.

import { inside } from '../yaml/edit.mjs';

/**
 * @typedef {object} Field
 * @property {string} kind a key of `form.kind` in the list of job kinds, or `number`, `steps` or `either`
 * @property {string} name empty for an item
 * @property {string} [title]
 * @property {string} [description]
 * @property {unknown} [default]
 * @property {boolean} [isRequired]
 * @property {boolean} [isFixed] whether it takes no expression
 * @property {string} [group] of the fields with this mark, one must be given
 * @property {string[]} [actions] the values of the field `action` for which it applies; none for all
 * @property {unknown[]} [values] its choices
 * @property {Field} [items] of a list or map
 * @property {Field[]} [members] of an object
 * @property {Field[]} [variants] of `either`
 * @typedef {{required?: string[], propertyNames: {enum: string[]}}} Action
 * @typedef {{definitions: {step: {properties: Record<string, unknown>, anyOf: Action[]}}}} BundleSchema
 * @typedef {{type: string, description?: string, arguments?: object[], schema?: object, shortText?: string,
 *     shortList?: string}} Job a plug-in's has a `schema`
 */

const prefix = 'thalweg:';
/** Schemas may refer to themselves. */
const depthLimit = 8;
/** @type {Field} */
export const anything = { name: '', kind: 'any' };
/** @type {Record<string, string>} For an older cluster of the fleet, which tells only these types. */
const olderKinds = { code: 'script', connection: 'connection', boolean: 'boolean', integer: 'integer' };

/** @type {(job: Job) => string} */
export const actionOfJob = job => job.type.slice(prefix.length);
/** @type {(action: string) => string} */
export const typeOfAction = action => prefix + action;

/** @type {(argument: any) => Field} */
function declared({ form, type, ...rest }) {
    const { items, members, ...own } = form ?? { kind: olderKinds[type] ?? 'any' };
    const field = { name: '', ...rest, ...own };
    return { ...field, items: items && declared({ form: items }), members: members?.map(declared) };
}

/** @type {(variants: Field[]) => Field} Scalars share one field. */
function either(variants) {
    const isStructure = (/** @type {Field} */ { kind }) => ['list', 'map', 'object', 'steps'].includes(kind);
    const [first, ...others] = variants.filter(one => !isStructure(one));
    const isText = [first, ...others].every(one => ['text', 'words'].includes(one?.kind));
    const scalar = others.length === 0 ? first : { ...first, kind: isText ? 'text' : 'any' };
    const all = [scalar, ...variants.filter(isStructure)].filter(Boolean);
    return all.length > 1 ? { name: '', kind: 'either', variants: all } : (all[0] ?? anything);
}

/** @type {(schema: any, root: unknown, isFixed: boolean, depth?: number) => Field} */
function described(schema, root, isFixed, depth = 0) {
    if (!(schema instanceof Object) || depth > depthLimit) return anything;
    const inner = (/** @type {unknown} */ one) => described(one, root, isFixed, depth + 1);
    const { title, description, default: fallback, properties, items } = schema;
    const about = Object.entries({ title, description, default: fallback }).filter(([, one]) => one !== undefined);
    const types = [schema.type ?? []].flat().filter(type => type !== 'null');
    /** @type {() => Partial<Field>} */
    const shape = () => {
        if (schema.$ref) return inner(inside(root, schema.$ref.split('/').slice(1)));
        if (schema.enum) return { kind: 'words', values: schema.enum };
        if (properties) {
            /** @type {{anyOf?: {required?: string[]}[]}[]} */
            const rules = schema.allOf ?? [];
            const groups = rules.map(one => one.anyOf?.flatMap(choice => choice.required ?? []) ?? []);
            const members = Object.entries(properties).map(([name, member]) => ({
                ...inner(member),
                name,
                isRequired: Boolean(schema.required?.includes(name)) && member.default === undefined,
                group: groups.find(names => names.includes(name))?.join(),
            }));
            return { kind: 'object', members };
        }
        /** @type {{type?: unknown}[] | undefined} */
        const choices = schema.anyOf ?? schema.oneOf;
        if (choices) return either(choices.filter(one => one.type !== 'null').map(inner));
        if (types.length > 1) return isFixed ? { kind: 'text' } : anything;
        if (types[0] === 'object') return { kind: 'map', items: inner(schema.additionalProperties) };
        if (items?.$ref === '#/definitions/step') return { kind: 'steps' };
        if (types[0] === 'array') return { kind: 'list', items: inner(items) };
        return { kind: types[0] === 'string' ? 'text' : (types[0] ?? 'any') };
    };
    return { ...anything, ...shape(), ...Object.fromEntries(about), isFixed };
}

/** @type {(job: Job) => Field} */
export function fieldOfJob({ arguments: all, schema }) {
    if (all) return { name: '', kind: 'object', members: all.map(declared) };
    const { members, ...field } = described({ type: 'object', ...schema }, schema, false);
    const connection = { ...members?.find(one => one.name === 'connection'), name: 'connection', kind: 'connection' };
    const others = members?.filter(one => one.name !== connection.name);
    return others ? { ...field, members: [...others, connection] } : field;
}

/** @type {(schema: BundleSchema) => string[]} */
export const actionsIn = schema => schema.definitions.step.anyOf.flatMap(one => one.required?.[0] ?? []);

/** @type {(schema: any) => Field} */
export const fieldOfBundle = schema => described(schema, schema, true);

/**
 * @param {BundleSchema} schema
 * @param {string} action
 * @param {Job} [job] if the action is one
 * @returns {{value: Field, options: Field[]} | undefined} nothing for an unknown action
 */
export function fieldsOfStep(schema, action, job) {
    const { properties, anyOf } = schema.definitions.step;
    // All jobs have the same options.
    const like = job ? 'http' : action;
    const names = anyOf.find(one => one.required?.[0] === like)?.propertyNames.enum.filter(name => name !== like);
    const field = (/** @type {string} */ name) => ({ ...described(properties[name], schema, true), name });
    const members = names?.map(name => (name === 'if' ? { ...field(name), kind: 'expression' } : field(name)));
    return members && { value: job ? fieldOfJob(job) : field(action), options: members };
}
