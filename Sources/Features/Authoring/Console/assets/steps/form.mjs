// The form of a step, made from its declaration. Bundles and models differ only in how a `Step` keeps its values.

import { fieldNotes } from '../editor/expression.mjs';
import { tool } from '../editor/history.mjs';
import { h } from '../element.mjs';
import { button } from '../parts.mjs';
import { t } from '../text.mjs';
import { inside } from '../yaml/edit.mjs';
import { blockOf, isObject, isScalar } from '../yaml/write.mjs';
import { anything } from './declarations.mjs';
import { chips, choiceInput, choicesOf, hintOf, isLong, labelOf, optionsOf, textInput } from './inputs.mjs';
import { stepPanels } from './panels.mjs';

/**
 * @typedef {import('../yaml/edit.mjs').Path} Path
 * @typedef {import('./declarations.mjs').Field} Field
 * @typedef {{path: Path, message: string, isWarning?: boolean}} Note
 * @typedef {(event: {target: HTMLInputElement}) => void} Listener
 * @typedef {object} Step Its paths begin at the job's arguments.
 * @property {any} console
 * @property {any} draft
 * @property {string} action
 * @property {string} [id]
 * @property {Path} [path] of the step in its bundle
 * @property {Path} [base] of its arguments there
 * @property {string} [prefix] of the names of its fields, if a page has two forms
 * @property {(path: Path) => any} get
 * @property {(path: Path, value: unknown) => void} set `undefined` removes it
 * @property {(changes: [Path, unknown][]) => void} setAll
 * @property {(path: Path, name: string) => void} rename
 * @property {Note[]} notes
 * @property {Memory} memory
 * @property {(path: Path) => string | undefined} [aliasAt] the text of an alias
 * @property {(path: Path) => void} [showSource]
 * @property {(path: Path) => void} [addStep] to the list at this path
 * @typedef {object} Memory is kept while a step is shown, so that no field moves while somebody types in it
 * @property {import('./purposes.mjs').Purpose} purpose
 * @property {Map<string, string[]>} first the members of each object that are not folded
 * @property {Map<string, boolean>} open
 * @property {Map<string, unknown>} replaced what a field had before it was switched to or from an expression
 * @typedef {object} Slot a field at its place
 * @property {Step} step
 * @property {Field} field
 * @property {Path} path
 * @property {any} value
 * @property {string} name
 * @property {string} id
 * @property {Note[]} notes
 * @property {(value: unknown) => void} set
 * @property {number} kept the length of the longest part of its path that stays when it is emptied
 * @property {string} [rowLabel] its only label, if it is an item
 * @property {boolean} [isFolded]
 */

/** An object with no more members shows them all. */
const fewMembers = 5;
const listOfAny = { name: '', kind: 'list', items: anything };
const mapOfAny = { name: '', kind: 'map', items: anything };
/** @type {Record<string, string>} */
const shapes = { list: 'list', steps: 'list', map: 'object', object: 'object' };

/** @type {(purpose: import('./purposes.mjs').Purpose) => Memory} */
export const newMemory = purpose => ({ purpose, first: new Map(), open: new Map(), replaced: new Map() });

/** @type {(start: Path, path: Path) => boolean} */
export const begins = (start, path) => start.every((key, index) => String(key) === String(path[index]));
/** @type {(field: Field) => string} */
const shapeOf = ({ kind }) => shapes[kind] ?? 'scalar';
/** @type {(value: unknown) => string} */
const shapeOfValue = value => (isScalar(value) ? 'scalar' : isObject(value) ? 'object' : 'list');
/** @type {(step: Step, path: Path) => string} */
const nameOf = (step, path) => (step.prefix ?? '') + (path.join('.') || 'value');

/** @type {(name: string, part?: string) => void} */
function focus(name, part = 'field') {
    const own = CSS.escape(name);
    const found = document.querySelector(`[data-${part}="${own}"], [data-${part}^="${own}."]`);
    if (found instanceof HTMLElement) found.focus();
    if (part === 'name' && found instanceof HTMLInputElement) found.select();
}

/** @type {(step: Step, path: Path, kept: number) => void} The groups that it leaves empty go with it. */
function clear(step, path, kept) {
    let end = path.length;
    while (end - 1 > kept && Object.keys(step.get(path.slice(0, end - 1)) ?? {}).length === 1) end -= 1;
    step.set(path.slice(0, end), undefined);
}

/** @type {(step: Step, field: Field, path: Path, more: {kept: number} & Partial<Slot>) => Slot} */
function slotOf(step, field, path, more) {
    const name = nameOf(step, path);
    const isNeeded = path.length <= more.kept || inside(step.memory.purpose.start, path) === '';
    /** @param {unknown} value */
    const set = value => {
        if (value !== undefined || isNeeded) step.set(path, value ?? (value === null ? null : blank(field)));
        else clear(step, path, more.kept);
        // Another kind of input may have taken its place.
        if (document.activeElement === document.body) focus(name);
    };
    const notes = step.notes.filter(note => note.path.length === path.length && begins(path, note.path));
    const id = `field-${encodeURIComponent(name)}`;
    return { step, field, path, name, id, value: step.get(path), notes, set, ...more };
}

/** @type {(field: Field) => unknown} */
const blank = field => ({ scalar: '', list: [], object: {} })[shapeOf(field)];

/** @type {(slot: Slot, switcher?: unknown, tag?: string) => object} */
function head(slot, switcher, tag = 'label') {
    const { field, id } = slot;
    const mark = field.isRequired && h('span', { class: 'needed', 'aria-hidden': 'true' }, '*');
    const label = h(tag, tag === 'label' ? { for: id } : { id: `${id}-label` }, labelOf(slot));
    // Findings and the reference use the name.
    const name = labelOf(slot).toLowerCase() !== field.name && h('code', { 'aria-hidden': 'true' }, field.name);
    return h('div', { class: 'field-head' }, label, mark, name, switcher);
}

/** @type {(slot: Slot, source?: string) => object} What the form cannot express is shown as it is written. */
function rawView(slot, source = '') {
    const { step, path, value, name } = slot;
    const notes = step.notes.filter(note => begins(path, note.path));
    const title = h('strong', null, path.at(-1));
    const label = { 'aria-label': `${t('steps.remove')}: ${name}`, kind: 'plain' };
    return h(
        'div',
        { class: 'step-field is-wide is-raw', key: name, 'data-raw': name },
        h('div', { class: 'field-head' }, title, h('small', null, t('steps.raw'))),
        h('pre', { tabindex: 0 }, source || blockOf(value, -2).trim()),
        fieldNotes(notes),
        h(
            'div',
            { class: 'actions' },
            step.showSource && button(t('steps.edit-source'), () => step.showSource?.(path), { kind: 'plain' }),
            path.length > 0 && button(t('steps.remove'), () => step.set(path, undefined), label),
        ),
    );
}

/** @type {(step: Step, key: string, summary: unknown, body: () => unknown, isOpen?: boolean) => object} */
export function folded({ console, memory }, key, summary, body, isOpen = false) {
    if (isOpen) memory.open.set(key, true);
    const open = memory.open.get(key) ?? false;
    /** @param {{target: HTMLDetailsElement}} event */
    const ontoggle = ({ target }) => {
        memory.open.set(key, target.open);
        if (target.open !== open) console.draw();
    };
    return h('details', { class: 'folded is-wide', key, open, ontoggle }, h('summary', null, summary), open && body());
}

/** @type {(slot: Slot) => Field[]} An argument that only other actions take is shown as long as it is set. */
function membersOf({ field: { members = [] }, value }) {
    const action = inside(value, ['action']) ?? members.find(one => one.name === 'action')?.default;
    /** @param {Field} member */
    const applies = ({ actions = [] }) => actions.length === 0 || actions.includes(action) || /^=|\$\{/.test(action);
    const all = [...members.filter(applies), ...members.filter(({ name }) => inside(value, [name]) !== undefined)];
    return all.filter(({ name }, index) => all.findIndex(other => other.name === name) === index);
}

/** @type {(slot: Slot, members: Field[], owned: Path[]) => string[]} the members that are not folded, in order */
function firstOf({ step, path, value }, members, owned) {
    const key = `${path.join('.')} ${members.map(one => one.name)} ${owned.join(' ')}`;
    const known = step.memory.first.get(key);
    if (known) return known;
    const all = step.memory.purpose.usual.map(dotted => dotted.split('.'));
    const usual = all.filter(one => one.length > path.length && begins(path, one)).map(one => one[path.length]);
    const isSet = (/** @type {Field} */ one) => inside(value, [one.name]) !== undefined;
    const rivals = (/** @type {Field} */ { group }) => members.filter(other => group && other.group === group);
    /** @param {Field} one */
    const isFirst = one =>
        isSet(one) ||
        one.isRequired ||
        (usual.length === 0 && members.length <= fewMembers) ||
        usual.includes(one.name) ||
        (rivals(one)[0] === one && !rivals(one).some(other => isSet(other) || usual.includes(other.name)));
    const isOwned = (/** @type {Field} */ one) => owned.some(own => own.join() === [...path, one.name].join());
    const names = members.filter(one => isFirst(one) && !isOwned(one)).map(one => one.name);
    const first = names.length > 0 || usual.length > 0 ? names : members.slice(0, 2).map(one => one.name);
    const ordered = [...new Set([...usual.filter(name => first.includes(name)), ...first])];
    step.memory.first.set(key, ordered);
    return ordered;
}

/** @type {(step: Step) => typeof stepPanels} */
const panelsOf = step => (step.prefix ? [] : stepPanels.filter(panel => panel.applies(step)));

/** @type {(slot: Slot) => unknown} */
function memberViews(slot) {
    const { step, path, value, kept, name } = slot;
    const [members, panels] = [membersOf(slot), panelsOf(step)];
    const first = firstOf(slot, members, panels.flatMap(panel => panel.owns?.(step) ?? []));
    const shown = first.flatMap(own => members.filter(one => one.name === own));
    const rest = members.filter(one => !first.includes(one.name));
    /** @type {(field: Field, isFolded?: boolean) => unknown} */
    const view = (field, isFolded = false) =>
        fieldView(slotOf(step, field, [...path, field.name], { kept, isFolded }));
    /** @type {(fits: (after?: string) => boolean) => unknown} */
    const added = fits =>
        path.length === 0 &&
        panels.map((one, key) => fits(one.after) && h('div', { class: 'is-wide', key }, one.view(step)));
    const strange = Object.keys(value ?? {}).filter(key => !members.some(one => one.name === key));
    const count = rest.filter(one => inside(value, [one.name]) !== undefined).length;
    const hasNotes = rest.some(one => step.notes.some(note => begins([...path, one.name], note.path)));
    const summary = [t('steps.more', { count: rest.length }), count > 0 && [' ', setCount(count)]];
    return h(
        'div',
        { class: 'step-fields' },
        shown.map(one => [view(one), added(after => after === one.name)]),
        added(after => !first.includes(after ?? '')),
        strange.map(key => rawView(slotOf(step, anything, [...path, key], { kept }))),
        rest.length > 0 &&
            folded(step, `more ${name}`, summary, () => fieldGrid(rest.map(one => view(one, true))), hasNotes),
    );
}

/** @type {(count: number) => object} */
export const setCount = count => h('span', { class: 'count is-active' }, t('steps.set', { count }));
/** @type {(views: unknown) => object} */
export const fieldGrid = views => h('div', { class: 'step-fields' }, views);

/** @type {(slot: Slot) => unknown} the items of a list, or the entries of a map */
function rowViews(slot) {
    const { step, field, path, value, kept, name } = slot;
    const [isList, items] = [field.kind === 'list', field.items ?? anything];
    const keys = isList ? [...(value ?? []).keys()] : Object.keys(value ?? {});
    const label = slot.rowLabel ?? labelOf(slot);
    const add = (/** @type {unknown} */ given = blank(items)) => {
        /** @type {string | number} */
        let key = keys.length;
        if (!isList) for (let number = 1; keys.includes((key = `name${number}`)); ) number += 1;
        step.set([...path, key], given);
        focus(nameOf(step, [...path, key]), isList ? 'field' : 'name');
    };
    /** @type {(key: string | number, index: number) => object} */
    const row = (key, index) => {
        const [own, place] = [[...path, key], { label, row: index + 1 }];
        /** @type {Listener} */
        const onchange = ({ target }) => {
            if (target.value.trim()) step.rename(own, target.value.trim());
            if (step.get(own) !== undefined) target.value = String(key);
        };
        const remove = () => {
            clear(step, own, kept);
            focus(name, 'add');
        };
        const about = { 'aria-label': t('steps.row-name', place), 'data-name': nameOf(step, own), 'data-late': true };
        const rowLabel = isList ? `${label} ${index + 1}` : `${label}: ${key}`;
        return h(
            'div',
            { class: `field-row is-${field.kind}`, key: index },
            !isList && h('input', { value: key, autocomplete: 'off', spellcheck: 'false', onchange, ...about }),
            fieldView(slotOf(step, items, own, { kept: own.length, rowLabel })),
            tool(t('steps.row-remove', place), '×', remove),
        );
    };
    const choices = (isList && choicesOf(slot)) || [];
    const props = { kind: 'plain', 'data-add': name, 'aria-label': `${t('steps.add-row')}: ${label}` };
    return [
        keys.map(row),
        h(
            'div',
            { class: 'field-add', key: 'add' },
            button(`+ ${t('steps.add-row')}`, () => add(), props),
            chips(choices.filter(one => !value?.includes(one)), add),
        ),
    ];
}

/** @type {(slot: Slot, variants: Field[], chosen: Field) => object} */
function variantTool(slot, variants, chosen) {
    const { value, set } = slot;
    /** @type {Listener} */
    const onchange = ({ target }) => {
        const next = variants.find(one => shapeOf(one) === target.value) ?? chosen;
        const single = [value].flat().find(isScalar);
        set({ list: [single ?? ''], map: { name1: single ?? '' }, object: {}, steps: [] }[next.kind] ?? single);
    };
    const label = t('steps.shape', { label: slot.rowLabel ?? labelOf(slot) });
    const options = [...new Set(variants.map(shapeOf))].map(one => h('option', { value: one }, t(`shape.${one}`)));
    return h('select', { class: 'field-tool', 'aria-label': label, value: shapeOf(chosen), onchange }, options);
}

/** @type {(slot: Slot, isOn: boolean) => object} switches between a choice or structure, and an expression */
function formulaTool(slot, isOn) {
    const onclick = () => {
        const { replaced } = slot.step.memory;
        const other = replaced.get(slot.name);
        replaced.set(slot.name, slot.value);
        slot.set(other ?? (isOn ? undefined : '='));
        focus(slot.name);
    };
    const title = t('steps.formula', { label: slot.rowLabel ?? labelOf(slot) });
    const props = { type: 'button', class: 'field-tool', 'aria-pressed': String(isOn), 'aria-label': title, title };
    return h('button', { ...props, onclick }, 'ƒx');
}

/** @type {(slot: Slot, switcher: unknown) => object} */
function structureView(slot, switcher) {
    const { step, field, path, value, name, id, rowLabel } = slot;
    const add = () => button(`+ ${t('steps.add-inner')}`, () => step.addStep?.(path), { kind: 'plain' });
    const steps = () => h('div', { class: 'field-add' }, add());
    const body = () => ({ object: memberViews, steps }[field.kind] ?? rowViews)(slot);
    const notes = h('div', { key: 'notes' }, fieldNotes(slot.notes));
    if (slot.isFolded && field.kind === 'object') {
        const summary = [labelOf(slot), ' ', value && setCount(Object.keys(value).length)];
        const hasNotes = step.notes.some(note => begins(path, note.path));
        const about = h('div', { class: 'field-head' }, hintOf(slot), switcher);
        return folded(step, `group ${name}`, summary, () => [about, notes, body()], hasNotes);
    }
    const label = rowLabel ? { 'aria-label': rowLabel } : { 'aria-labelledby': `${id}-label` };
    return h(
        'div',
        { class: `step-field is-wide is-${field.kind}`, key: field.name, role: 'group', ...label },
        rowLabel ? switcher : [head(slot, switcher, 'strong'), hintOf(slot)],
        notes,
        body(),
    );
}

/** @type {(given: Slot) => unknown} */
function fieldView(given) {
    const { step, path, value, rowLabel } = given;
    const alias = step.aliasAt?.(path);
    if (alias) return rawView(given, alias);
    const variants = given.field.variants ?? (given.field.kind === 'any' ? [anything, listOfAny, mapOfAny] : undefined);
    const chosen = variants?.find(one => shapeOf(one) === shapeOfValue(value)) ?? variants?.[0];
    const field = { ...given.field, ...chosen, name: given.field.name, description: given.field.description };
    // An object that became empty would turn into another variant.
    const slot = { ...given, field, kept: variants && field.kind === 'object' && value ? path.length : given.kept };
    if (!isScalar(value) && shapeOf(field) !== shapeOfValue(value)) return rawView(slot);
    const isChoice = field.kind === 'boolean' || field.kind === 'words';
    const isText = !isChoice && shapeOf(field) === 'scalar';
    const isOther = !isText && value != null && isScalar(value) && !(isChoice && optionsOf(field).includes(value));
    const hasFormula = isOther || (!isText && !field.isFixed && !rowLabel);
    const switcher = variants ? variantTool(slot, variants, field) : hasFormula && formulaTool(slot, isOther);
    if (!isText && !isChoice && !isOther) return structureView(slot, switcher);
    const input = isChoice && !isOther ? choiceInput(slot) : textInput(slot);
    const isWide = isLong(field) || field.kind === 'expression' || field.name === 'subject';
    return h(
        'div',
        { class: `step-field${isWide || path.length === 0 ? ' is-wide' : ''}`, key: field.name },
        rowLabel ? h('div', { class: 'field-line' }, h('div', null, input), switcher) : [head(slot, switcher), input],
        h('div', { key: 'notes' }, fieldNotes(slot.notes)),
        !rowLabel && hintOf(slot),
    );
}

/** @type {(step: Step, field: Field, isFolded?: boolean) => unknown} one member of what the step holds */
export const memberView = (step, field, isFolded = false) =>
    fieldView(slotOf(step, field, [field.name], { kept: 0, isFolded }));

/** @type {(step: Step, name?: string) => unknown} a member that has no declaration, or else the whole value */
export const strangeView = (step, name = '') => rawView(slotOf(step, anything, name ? [name] : [], { kept: 0 }));

/** @type {(step: Step, field: Field) => unknown} */
export function formView(step, field) {
    const slot = slotOf(step, field, [], { kept: 0 });
    const isPlain = field.kind === 'object' && (slot.value == null || isObject(slot.value)) && !step.aliasAt?.([]);
    if (!isPlain) return fieldGrid(fieldView({ ...slot, field: { ...field, name: field.name || step.action } }));
    return [h('div', { key: 'notes' }, fieldNotes(slot.notes)), memberViews(slot)];
}
