// Things done to many instances at once: first what that would come to, then a question, then a batch operation.

import { command, rehearsal } from '../api.mjs';
import { h } from '../element.mjs';
import { counted, total } from '../figures.mjs';
import { problemText } from '../notices.mjs';
import { dialog, field } from '../parts.mjs';
import { t } from '../text.mjs';

/** Above this many the reader has to type the number. */
const typedAbove = 20;

const paths = {
    cancel: '/v2/process-instances/cancellation',
    suspend: '/v2/process-instances/suspension',
    resume: '/v2/process-instances/resumption',
    resolve: '/v2/process-instances/incident-resolution',
};

function failures({ failures, triedCount }) {
    if (failures.length === 0) return undefined;
    return h(
        'details',
        null,
        h('summary', null, t('bulk.failures', { count: failures.length, tried: triedCount })),
        h(
            'ul',
            null,
            failures.slice(0, 20).map(failure => h('li', { key: failure.itemKey }, failure.errorMessage)),
        ),
    );
}

/** What has to be typed before that many are changed: their number, or that it is all where nobody counted them. */
export function expectedWord({ operationsTotalCount: number, hasMoreTotalItems }) {
    if (hasMoreTotalItems) return t('bulk.all');
    return number > typedAbove ? String(number) : undefined;
}

const bulkDialog = (action, filter) => console => {
    const { forecast, typed } = console.question.values;
    const page = {
        totalItems: forecast?.operationsTotalCount ?? 0,
        hasMoreTotalItems: forecast?.hasMoreTotalItems ?? false,
    };
    const expected = forecast && expectedWord(forecast);
    const isReady = page.totalItems > 0 && (!expected || typed?.trim().toLowerCase() === expected);
    return dialog(console, {
        title: t(`bulk.${action}`),
        kind: action === 'cancel' ? 'danger' : 'primary',
        confirm: t(`bulk.${action}-confirm`, { number: total(page) }),
        isReady,
        onconfirm: () => console.act(() => command('POST', paths[action], { filter }), t('bulk.begun')),
        body: !forecast
            ? h('p', null, t('bulk.counting'))
            : [
                  h('p', null, counted(`bulk.${action}-forecast`, page)),
                  page.hasMoreTotalItems && h('p', null, t('bulk.more')),
                  action === 'resolve' && page.totalItems > 0 && h('p', null, t('bulk.resolve-others')),
                  failures(forecast),
                  expected &&
                      field(
                          t('bulk.type', { expected }),
                          h('input', {
                              autocomplete: 'off',
                              inputmode: page.hasMoreTotalItems ? 'text' : 'numeric',
                              oninput: event => console.answer({ typed: event.target.value }),
                          }),
                      ),
              ],
    });
};

/**
 * Asks whether something is to be done to all instances of a filter.
 * @param {import('../console.mjs').Console} console
 * @param {'cancel' | 'suspend' | 'resume' | 'resolve'} action
 * @param {object} filter of instances
 */
export async function askForMany(console, action, filter) {
    const values = {};
    console.ask(bulkDialog(action, filter), values);
    const { question } = console;
    try {
        values.forecast = await rehearsal(paths[action], { filter });
    } catch (error) {
        question.problem = problemText(error);
    }
    console.draw();
}
