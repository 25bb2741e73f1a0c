// The main menu. Where it is long, its sections fold, and the browser remembers which ones the reader keeps open.

import { h } from './element.mjs';
import { entryOf, isListed, navigation, sections } from './pages.mjs';
import { hasText, t } from './text.mjs';

/** So many entries need no headings. */
const shortLength = 10;

/** On a narrow screen the menu is one row: it moves to the page that was opened, and is then left to the reader. */
function showCurrent(node) {
    const current = node.querySelector('[aria-current]');
    if (!current || node.dataset.shown === current.hash) return;
    node.dataset.shown = current.hash;
    node.scrollLeft = current.offsetLeft - (node.clientWidth - current.offsetWidth) / 2;
    const below = current.getBoundingClientRect().bottom - node.getBoundingClientRect().bottom;
    if (below > 0) node.scrollTop += below + current.offsetHeight;
}

/** The section of the page that is shown is open, unless the reader has folded it there. */
function fold(console, name, current) {
    const mark = `section ${name}`;
    const kept = localStorage.getItem(mark);
    // A second open section would push the last headings out of a window of 900 pixels.
    const isUsual = name === sections[1] && [sections[0], undefined].includes(current);
    const isOpen = name === current ? !console.local[mark] : kept ? kept === 'open' : isUsual;
    const onclick = () => {
        localStorage.setItem(mark, isOpen ? 'folded' : 'open');
        console.change({ [mark]: isOpen });
    };
    const props = { type: 'button', 'aria-expanded': String(isOpen), onclick };
    return h('button', props, t(`section.${name}`));
}

const raisedAlarms = ({ status }) => status.data?.alarms.items.filter(alarm => alarm.state === 'raised').length;

/** What is left of the menu beside a page that fills the window. */
export function rail(console) {
    const { hasMenu = false } = console.local;
    const count = raisedAlarms(console);
    const onclick = () => console.change({ hasMenu: !hasMenu });
    const toggle = { type: 'button', class: 'tool', 'aria-label': t('menu'), 'aria-expanded': String(hasMenu) };
    const alarms = { class: 'count is-bad', href: '#/alarms', title: t('page.alarms') };
    return h(
        'div',
        { class: 'rail', key: 'rail' },
        h('button', { ...toggle, onclick }, hasMenu ? '«' : '☰'),
        count > 0 && !hasMenu && h('a', alarms, h('span', { class: 'unseen' }, `${t('page.alarms')} `), count),
    );
}

export function menu(console) {
    const raised = raisedAlarms(console);
    const badge = page => page === 'alarms' && raised > 0 && [' ', h('span', { class: 'count is-bad' }, raised)];
    const current = entryOf(console.route.page);
    const entry = page =>
        h(
            'a',
            { key: page, href: `#/${page}`, 'aria-current': current === page && 'page' },
            t(`page.${page || 'overview'}`),
            badge(page),
        );
    const shown = navigation.map(pages => pages.filter(page => isListed(page, console)));
    const currentSection = sections[navigation.findIndex(pages => pages.includes(current))];
    const section = (pages, index) => {
        const name = sections[index];
        const folds = pages.length > 0 && shown.flat().length > shortLength && hasText(`section.${name}`);
        const head = folds && fold(console, name, currentSection);
        return h('div', { key: name }, head, pages.map(entry));
    };
    return h('nav', { class: 'menu', 'aria-label': t('menu'), changed: showCurrent }, shown.map(section));
}
