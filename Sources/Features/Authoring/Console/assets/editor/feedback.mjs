// What all editors say about a draft: what is wrong with it, and how it differs from the deployed version.

import { lineChanges } from '../difference.mjs';
import { h, remembering } from '../element.mjs';
import { button, nothing } from '../parts.mjs';
import { stepsOf } from '../steps/outline.mjs';
import { t } from '../text.mjs';
import { linkWarning } from './links.mjs';
import { notesOf } from './notes.mjs';

const remembered = remembering();
const shownReports = new WeakSet();

/** The findings take their room from the panel above them, where somebody may be typing. */
const keepFieldInSight = report => () => {
    if (!report || shownReports.has(report)) return;
    shownReports.add(report);
    const field = document.activeElement?.closest('.modeler-panel :is(.pair, .panel-fields > div)');
    field?.scrollIntoView({ block: 'nearest' });
};

/** The connections that a bundle's jobs name. Its compiled model has them inside expressions. */
const connectionsIn = ({ isBundle, text }) =>
    (isBundle ? stepsOf(text) : [])
        .filter(({ action }) => action && action !== 'set')
        .flatMap(({ action, value: { [action]: own } }) => [own, own?.from, own?.to].map(one => one?.connection))
        .filter(id => typeof id === 'string' && !id.includes('${{'))
        .map(id => ({ kind: 'connection', id }));

/** @param {(finding: object) => void} show goes to the place of a finding */
export function findings(draft, show) {
    const { findings: all = [], warnings: told = [] } = draft.report ?? {};
    const links = [...draft.links, ...connectionsIn(draft)];
    const warnings = new Set([...told, ...links.flatMap(link => linkWarning(draft.console.data, link) ?? [])]);
    const place = finding => (draft.isBundle || !finding.elementId ? t('editor.line', finding) : finding.elementId);
    const item = finding =>
        h(
            'li',
            null,
            h('button', { type: 'button', class: 'plain', onclick: () => show(finding) }, place(finding)),
            h('span', null, finding.message, ' ', h('small', null, finding.advice)),
        );
    const warning = text => {
        const [note] = notesOf({ warnings: [text] });
        const sign = h('span', { class: 'sign is-warning' }, t('editor.warning'));
        // A bundle's warnings need their line or step, but not the name under which the draft was checked.
        const told = text.replace(/^[^\s:]+: warning: /, '');
        return note.elementId && !draft.isBundle ? item(note) : h('li', null, sign, h('span', null, told));
    };
    const state = !draft.report ? 'ended' : all.length > 0 ? 'bad' : warnings.size > 0 ? 'warning' : 'done';
    const summary = {
        ended: 'editor.checking',
        bad: 'editor.problems',
        warning: 'editor.warnings',
        done: 'editor.valid',
    }[state];
    const isBusy = !draft.isChecked && !draft.problem;
    const changed = keepFieldInSight(draft.report);
    const count = all.length || warnings.size;
    return h(
        'section',
        { class: 'card findings', key: 'findings', 'aria-busy': String(isBusy), changed },
        h('h2', null, h('span', { class: `sign is-${state}`, role: 'status' }, t(summary, { count }))),
        draft.problem && h('p', { class: 'problem', role: 'alert' }, draft.problem),
        all.length + warnings.size > 0 &&
            h(
                'ul',
                { tabindex: 0 },
                all.map(item),
                [...warnings].map(warning),
            ),
    );
}

export function changes(console, draft) {
    const { latest } = console.data;
    const title = latest ? t('editor.changes', latest) : t('editor.changes-none');
    const body = () =>
        (latest && lineChanges(latest.text, draft.text)) ?? nothing(t(latest ? 'editor.same' : 'editor.first-version'));
    const name = `${t('editor.same')} ${latest?.key} ${draft.text}`;
    // They are below the editor, out of sight of the button that shows them.
    /** @param {Element} node */
    const mount = node => console.local.hasChanges && node.scrollIntoView({ block: 'nearest' });
    return h('section', { class: 'card', key: 'changes', mount }, h('h2', null, title), remembered(draft, name, body));
}

/** Where the reader has not written the text, its changes are shown only on request. */
export function changesButton(console) {
    const { hasChanges } = console.local;
    const toggle = () => console.change({ hasChanges: !hasChanges });
    return console.data.latest && button(t(hasChanges ? 'editor.hide-changes' : 'editor.show-changes'), toggle);
}
