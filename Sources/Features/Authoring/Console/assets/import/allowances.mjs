// What only an administrator can allow, with the command for it.

import { h } from '../element.mjs';
import { link } from '../parts.mjs';
import { may } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { isFixed } from './inspections.mjs';

/** @typedef {import('../steps/form.mjs').Step} Step */

const database = {
    kinds: ['postgres', 'sqlite', 'odbc'],
    name: 'erp',
    options: '--type postgres --setting host=HOST --setting database=DATABASE --setting user=USER --secret password',
};
const mail = {
    kinds: ['smtp'],
    name: 'office',
    options: '--type smtp --setting url=smtp://HOST:587 --setting from=ADDRESS --setting user=USER --secret password',
};

/** @type {(text: string) => string} */
const shellWord = text => (/^[\w./:@-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @type {(text: string, command: string, ...more: unknown[]) => object} */
export const administratorNote = (text, command, ...more) =>
    h(
        'div',
        { class: 'import-note is-warning', 'data-allowance': true },
        h('p', null, text, ' ', t('allowance.ask')),
        h('pre', { tabindex: 0 }, command),
        more.filter(Boolean).map(one => h('p', null, one)),
    );

/** @type {(problem: string) => object} with the command, if a runner's options are the cause */
export function problemNote(problem) {
    const host = /does not allow the host '([^']+?)(?::\d+)?'/.exec(problem)?.[1];
    const option = host
        ? `--allow-host ${shellWord(host)}`
        : problem.includes('--allow-folder') && '--allow-folder FOLDER';
    if (option) return administratorNote(`${problem}.`, `thalweg runner ${option}`, t('allowance.runner-options'));
    if (problem.startsWith('no runner has'))
        return administratorNote(t('allowance.no-runner'), 'thalweg runner --url URL');
    return h('p', { class: 'problem', role: 'alert' }, problem);
}

/** @type {(step: Step) => [unknown, typeof mail][]} the connections that it names, each with what it must be */
export function neededBy(step) {
    if (step.action === 'mail' || step.action === 'sql')
        return [[step.get(['connection']), step.action === 'sql' ? database : mail]];
    const sides = ['transform', 'sync'].includes(step.action) ? ['from', 'to'] : [];
    const isDatabase = (/** @type {string} */ side) =>
        ['table', 'query'].some(key => step.get([side, key]) !== undefined);
    return sides.filter(isDatabase).map(side => [step.get([side, 'connection']), database]);
}

/** @type {(step: Step) => unknown} */
export function connectionNotes(step) {
    const { console, draft } = step;
    /** @type {{name: string, kind: string, processes: string[], secretNames: string[]}[]} */
    const all = console.data.catalogue?.connections;
    const tenant = draft.tenantId === '<default>' ? '' : ` --tenant ${shellWord(draft.tenantId)}`;
    const page = may(console, 'SYSTEM UPDATE', '*') && link(t('allowance.open-connections'), linkTo('connections'));
    /** @type {(need: [any, typeof mail]) => unknown} */
    const note = ([name, need]) => {
        const own = all.find(one => one.name === name);
        const start = `thalweg connections set ${shellWord(isFixed(name) ? name : need.name)}${tenant}`;
        if (own && own.processes.length > 0 && draft.id && !own.processes.includes(draft.id)) {
            const processes = [...own.processes, draft.id].map(id => ` --process ${shellWord(id)}`);
            const secrets = own.secretNames.map(secret => ` --secret ${shellWord(secret)}`);
            return administratorNote(
                t('allowance.restricted', { name, id: draft.id }),
                [start, ...processes, ...secrets].join(''),
                page,
            );
        }
        const text = t(need === mail ? 'allowance.no-mail' : 'allowance.no-database');
        return (
            !all.some(one => need.kinds.includes(one.kind)) && administratorNote(text, `${start} ${need.options}`, page)
        );
    };
    return all && [...new Map(neededBy(step))].map(note);
}
