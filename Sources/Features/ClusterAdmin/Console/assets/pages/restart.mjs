// A restart in turn. The nodes decide each step, and this tab asks for it.

import { command, probe } from '../api.mjs';
import { h } from '../element.mjs';
import { askLoaded } from '../forms.mjs';
import { button } from '../parts.mjs';
import { failureText, Halt, isPassing, rest, withProgress } from '../progress.mjs';
import { t } from '../text.mjs';

/**
 * @typedef {import('../cluster-types.mjs').Page<unknown>} Page
 * @typedef {import('../progress.mjs').Progress} Progress
 */

const path = '/thalweg/v1/cluster/restarts';
/** For one node or runner. */
const patience = 600_000;

/** @type {(key: string, options: object, progress: Progress) => Promise<{notes: string[]}>} the last step */
async function takeSteps(key, options, progress) {
    let deadline = Date.now() + patience;
    let turn;
    for (; !progress.isStopped; await rest(500)) {
        const step = await probe(`${path}/${key}/step`, options).catch(error => {
            // A changed setting may ask for a new login.
            if (!isPassing(error) && error.status !== 401) throw error;
            return { state: 'WAITING', message: error.message || t('restart.no-response') };
        });
        if (step.state === 'DONE') return step;
        if (step.state === 'FAILED') throw new Halt(t('restart.failed', { reason: step.message }));
        if (step.state !== 'WAITING' && step.message !== turn) {
            turn = step.message;
            deadline = Date.now() + patience;
            progress.step(t('restart.turn', { name: turn }));
        }
        // Jobs have time limits of their own.
        if (step.awaitedJobs) deadline = Date.now() + patience;
        const reason = step.awaitedJobs ?? (step.state === 'WAITING' ? step.message : undefined);
        const awaited = reason && t('progress.waiting', { reason });
        progress.note(awaited, step.total && step.completed / step.total);
        if (Date.now() > deadline) throw new Halt(t('restart.late', { reason: step.message }));
    }
    throw new Halt(t('restart.stopped'));
}

/** @type {(options: object, progress: Progress) => Promise<*>} */
async function restart(options, progress) {
    progress.step(t('restart.checking'));
    const { drillKey } = await command('POST', path, options);
    try {
        const { notes } = await takeSteps(drillKey, options, progress);
        const done = notes.some(note => note.startsWith('node ')) ? t('restart.reachable') : t('restart.done');
        return [h('p', null, done), notes.map(note => h('p', { class: 'caution' }, note))];
    } catch (/** @type {any} */ error) {
        const ending = { state: 'ABORTED', report: { failure: failureText(error) } };
        // If no node takes this, the restart's lease ends it.
        await probe(`/thalweg/v1/drills/${drillKey}/report`, ending).catch(() => {});
        throw error;
    }
}

/** @type {(console: Page, reason?: string) => Promise<void>} checks the nodes, says what will happen, and asks */
export const askRestart = (console, reason = '') =>
    askLoaded(
        console,
        () => command('POST', path, { dryRun: true }),
        ({ pauses, notes }) => ({
            title: t('restart.title'),
            confirm: t('restart.confirm'),
            text: [reason, t('restart.hint'), t(pauses ? 'restart.pauses' : 'restart.serves'), ...notes].join(' '),
            send: async () => {},
            then: () => withProgress(console, t('restart.title'), run => restart({ acceptPause: pauses }, run)),
        }),
    );

/** @type {(console: Page, kind?: string) => object} */
export const restartButton = (console, kind) =>
    button(t('restart.title'), () => askRestart(console), { kind, disabled: console.isBusy });
