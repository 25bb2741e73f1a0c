// A bundle as a list of steps, with the form of the chosen one and its reference.

import { fieldNotes } from '../editor/expression.mjs';
import { tool } from '../editor/history.mjs';
import { h } from '../element.mjs';
import { button } from '../parts.mjs';
import { t } from '../text.mjs';
import { changed, inside, lineOf, pathAt, valueAt, withMoved } from '../yaml/edit.mjs';
import { isObject } from '../yaml/write.mjs';
import { actionsIn, fieldOfBundle, fieldsOfStep, typeOfAction } from './declarations.mjs';
import { edit, notesIn, partOf } from './editing.mjs';
import { begins, fieldGrid, folded, formView, memberView, newMemory, setCount, strangeView } from './form.mjs';
import { inlineText } from './inputs.mjs';
import { stepsOf, withoutStep, withStep } from './outline.mjs';
import { pagePanels } from './panels.mjs';
import { aboutOf, icon, purposeOf, purposesOf, titleOf } from './purposes.mjs';
import { referenceOf } from './reference.mjs';
import { askForPurpose } from './search.mjs';

/**
 * @typedef {import('../yaml/edit.mjs').Path} Path
 * @typedef {import('./outline.mjs').Listed} Listed
 * @typedef {import('./declarations.mjs').Job} Job
 * @typedef {import('./declarations.mjs').Field} Field
 * @typedef {import('./form.mjs').Step} Step
 * @typedef {{icon: string, section: string}} Look
 * @typedef {{console: any, draft: any, steps: Listed[], jobs: Job[], chosen?: Listed, panel?: string}} Page It shows
 *     the `chosen` step, or else a `panel`
 */

const settings = 'bundle';
/** The options that are as much a part of their step as its action. */
const partsOfAction = ['with', 'headers', 'as', 'collect', 'steps'];
const bundlePurpose = { ...purposeOf(settings, {}), usual: ['name', 'title', 'description', 'inputs', 'outputs'] };

/** @type {(text: string) => object} */
const unseen = text => h('span', { class: 'unseen' }, text);

/** @type {(steps: Listed[], path: Path) => Listed | undefined} the innermost */
const stepAround = (steps, path) => steps.filter(step => begins(step.path, path)).pop();

/** @param {string} selector */
function focus(selector) {
    const found = document.querySelector(selector);
    if (found instanceof HTMLElement) found.focus();
}

/** @type {(console: any, draft: any) => Page} */
export function pageOf(console, draft) {
    const { chosen, step = console.route.query.step, schema } = console.local;
    const steps = stepsOf(draft.text, actionsIn(schema));
    const page = { console, draft, steps, jobs: console.data.catalogue?.jobs ?? [] };
    if (typeof chosen === 'string') return { ...page, panel: chosen };
    const own = (chosen && stepAround(steps, chosen)) ?? steps.find(({ id }) => id && id === step) ?? steps[0];
    return own ? { ...page, chosen: own } : { ...page, panel: settings };
}

/** @type {(console: any, chosen: Path | string) => void} */
function choose(console, chosen) {
    console.change({ chosen, memories: undefined });
    const form = document.querySelector('.step-form');
    for (const column of document.querySelectorAll('.step-form, .step-aside')) column.scrollTo(0, 0);
    if (form && form.getBoundingClientRect().top > innerHeight / 2) form.scrollIntoView();
}

/** @type {(page: Page, line: number, column?: number) => void} opens the form that has a place of the text */
export function showPlace({ console, draft, steps }, line, column = 0) {
    choose(console, stepAround(steps, pathAt(draft.text, line, column))?.path ?? settings);
    focus('.step-form [aria-invalid]');
}

/** @type {(page: Page, path: Path) => void} */
function askForStep({ console, draft, jobs }, path) {
    askForPurpose(console, t('steps.add'), purposesOf(jobs, actionsIn(console.local.schema)), purpose => {
        const { id, action, start } = purpose;
        if (!edit(draft, text => withStep(text, path, { id, [action]: start }))) return;
        choose(console, path);
        focus('.step-arguments :is([data-field], .field-add button)');
    });
}

/** @type {(page: Page, part: string, purpose: import('./purposes.mjs').Purpose) => import('./form.mjs').Memory} */
function memoryOf({ console: { local }, chosen }, part, purpose) {
    const key = `${part} ${chosen?.path} ${chosen?.action}`;
    local.memories ??= new Map();
    if (!local.memories.has(key)) local.memories.set(key, newMemory(purpose));
    return local.memories.get(key);
}

/** @type {(page: Page, base: Path, more: Pick<Step, 'action' | 'memory'> & Partial<Step>, job?: Job) => Step} */
function stepAt(page, base, more, job = undefined) {
    const { console, draft } = page;
    /** @param {Path} path */
    const showSource = path => console.change({ view: 'yaml', line: lineOf(draft.text, [...base, ...path]) });
    /** @param {Path} path */
    const addStep = path => askForStep(page, [...base, ...path, valueAt(draft.text, [...base, ...path])?.length ?? 0]);
    return { ...partOf(draft, base, job), showSource, addStep, ...more };
}

/** @type {(page: Page, action: string) => Job | undefined} */
const jobOf = ({ jobs }, action) => jobs.find(job => job.type === typeOfAction(action));

/** @type {(picture: string, section: string, title: unknown, about: unknown, ...more: unknown[]) => object} */
const formHead = (picture, section, title, about, ...more) =>
    h(
        'header',
        { class: `is-${section}` },
        icon(picture),
        h('div', null, h('h2', null, title), h('small', null, about)),
        more,
    );

/** @type {(page: Page, listed: Listed) => object} */
function stepTools(page, listed) {
    const { console, draft } = page;
    const [list, index] = [listed.path.slice(0, -1), Number(listed.path.at(-1))];
    /** @type {(label: string, sign: string, to: number) => object} */
    const mover = (label, sign, to) => {
        const isIdle = valueAt(draft.text, [...list, to]) === undefined;
        const move = () => edit(draft, text => withMoved(text, list, index, to)) && choose(console, [...list, to]);
        return tool(label, sign, () => isIdle || move(), isIdle);
    };
    const remove = () => {
        if (!edit(draft, text => withoutStep(text, listed))) return;
        choose(console, [...list, Math.max(0, index - 1)]);
        focus('.step-list [aria-current]');
    };
    return h(
        'div',
        { class: 'step-tools' },
        mover(t('steps.up'), '↑', index - 1),
        mover(t('steps.down'), '↓', index + 1),
        tool(t('steps.add-after'), '+', () => askForStep(page, [...list, index + 1])),
        tool(t('steps.delete-step'), t('steps.delete'), remove),
    );
}

/** @type {(page: Page, listed: Listed) => unknown} */
function stepForm(page, listed) {
    const { path, id, action = '', value } = listed;
    const job = jobOf(page, action);
    const fields = fieldsOfStep(page.console.local.schema, action, job);
    const memory = memoryOf(page, 'arguments', purposeOf(action, value?.[action]));
    const { purpose } = memory;
    const outerMemory = memoryOf(page, 'options', { ...purpose, start: {}, usual: [] });
    const outer = stepAt(page, path, { action: 'step', prefix: 'step.', memory: outerMemory });
    const about = aboutOf(purpose) || job?.description;
    const title = formHead(purpose.icon, purpose.section, titleOf(purpose), about, stepTools(page, listed));
    if (!fields || outer.aliasAt?.([])) return [title, fieldGrid(strangeView(outer))];
    const step = stepAt(page, [...path, action], { action, id, path, memory }, job);
    /** @type {(names: string[]) => Field[]} */
    const named = names => names.flatMap(name => fields.options.filter(one => one.name === name));
    const [names, parts] = [named(['title', 'id']), named(partsOfAction)];
    const rest = fields.options.filter(one => !names.includes(one) && !parts.includes(one));
    const strange = Object.keys(value).filter(key => key !== action && named([key]).length === 0);
    const count = rest.filter(one => Object.hasOwn(value, one.name)).length;
    const hasNotes = rest.some(one => outer.notes.some(note => note.path[0] === one.name));
    const options = () => fieldGrid(rest.map(one => memberView(outer, one, true)));
    return [
        title,
        h('div', { key: 'notes' }, fieldNotes(outer.notes.filter(note => note.path.length === 0))),
        h(
            'div',
            { class: 'step-arguments', key: `arguments ${path}` },
            formView(step, fields.value),
            fieldGrid([parts.map(one => memberView(outer, one)), strange.map(key => strangeView(outer, key))]),
            h('p', { class: 'more' }, inlineText(t('steps.syntax-bundle', { template: '${{ name }}' }))),
        ),
        h(
            'div',
            { class: 'step-options', key: `options ${path}` },
            fieldGrid(names.map(one => memberView(outer, one))),
            folded(outer, 'options', [t('steps.options'), ' ', count > 0 && setCount(count)], options, hasNotes),
        ),
    ];
}

/** @type {(page: Page, diagram: unknown) => unknown} */
function bundleForm(page, diagram) {
    const step = stepAt(page, [], { action: settings, prefix: 'bundle.', memory: memoryOf(page, '', bundlePurpose) });
    const { members = [], ...whole } = fieldOfBundle(page.console.local.schema);
    // The list shows the steps, and what is wrong in them.
    const get = (/** @type {Path} */ path) => inside(changed(step.get([]), ['steps'], undefined), path);
    const notes = step.notes.filter(note => !stepAround(page.steps, note.path));
    const field = { ...whole, members: members.filter(one => one.name !== 'steps') };
    return [
        formHead('settings', 'flow', t('steps.bundle'), t('steps.bundle-about')),
        h('div', { class: 'step-arguments', key: settings }, formView({ ...step, get, notes }, field)),
        diagram,
    ];
}

/** @type {(page: Page) => object} */
function stepList(page) {
    const { console, draft, steps, chosen } = page;
    const notes = notesIn(draft);
    /** @type {(own: Listed | string, look: Look, title: unknown, about: unknown) => object} */
    const entry = (own, { icon: picture, section }, title, about) => {
        const mine = notes.filter(note => (stepAround(steps, note.path) ?? settings) === own);
        const isBad = mine.some(note => !note.isWarning);
        const told = t(isBad ? 'editor.problems' : 'editor.warnings', { count: mine.length });
        const [id, target] = typeof own === 'string' ? [undefined, own] : [own.id, own.path];
        const props = { 'data-step': id, 'aria-current': own === (chosen ?? page.panel) && 'true' };
        const onclick = () => choose(console, target);
        return h(
            'button',
            { type: 'button', class: `is-${section}`, onclick, ...props },
            icon(picture),
            h('span', null, h('strong', null, title), h('small', null, about)),
            mine.length > 0 && h('span', { class: `sign is-${isBad ? 'bad' : 'warning'}` }, unseen(told)),
        );
    };
    /** @type {(step: Listed) => object} */
    const item = step => {
        const purpose = purposeOf(step.action, step.value?.[step.action ?? '']);
        const about = [step.id, step.value?.if !== undefined && t('steps.conditional')].filter(Boolean).join(' · ');
        return h(
            'li',
            { key: step.path.join(), style: { '--depth': Math.min(step.depth, 6) } },
            step.branch && step.path.at(-1) === 0 && h('p', null, t(`argument.step.${step.branch}`)),
            entry(step, purpose, step.title ?? titleOf(purpose), about || step.action),
        );
    };
    const trigger = { icon: 'play', section: 'people' };
    /** @param {typeof pagePanels[0]} one */
    const panel = one =>
        h('li', null, entry(one.name, trigger, one.title(console, draft), one.summary?.(console, draft)));
    const end = ['steps', steps.filter(step => step.path.length === 2 && !step.branch).length];
    return h(
        'nav',
        { class: 'step-list', 'aria-label': t('steps.list') },
        entry(settings, { icon: 'settings', section: 'flow' }, t('steps.bundle'), t('steps.bundle-short')),
        h('ol', null, pagePanels.map(panel), steps.map(item)),
        button(t('steps.add'), () => askForStep(page, end), { kind: 'add-step' }),
    );
}

/** @type {(page: Page, feedback: unknown, diagram: () => unknown) => unknown} */
export function stepsView(page, feedback, diagram) {
    const { console, draft, chosen } = page;
    if (!isObject(valueAt(draft.text, []))) {
        const edit = button(t('steps.edit-source'), () => console.change({ view: 'yaml' }));
        const notice = h('section', { class: 'card' }, h('p', { class: 'nothing' }, t('steps.unreadable')), edit);
        return h('div', { class: 'step-aside' }, notice, feedback);
    }
    const panel = pagePanels.find(one => one.name === page.panel);
    const own = panel && [formHead('play', 'people', panel.title(console, draft), ''), panel.view(console, draft)];
    const form = own ?? (chosen ? stepForm(page, chosen) : bundleForm(page, diagram()));
    const action = chosen?.action ?? '';
    const title = h('h2', null, t('steps.reference'), ' ', h('code', null, action));
    const reference =
        !panel && h('section', { class: 'card', key: 'reference' }, title, referenceOf(action, jobOf(page, action)));
    return h(
        'div',
        { class: 'step-editor', key: 'steps' },
        stepList(page),
        h('section', { class: 'card step-form', 'aria-label': t('steps.form') }, form),
        h('div', { class: 'step-aside' }, feedback, reference),
    );
}
