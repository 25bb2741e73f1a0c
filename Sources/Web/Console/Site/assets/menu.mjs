// The main menu has an entry for each section, whose pages are tabs above the page.

import { h } from './element.mjs';
import { entryOf, isListed, navigation, sections } from './pages.mjs';
import { t } from './text.mjs';

/** Whoever has no more pages than this gets them all in the menu. */
const shortLength = 8;

/** On a narrow screen the menu is one row: it moves to the page that was opened, and is then left to the reader. */
function showCurrent(node) {
    const current = node.querySelector('[aria-current]');
    if (!current || node.dataset.shown === current.hash) return;
    node.dataset.shown = current.hash;
    node.scrollLeft = current.offsetLeft - (node.clientWidth - current.offsetWidth) / 2;
    const below = current.getBoundingClientRect().bottom - node.getBoundingClientRect().bottom;
    if (below > 0) node.scrollTop += below + current.offsetHeight;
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

/** The pages behind each entry of the reader's menu. */
function entriesOf(console) {
    const shown = navigation.map((pages, index) => ({
        section: sections[index],
        pages: pages.filter(page => isListed(page, console)),
    }));
    const all = shown.flatMap(({ pages }) => pages);
    return all.length > shortLength ? shown.filter(({ pages }) => pages.length) : all.map(page => ({ pages: [page] }));
}

const pageName = page => t(`page.${page || 'overview'}`);
const entryName = ({ section, pages }) => (pages.length > 1 ? t(`section.${section}`) : pageName(pages[0]));

export function menu(console) {
    const raised = raisedAlarms(console);
    const current = entryOf(console.route.page);
    const link = entry => {
        const [first, second] = entry.pages;
        const mark = entry.pages.includes(current) && (second ? 'true' : 'page');
        const badge = first === 'alarms' && raised > 0 && [' ', h('span', { class: 'count is-bad' }, raised)];
        const title = second && entry.pages.map(pageName).join(', ');
        return h('a', { key: first, href: `#/${first}`, title, 'aria-current': mark }, entryName(entry), badge);
    };
    return h('nav', { class: 'menu', 'aria-label': t('menu'), changed: showCurrent }, entriesOf(console).map(link));
}

/** The pages that share the menu's entry with the one that is shown. */
export function sectionTabs(console) {
    const current = entryOf(console.route.page);
    const entry = entriesOf(console).find(({ pages }) => pages.length > 1 && pages.includes(current));
    if (!entry) return undefined;
    const tab = page =>
        h('a', { key: page, href: `#/${page}`, 'aria-current': page === current && 'page' }, pageName(page));
    const label = t('menu.section', { name: entryName(entry) });
    return h('nav', { class: 'section-tabs', key: 'tabs', 'aria-label': label }, entry.pages.map(tab));
}
