// The list of suggestions below what is being typed. An offer has `items`, and the `index` of the chosen one.

import { h } from '../element.mjs';
import { t } from '../text.mjs';

export function offerList(offer, accept) {
    const option = (item, index) =>
        h(
            'li',
            {
                id: `completion-${index}`,
                role: 'option',
                'aria-selected': String(index === offer.index),
                onpointerdown: event => event.preventDefault(),
                onclick: () => accept(item),
            },
            h('code', null, item.label),
            item.description && h('small', null, item.description),
        );
    const props = { id: 'completions', role: 'listbox', tabindex: -1, 'aria-label': t('editor.completions') };
    // The field must keep the focus while the list is scrolled.
    return h('ul', { ...props, onpointerdown: event => event.preventDefault() }, offer.items.map(option));
}

/** What keys do while the list is open. */
export function offerKeys(offer, { draw, accept, close }) {
    const choose = by => () => {
        offer.index = (offer.index + by + offer.items.length) % offer.items.length;
        draw();
    };
    return { ArrowDown: choose(1), ArrowUp: choose(-1), Enter: () => accept(offer.items[offer.index]), Escape: close };
}

export function scrollToChosen(list, offer) {
    const chosen = list.children[offer.index];
    list.scrollTop = chosen.offsetTop + chosen.offsetHeight - list.clientHeight;
}
