// What all editors say about a draft: what is wrong with it, and how it differs from the deployed version.

import { lineChanges } from '../difference.mjs';
import { h, remembering } from '../element.mjs';
import { button, nothing } from '../parts.mjs';
import { t } from '../text.mjs';
import { linkWarning } from './links.mjs';

const remembered = remembering();

/** @param {(finding: object) => void} show goes to the place of a finding */
export function findings(draft, show) {
    const { findings: all = [], warnings: told = [] } = draft.report ?? {};
    const warnings = new Set([...told, ...draft.links.flatMap(link => linkWarning(draft.console.data, link) ?? [])]);
    const place = finding => (draft.isBundle || !finding.elementId ? t('editor.line', finding) : finding.elementId);
    const item = finding =>
        h(
            'li',
            null,
            h('button', { type: 'button', class: 'plain', onclick: () => show(finding) }, place(finding)),
            h('span', null, finding.message, ' ', h('small', null, finding.advice)),
        );
    const state = !draft.report ? 'ended' : all.length > 0 ? 'bad' : told.length > 0 ? 'warning' : 'done';
    const summary = {
        ended: 'editor.checking',
        bad: 'editor.problems',
        warning: 'editor.warnings',
        done: 'editor.valid',
    }[state];
    const count = all.length || warnings.size;
    return h(
        'section',
        { class: 'card findings', key: 'findings', 'aria-busy': String(!draft.isChecked && !draft.problem) },
        h('h2', null, h('span', { class: `sign is-${state}`, role: 'status' }, t(summary, { count }))),
        draft.problem && h('p', { class: 'problem', role: 'alert' }, draft.problem),
        all.length + warnings.size > 0 &&
            h(
                'ul',
                null,
                all.map(item),
                [...warnings].map(text =>
                    h('li', null, h('span', { class: 'sign is-warning' }, t('editor.warning')), h('span', null, text)),
                ),
            ),
    );
}

export function changes(console, draft) {
    const { latest } = console.data;
    const title = latest ? t('editor.changes', latest) : t('editor.changes-none');
    const body = () =>
        (latest && lineChanges(latest.text, draft.text)) ?? nothing(t(latest ? 'editor.same' : 'editor.first-version'));
    const name = `${t('editor.same')} ${latest?.key} ${draft.text}`;
    return h('section', { class: 'card', key: 'changes' }, h('h2', null, title), remembered(draft, name, body));
}

/** Where the reader has not written the text, its changes are shown only on request. */
export function changesOnRequest(console, draft) {
    if (!console.data.latest) return undefined;
    const show = button(t('editor.show-changes'), () => console.change({ hasChanges: true }));
    return console.local.hasChanges ? changes(console, draft) : h('p', { key: 'ask' }, show);
}
