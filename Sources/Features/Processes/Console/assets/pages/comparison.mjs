// What the pages for changes share: two diagrams side by side, and a form that is previewed before it is applied.

import { drawing } from '../drawing.mjs';
import { h } from '../element.mjs';
import { problemText } from '../notices.mjs';
import { button, choice, field } from '../parts.mjs';
import { t } from '../text.mjs';
import { differences } from './overlays.mjs';

/**
 * Two models with their differences. Call it once for a pair: diagrams are redrawn whenever the result is another.
 * @param {{model?: object, problem?: string, process: string, title: string}} older the same goes for `newer`
 */
export function compare(older, newer) {
    const plain = { elements: new Map(), flows: new Set() };
    const found = older.model && newer?.model && differences(older.model, newer.model);
    const sides = [{ ...older, activity: found?.before ?? plain }];
    if (newer) sides.push({ ...newer, activity: found?.after ?? plain });
    return { sides, legend: found && t('edit.legend', found.numbers) };
}

export function sideBySide(console, { sides, legend }, key = '') {
    const side = ({ title, ...drawn }, index) =>
        h(
            'div',
            { key: index },
            h('h2', null, title),
            drawing(console, { ...drawn, name: `${title} ${key}`.trim(), choose: () => {} }),
        );
    return [
        legend && h('p', { class: 'summary', key: `legend ${key}` }, legend),
        h('div', { class: 'comparison', key: `comparison ${key}` }, sides.map(side)),
    ];
}

/** Keeps what was entered. The preview of other values no longer holds. */
export const enter = (console, values) =>
    console.change({
        values: { ...console.local.values, ...values },
        preview: undefined,
        problem: undefined,
    });

export const entered = (console, name, usual = '') => console.local.values?.[name] ?? usual;

export function textField(console, name, label, { hint, tag = 'input', ...props } = {}) {
    const oninput = event => {
        // The reason has no bearing on the preview.
        if (name !== 'reason') return enter(console, { [name]: event.target.value });
        return console.change({ values: { ...console.local.values, reason: event.target.value } });
    };
    const control = { name, value: entered(console, name), autocomplete: 'off', spellcheck: 'false', oninput };
    return field(label, h(tag, { ...control, ...props }), hint);
}

export const choiceField = (console, name, label, options) =>
    choice(label, entered(console, name, options[0]?.[0]), options, value => enter(console, { [name]: value }));

export const acceptField = console => textField(console, 'accept', t('edit.accept'), { hint: t('edit.accept-hint') });

/** The names in a text such as "COMP_UNMAPPED(deposit), ORDER"; undefined if there are none. */
export const acceptedIn = text => text?.match(/[^\s,']+/g) ?? undefined;

export const pastField = console =>
    choiceField(console, 'past', t('edit.past'), [
        ['', t('edit.past-refuse')],
        ['allow', t('edit.past-allow')],
    ]);

/**
 * @param {{fields: *, preview: () => Promise<object>, apply: () => Promise<*>, isReady: boolean, done: string}} form
 *     the result of `preview` is kept as `console.local.preview`
 */
export function previewForm(console, { fields, preview, apply, isReady, done }) {
    const failed = problem => console.change({ problem });
    const onsubmit = async event => {
        event.preventDefault();
        const { values } = console.local;
        console.change({ preview: undefined, problem: undefined, isPreviewing: true });
        let outcome;
        try {
            outcome = { preview: await preview() };
        } catch (error) {
            outcome = { problem: problemText(error) };
        }
        // The reader may have typed on in the meantime.
        const now = console.local.values ?? {};
        const isCurrent = Object.keys(now).every(name => name === 'reason' || now[name] === values?.[name]);
        console.change({ ...(isCurrent && outcome), isPreviewing: false });
    };
    const { problem, isPreviewing } = console.local;
    return h(
        'form',
        { class: 'card change-form', key: 'form', onsubmit },
        fields,
        problem && h('p', { class: 'problem', role: 'alert', key: 'problem' }, problem),
        h(
            'div',
            { class: 'actions', key: 'actions' },
            h('button', { class: 'button', disabled: isPreviewing }, t('edit.preview')),
            button(t('edit.apply'), () => console.act(apply, done, failed), {
                kind: 'primary',
                disabled: !isReady || !entered(console, 'reason').trim() || console.isBusy,
            }),
        ),
    );
}
