// The dialog in which a step is found by what it is for.

import { h } from '../element.mjs';
import { dialog, nothing } from '../parts.mjs';
import { t } from '../text.mjs';
import { aboutOf, found, icon, titleOf } from './purposes.mjs';

/** @typedef {import('./purposes.mjs').Purpose} Purpose */

/**
 * Moves between the search and the results.
 * @param {KeyboardEvent & {currentTarget: Element, target: HTMLInputElement}} event
 */
function step(event) {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!by) return;
    const stops = /** @type {HTMLElement[]} */ ([...event.currentTarget.querySelectorAll('input, button')]);
    event.preventDefault();
    stops[stops.indexOf(event.target) + by]?.focus();
}

/** @type {(console: any, title: string, all: Purpose[], take: (purpose: Purpose) => void) => void} */
export function askForPurpose(console, title, all, take) {
    let search = '';
    /** @param {Purpose} purpose */
    const choose = purpose => {
        console.dismiss();
        take(purpose);
    };
    /** @param {Purpose} purpose */
    const tile = purpose =>
        h(
            'button',
            { type: 'button', class: `purpose is-${purpose.section}`, onclick: () => choose(purpose) },
            icon(purpose.icon),
            h('strong', null, titleOf(purpose)),
            h('small', null, aboutOf(purpose)),
        );
    console.ask(() => {
        const shown = found(all, search);
        const input = h('input', {
            type: 'search',
            value: search,
            autofocus: true,
            'aria-label': t('steps.search'),
            placeholder: t('steps.search-example'),
            /** @param {{target: HTMLInputElement}} event */
            oninput: ({ target }) => {
                search = target.value;
                console.draw();
            },
            /** @param {KeyboardEvent} event */
            onkeydown: event => {
                if (event.key !== 'Enter') return;
                event.preventDefault();
                if (shown[0]) choose(shown[0]);
            },
        });
        /** @param {string} name */
        const section = name => [
            h('h3', null, t(`shelf.${name}`)),
            shown.filter(one => one.section === name).map(tile),
        ];
        const results = search.trim() ? shown.map(tile) : [...new Set(shown.map(one => one.section))].map(section);
        const body = h(
            'div',
            { class: 'purpose-search', onkeydown: step },
            input,
            h('p', { class: 'unseen', role: 'status' }, t('steps.found', { count: shown.length })),
            h('div', { class: 'purposes' }, shown.length > 0 ? results : nothing(t('steps.none-found'))),
        );
        return dialog(console, { title, body, isPlain: true });
    });
}
