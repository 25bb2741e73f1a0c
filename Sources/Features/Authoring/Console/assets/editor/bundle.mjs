// The editor of bundles: the diagram, the text, and what there is to say about it.

import { drawing } from '../drawing.mjs';
import { h } from '../element.mjs';
import { t } from '../text.mjs';
import { CodeArea } from './code.mjs';
import { completionsAt } from './completion.mjs';
import { dryRunCard } from './dry-run.mjs';
import { changes, findings } from './feedback.mjs';
import { stepsIn } from './yaml.mjs';

const noActivity = { elements: new Map(), flows: new Set() };
const areas = new WeakMap();

function goToStep(draft, id) {
    const step = stepsIn(draft.entries).find(({ value }) => value === id);
    if (step) areas.get(draft).goTo(step.line + 1, Infinity);
}

function code(console, draft) {
    const mount = frame => {
        const moved = line => {
            const step = stepsIn(draft.entries).findLast(({ siblings }) => siblings[0].line <= line)?.value;
            if (step !== console.local.step) console.change({ step });
        };
        const complete = (text, offset) => completionsAt(console.local.schema, text, offset);
        areas.set(draft, new CodeArea(frame, draft.text, { changed: text => draft.change(text), moved, complete }));
        // The page is being drawn just now, and takes the focus after that.
        setTimeout(() => frame.isConnected && goToStep(draft, console.route.query.step));
    };
    const changed = () => areas.get(draft).mark(new Set(draft.report?.findings.map(finding => finding.line)));
    return h('div', { class: 'code-area', key: 'code', isOpaque: true, mount, changed });
}

export function bundleView(console, draft) {
    const { model, modelID: process } = draft;
    const chosen = model?.elements.has(console.local.step) ? console.local.step : undefined;
    const diagram = { model, process, activity: noActivity, chosen, choose: id => goToStep(draft, id) };
    return h(
        'div',
        { class: 'bundle-editor', key: 'bundle' },
        h(
            'div',
            { class: 'bundle-diagram' },
            model ? drawing(console, diagram) : h('p', { class: 'card none' }, t('editor.no-diagram')),
        ),
        h('div', null, code(console, draft), h('p', { class: 'more', id: 'editor-keys' }, t('editor.keys'))),
        h(
            'div',
            null,
            findings(draft, ({ line, column }) => areas.get(draft).goTo(line, column)),
            dryRunCard(draft, console.local.step),
            changes(console, draft),
        ),
    );
}
