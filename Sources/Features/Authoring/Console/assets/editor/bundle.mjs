// The editor of bundles: its steps as forms, or its text; and what there is to say about it.

import { drawing } from '../drawing.mjs';
import { h } from '../element.mjs';
import { undoable } from '../steps/editing.mjs';
import { templateOf } from '../steps/gallery.mjs';
import { pageOf, showPlace, stepsView } from '../steps/view.mjs';
import { t } from '../text.mjs';
import { lineOf } from '../yaml/edit.mjs';
import { bundleNames } from './bundle-names.mjs';
import { CodeArea } from './code.mjs';
import { completionsAt } from './completion.mjs';
import { dryRunCard } from './dry-run.mjs';
import { changes, findings } from './feedback.mjs';
import { tool } from './history.mjs';
import { stepsIn } from './yaml.mjs';

const noActivity = { elements: new Map(), flows: new Set() };
const views = Object.entries({ form: 'steps.view-form', yaml: 'steps.view-yaml' });
const areas = new WeakMap();

function goToStep(draft, id) {
    const step = stepsIn(draft.entries).find(({ value }) => value === id);
    if (step) areas.get(draft).goTo(step.line + 1, Infinity);
}

function code(console, draft) {
    const mount = frame => {
        const moved = line => {
            const step = stepsIn(draft.entries).findLast(({ siblings }) => siblings[0].line <= line)?.value;
            if (step !== console.local.step) console.change({ step, chosen: undefined });
        };
        const complete = (text, offset) => completionsAt(console.local.schema, text, offset, () => bundleNames(draft));
        areas.set(draft, new CodeArea(frame, draft.text, { changed: text => draft.change(text), moved, complete }));
        const { line } = console.local;
        const go = () => (line ? areas.get(draft).goTo(line, Infinity) : goToStep(draft, console.route.query.step));
        // The page is being drawn just now, and takes the focus after that.
        setTimeout(() => frame.isConnected && go());
    };
    const changed = () => areas.get(draft).mark(new Set(draft.report?.findings.map(finding => finding.line)));
    return h('div', { class: 'code-area', key: 'code', isOpaque: true, mount, changed });
}

function diagram(console, { model, modelID: process }, choose) {
    const chosen = model?.elements.has(console.local.step) ? console.local.step : undefined;
    return h(
        'div',
        { class: 'bundle-diagram', key: 'diagram' },
        model
            ? drawing(console, { model, process, activity: noActivity, chosen, choose })
            : h('p', { class: 'card none' }, t('editor.no-diagram')),
    );
}

const textView = (console, draft) =>
    h(
        'div',
        { class: 'bundle-editor', key: 'bundle' },
        diagram(console, draft, id => goToStep(draft, id)),
        h('div', null, code(console, draft), h('p', { class: 'more', id: 'editor-keys' }, t('editor.keys'))),
        h(
            'div',
            null,
            findings(draft, ({ line, column }) => areas.get(draft).goTo(line, column)),
            dryRunCard(draft, console.local.step),
            changes(console, draft),
        ),
    );

function formsView(page) {
    const { console, draft, chosen } = page;
    const feedback = [
        findings(draft, ({ line, column }) => showPlace(page, line, column)),
        dryRunCard(draft, chosen?.id),
        console.data.latest && draft.isChanged && changes(console, draft),
    ];
    const choose = step => console.change({ step, chosen: undefined });
    return stepsView(page, feedback, () => diagram(console, draft, choose));
}

/** Whoever has asked for an empty bundle wants to write. Other bundles open as the last one was left. */
const firstView = ({ route, kept }) =>
    route.key === 'new-bundle' ? 'yaml' : ((!templateOf(route.key) && kept.bundleView) || 'form');

export function bundleView(console, draft) {
    const view = (console.kept.bundleView = console.local.view ??= firstView(console));
    const editor = undoable(console, draft);
    const page = view === 'form' && pageOf(console, draft);
    const tab = ([name, label]) => {
        const line = () => (page?.chosen?.path ? lineOf(draft.text, page.chosen.path) : undefined);
        const onclick = () => console.change({ view: name, line: line(), memories: undefined });
        return h('button', { type: 'button', 'aria-pressed': String(name === view), onclick }, t(label));
    };
    const { past, future } = editor.session;
    return h(
        'div',
        { class: 'bundle-views', onkeydown: page && editor.onkeydown },
        h(
            'div',
            { class: 'view-tools', key: 'tools' },
            h('div', { class: 'view-tabs', role: 'group', 'aria-label': t('steps.views') }, views.map(tab)),
            page && tool(t('modeler.undo'), ['↶ ', t('modeler.undo')], editor.undo, past.length === 0),
            page && tool(t('modeler.redo'), ['↷ ', t('modeler.redo')], editor.redo, future.length === 0),
        ),
        page ? formsView(page) : textView(console, draft),
    );
}
