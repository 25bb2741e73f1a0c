// A form file while it is changed. Operations set single properties, so everything else stays as it is.

import { History, Refusal } from '../editor/history.mjs';
import { exactValue, JSONText, serialized, spread } from '../json.mjs';

const written = form => `${spread(serialized(form))}\n`;

export const newForm = id =>
    written({
        components: [],
        type: 'default',
        id,
        executionPlatform: 'Camunda Cloud',
        executionPlatformVersion: '8.6.0',
        schemaVersion: 17,
    });

const options = () => ({ values: [{ label: 'Value', value: 'value' }] });

/** The types that can be added, with the properties that each begins with. */
const beginnings = {
    textfield: label => ({ label }),
    textarea: label => ({ label }),
    number: label => ({ label }),
    datetime: dateLabel => ({ subtype: 'date', dateLabel }),
    checkbox: label => ({ label }),
    select: label => ({ label, ...options() }),
    radio: label => ({ label, ...options() }),
    checklist: label => ({ label, ...options() }),
    taglist: label => ({ label, ...options() }),
    filepicker: label => ({ label }),
    expression: () => ({ computeOn: 'change', expression: '=null' }),
    text: text => ({ text }),
    table: label => ({ label, dataSource: '=[]', columns: [{ label: 'ID', key: 'id' }] }),
    separator: () => ({}),
    group: label => ({ label, components: [], showOutline: true }),
    dynamiclist: label => ({
        label,
        components: [],
        showOutline: true,
        isRepeating: true,
        allowAddRemove: true,
        defaultRepetitions: 1,
    }),
    button: label => ({ label, action: 'submit' }),
};
export const componentTypes = Object.keys(beginnings);
export const keyedTypes = componentTypes.slice(0, componentTypes.indexOf('expression') + 1);

const isObject = value => typeof value === 'object' && value !== null && !Array.isArray(value);
const childrenOf = holder => (Array.isArray(holder.components) ? holder.components : []);
export const isContainer = component => ['group', 'dynamiclist'].includes(component?.type);

/**
 * All components in the order of the file. A `place` names one by its indices, because ids may be missing.
 * @returns {{component: object, holder: object, index: number, place: string, depth: number}[]}
 */
export const outlineOf = (holder, prefix = '', depth = 0) =>
    childrenOf(holder).flatMap((component, index) =>
        isObject(component)
            ? [
                  { component, holder, index, place: `${prefix}${index}`, depth },
                  ...outlineOf(component, `${prefix}${index}.`, depth + 1),
              ]
            : [],
    );

export const entryAt = (form, place) => outlineOf(form).find(entry => entry.place === place);

function unused(form, stem) {
    const text = serialized(form);
    let number = 1;
    while (text.includes(`"${stem}_${number}"`)) number += 1;
    return `${stem}_${number}`;
}

const proposed = new Set();

/** All forms of a process share its variables, so a counter would give two fields the same one. */
function newSuffix() {
    const suffix = [...crypto.getRandomValues(new Uint8Array(6))].map(byte => (byte % 36).toString(36)).join('');
    proposed.add(suffix);
    return suffix;
}

const ownRow = (form, component) => (component.layout = { ...component.layout, row: unused(form, 'Row') });

// Operations return the component to select.

/** Into the selected group or list, or else after the selected component, or else at the end. */
export function addComponent(form, place, type, label) {
    const selected = entryAt(form, place);
    const name = keyedTypes.includes(type) ? 'key' : type === 'dynamiclist' ? 'path' : undefined;
    const component = {
        ...beginnings[type](label),
        type,
        layout: { row: unused(form, 'Row'), columns: null },
        id: unused(form, 'Field'),
        ...(name && { [name]: `${type}_${newSuffix()}` }),
    };
    const isAfter = selected && !isContainer(selected.component);
    const holder = isAfter ? selected.holder : (selected?.component ?? form);
    holder.components = childrenOf(holder);
    holder.components.splice(isAfter ? selected.index + 1 : holder.components.length, 0, component);
    return component;
}

/**
 * Lets the proposed variable of a new field follow its label, as in `urgent_k3f9ab`. One that something may read stays.
 * @param {string} opened the file as it was opened
 */
function nameAfterLabel(form, component, label, opened) {
    const name = isContainer(component) ? 'path' : 'key';
    const [, suffix] = /^[a-z0-9_]+_([a-z0-9]{6})$/.exec(component[name] ?? '') ?? [];
    if (!proposed.has(suffix) || opened.includes(suffix) || serialized(form).split(suffix).length > 2) return;
    const plain = label.toLowerCase().replaceAll('ß', 'ss').normalize('NFD').replace(/\p{M}/gu, '');
    const stem = (plain.match(/[a-z][a-z0-9]*/g) ?? [component.type]).slice(0, 3).join('_');
    component[name] = `${stem}_${suffix}`;
}

export function removeComponent(form, place) {
    const { holder, index } = entryAt(form, place);
    holder.components.splice(index, 1);
    return holder.components[index] ?? holder.components.at(-1) ?? holder;
}

/** One step up (-1) or down (1). On its way it enters and leaves groups and lists. */
export function moveComponent(form, place, by) {
    const { component, holder, index } = entryAt(form, place);
    const neighbour = holder.components[index + by];
    if (!neighbour && holder === form) return component;
    holder.components.splice(index, 1);
    if (isContainer(neighbour)) {
        neighbour.components = by > 0 ? [component, ...childrenOf(neighbour)] : [...childrenOf(neighbour), component];
    } else if (neighbour) {
        holder.components.splice(index + by, 0, component);
    } else {
        const outer = outlineOf(form).find(entry => entry.component === holder);
        outer.holder.components.splice(outer.index + (by > 0 ? 1 : 0), 0, component);
    }
    ownRow(form, component);
    return component;
}

// MARK: Properties

const read = (holder, path) => path.split('.').reduce((value, name) => value?.[name], holder);

/** `undefined` removes the property, and an object that it leaves empty. */
function write(holder, path, value) {
    const [name, inner] = path.split('.');
    const next = inner ? { ...holder[name] } : value;
    if (inner) write(next, inner, value);
    if (next === undefined || (inner && Object.keys(next).length === 0)) delete holder[name];
    else holder[name] = next;
}

const asText = value => (typeof value === 'string' ? value : (serialized(value ?? undefined) ?? ''));

const text = (path, control = 'text') => ({
    control,
    get: component => asText(read(component, path)),
    set: (component, value) => write(component, path, value || undefined),
});
const code = path => text(path, 'expression');
const words = (path, all) => ({
    options: all,
    get: component => asText(read(component, path)) || all[0],
    set: (component, value) => write(component, path, value || undefined),
});
const flag = path => ({
    control: 'flag',
    get: component => read(component, path) === true,
    set: (component, isSet) => write(component, path, isSet || undefined),
});
const number = path => ({
    ...text(path, 'number'),
    set(component, value) {
        if (value === '?') throw new Refusal('refusal.number');
        write(component, path, value.startsWith('=') ? value : (value || undefined) && new JSONText(value));
    },
});

/** A list of objects with two texts each. Whatever else an item has is kept, and so is the type of a value. */
const pairs = (path, names) => ({
    control: 'pairs',
    columns: ['property.label', `property.${names[1]}`],
    get: component =>
        [component[path] ?? []].flat().map(item => names.map(name => asText(isObject(item) ? item[name] : item))),
    set(component, { index, values }) {
        const items = (component[path] = [component[path] ?? []].flat());
        if (!values) return void items.splice(index, 1);
        const old = isObject(items[index]) ? items[index] : { [names[1]]: items[index] };
        const kept = (name, column) => [
            name,
            asText(old[name]) === values[column] ? (old[name] ?? '') : values[column],
        ];
        items[index] = { ...old, ...Object.fromEntries(names.map(kept)) };
        return undefined;
    },
});

/** Modeler gives a time its label, interval and format as soon as the field has one. */
function setSubtype(component, subtype) {
    const label = component.dateLabel ?? component.timeLabel;
    component.subtype = subtype;
    if (subtype === 'time') write(component, 'dateLabel', undefined);
    else component.dateLabel ??= label;
    if (subtype === 'date')
        for (const name of ['timeLabel', 'timeSerializingFormat', 'timeInterval']) delete component[name];
    else Object.assign(component, { timeSerializingFormat: 'utc_offset', timeInterval: 15, ...component });
    if (subtype === 'time') component.timeLabel ??= label;
}

/** Options come from one place only. */
function setOptionSource(component, expression) {
    for (const name of ['values', 'valuesKey', 'valuesExpression']) delete component[name];
    Object.assign(component, expression ? { valuesExpression: expression } : options());
}

const besidePrevious = {
    control: 'flag',
    get: (component, { holder, index }) =>
        Boolean(component.layout?.row) && component.layout.row === holder.components[index - 1].layout?.row,
    set(component, isBeside, { holder, index }, form) {
        const previous = holder.components[index - 1];
        if (isBeside && !previous.layout?.row) ownRow(form, previous);
        if (isBeside) component.layout = { ...component.layout, row: previous.layout.row };
        else ownRow(form, component);
    },
};

const is =
    (...types) =>
    component =>
        types.includes(component.type);
const fields = keyedTypes.filter(type => type !== 'expression');
const isChoice = is('select', 'radio', 'checklist', 'taglist');
const hasTime = component => component.type === 'datetime' && ['time', 'datetime'].includes(component.subtype);
const isComputed = component => Boolean(component.valuesExpression || component.valuesKey);
const isExpression = path => component => typeof read(component, path) === 'string';
const isPlain = path => component => is(...fields)(component) && !isExpression(path)(component);

/** In the order of the panel: the name of the label, whom it is for, and how it is read and written. */
const table = [
    [
        'label',
        is(...fields.filter(type => type !== 'datetime'), 'table', 'group', 'dynamiclist', 'button'),
        text('label'),
    ],
    ['label', component => component.type === 'datetime' && component.subtype !== 'time', text('dateLabel')],
    ['time-label', hasTime, text('timeLabel')],
    ['variable', is(...keyedTypes), code('key')],
    ['variable', isContainer, code('path')],
    ['markdown', is('text'), text('text', 'lines')],
    ['html', is('html'), text('content', 'code')],
    ['expression', is('expression'), text('expression', 'code')],
    ['description', is(...fields), text('description')],
    ['subtype', is('datetime'), { ...words('subtype', ['date', 'time', 'datetime']), set: setSubtype }],
    ['time-format', hasTime, words('timeSerializingFormat', ['utc_offset', 'utc_normalized', 'no_timezone'])],
    ['options', component => isChoice(component) && !isComputed(component), pairs('values', ['label', 'value'])],
    [
        'computed-options',
        isChoice,
        {
            isLate: true,
            get: ({ valuesExpression, valuesKey }) => valuesExpression ?? (valuesKey ? `=${valuesKey}` : ''),
            set: setOptionSource,
        },
    ],
    ['rows', is('table'), code('dataSource')],
    ['columns', is('table'), pairs('columns', ['label', 'key'])],
    ['default-value', is('textfield', 'textarea', 'select', 'radio'), text('defaultValue')],
    ['default-value', is('number'), number('defaultValue')],
    ['checked', is('checkbox'), flag('defaultValue')],
    ['required', is(...fields), flag('validate.required')],
    ['read-only', isPlain('readonly'), flag('readonly')],
    ['read-only', isExpression('readonly'), code('readonly')],
    ['min', is('number'), number('validate.min')],
    ['max', is('number'), number('validate.max')],
    ['digits', is('number'), number('decimalDigits')],
    ['min-length', is('textfield', 'textarea'), number('validate.minLength')],
    ['max-length', is('textfield', 'textarea'), number('validate.maxLength')],
    ['validation', is('textfield'), words('validate.validationType', ['', 'email', 'phone'])],
    ['pattern', is('textfield'), code('validate.pattern')],
    ['unit', is('textfield', 'number'), text('appearance.suffixAdorner')],
    ['future', component => component.type === 'datetime' && component.subtype !== 'time', flag('disallowPassedDates')],
    ['searchable', is('select'), flag('searchable')],
    ['accept', is('filepicker'), code('accept')],
    ['multiple', component => is('filepicker')(component) && !isExpression('multiple')(component), flag('multiple')],
    ['action', is('button'), words('action', ['submit', 'reset'])],
    ['hide', () => true, code('conditional.hide')],
    ['beside', (_, { holder, index }) => isObject(holder.components[index - 1]), besidePrevious],
];

const formTable = [
    ['id', () => true, code('id')],
    ['version-tag', () => true, code('versionTag')],
];

/** @param {string} [place] of a component; without one, the properties are those of the form */
function rowsAt(form, place) {
    const entry = entryAt(form, place);
    const rows = entry ? table.filter(([, applies]) => applies(entry.component, entry)) : formTable;
    return { entry, holder: entry?.component ?? form, rows };
}

export function propertiesAt(form, place) {
    const { entry, holder, rows } = rowsAt(form, place);
    return rows.map(([name, , { get, options: offered, ...shown }]) => {
        const value = get(holder, entry);
        // The file may have a value that the editor does not offer.
        return { name, value, ...shown, options: offered && [...new Set([...offered, value])] };
    });
}

/** @param {string} [opened] see `nameAfterLabel` */
export function setPropertyAt(form, place, name, value, opened = '') {
    const { entry, holder, rows } = rowsAt(form, place);
    rows.find(row => row[0] === name)[2].set(holder, value, entry, form);
    if (name === 'label') nameAfterLabel(form, holder, value, opened);
    return holder;
}

/** A form with its history. `place` is that of the selected component. */
export class FormSession extends History {
    /** @throws {SyntaxError} */
    constructor(source) {
        super();
        this.opened = source;
        this.enter({ source });
    }

    enter({ source, place }) {
        Object.assign(this, { form: exactValue(source), source, place });
        if (!isObject(this.form)) throw new SyntaxError('A form is a JSON object');
    }

    get state() {
        return { source: this.source, place: this.place };
    }

    /** @param {string[]} chosen a place, or the id or key by which a finding names a component */
    select([name]) {
        const isMeant = ({ component, place }) => name && [place, component.id, component.key].includes(name);
        Object.assign(this, { place: outlineOf(this.form).find(isMeant)?.place, series: undefined });
    }

    applied(operation) {
        const form = exactValue(this.source);
        const selected = operation(form);
        const isSame = serialized(form) === serialized(this.form);
        const place = outlineOf(form).find(entry => entry.component === selected)?.place;
        return { source: isSame ? this.source : written(form), place };
    }
}
