// What stands around every page: the way to the others, the state of the cluster, notices and dialogs.

import { shownCluster } from './api.mjs';
import {
    clusterState,
    clusterTag,
    colourOf,
    linkToCluster,
    linkToNode,
    otherNodes,
    shownName,
    unsaved,
} from './clusters.mjs';
import { h } from './element.mjs';
import { shortTime } from './figures.mjs';
import { askForm } from './forms.mjs';
import { chooseZone, isZone, timeZone, zoneNames } from './locale.mjs';
import { account } from './login.mjs';
import { menu, rail, sectionTabs } from './menu.mjs';
import { loadingProblemText, problemText } from './notices.mjs';
import { isFor } from './pages.mjs';
import { button, heading, nothing } from './parts.mjs';
import { linkTo } from './route.mjs';
import { tenantChoice, unknownTenantBanner } from './tenant-choice.mjs';
import { languages, languageTag, t } from './text.mjs';

// Beside this module, wherever that was served from.
const icon = new URL('icon.svg', import.meta.url).href;
const languageNames = { en: 'English', de: 'Deutsch' };

function clusterLight(status) {
    // Not every reader may see it.
    if (status.at && !status.data && !status.error) return h('span', { class: 'spacer' });
    const state = clusterState(status);
    return h(
        'a',
        { class: `cluster-light is-${state}`, href: '#/cluster' },
        h('span', { class: 'light', 'aria-hidden': 'true' }),
        h('span', null, t(`cluster.${state}`)),
        status.data && h('span', { class: 'aside' }, t('cluster.asked-node', { node: status.data.nodeId })),
    );
}

function searchField(console) {
    const submitted = event => {
        event.preventDefault();
        console.go(linkTo('instances', undefined, { search: event.target.elements.search.value.trim() }));
    };
    return h(
        'form',
        { class: 'search', role: 'search', onsubmit: submitted },
        h('input', {
            id: 'search',
            name: 'search',
            type: 'search',
            placeholder: t('search.label'),
            title: t('search.hint'),
            'aria-label': t('search.label'),
            autocomplete: 'off',
            value: console.route.query.search ?? '',
        }),
        h('kbd', { 'aria-hidden': 'true' }, '/'),
    );
}

function whichCluster(console, colour) {
    const name = shownName(console);
    return h(
        'p',
        { class: 'which-cluster' },
        name && clusterTag(name, colour),
        shownCluster() && h('a', { href: linkToCluster(undefined, '#/fleet') }, t('fleet.back')),
    );
}

/** Says when what is shown is not of now. */
function freshness(console) {
    const { state, now } = console;
    if (!state.error && !state.isStale) return undefined;
    const target = unsaved.size > 0 && '_blank';
    const since = state.at
        ? t('stale.as-of', { time: shortTime(state.at, now) })
        : state.data === undefined && t('stale.never');
    return h(
        'p',
        { class: 'banner', role: 'status', key: 'freshness' },
        since && [h('strong', null, since), ' '],
        state.error ? loadingProblemText(state.error) : t('stale.no-majority'),
        state.error?.status === 0 && [
            unsaved.size > 0 && [' ', t('stale.unsaved')],
            otherNodes(console).map(origin => [' ', h('a', { href: linkToNode(origin), target }, origin)]),
        ],
    );
}

/** Says why the cluster does nothing outside itself. */
function holdBanner({ status }) {
    const cause = status.data?.hold?.cause;
    if (!cause) return undefined;
    return h(
        'p',
        { class: 'banner', role: 'status', key: 'hold' },
        h('strong', null, t(`hold.${cause}`)),
        ' ',
        t('hold.effect'),
    );
}

const notices = console =>
    h(
        'div',
        { class: 'notices', role: 'status', 'aria-live': 'polite' },
        console.notices.map(notice =>
            h(
                'div',
                { key: notice.key, class: `notice${notice.isProblem ? ' is-problem' : ''}` },
                h('p', null, notice.text),
                h(
                    'button',
                    {
                        class: 'plain',
                        type: 'button',
                        'aria-label': t('close'),
                        onclick: () => console.forget(notice),
                    },
                    '×',
                ),
            ),
        ),
    );

function askForZone(console) {
    const zone = {
        name: 'zone',
        label: t('zone.title'),
        value: localStorage.getItem('time zone') ?? '',
        hint: t('zone.hint'),
        isOptional: true,
        isValid: text => isZone(text.trim()),
        invalid: t('zone.unknown'),
        suggestions: zoneNames(),
    };
    const send = async values => {
        localStorage.setItem('time zone', values.zone.trim());
        chooseZone(values.zone.trim());
    };
    askForm(console, { title: t('zone.title'), confirm: t('save'), fields: [zone], send, tenantId: '' });
}

function languageChoice(console) {
    return h(
        'p',
        { class: 'languages' },
        languages.map(language =>
            h(
                'button',
                {
                    class: 'plain',
                    type: 'button',
                    lang: language,
                    'aria-pressed': String(language === languageTag()),
                    onclick: () => console.speak(language),
                },
                languageNames[language],
            ),
        ),
        button(
            t('zone.current', { place: timeZone().split('/').at(-1).replaceAll('_', ' ') }),
            () => askForZone(console),
            {
                class: 'plain',
                title: timeZone(),
            },
        ),
    );
}

/** What `view` describes, or why it cannot: the rest of the page goes on. */
export function described(view, console) {
    try {
        return view(console);
    } catch (error) {
        return h('p', { class: 'problem', role: 'alert', key: 'problem' }, problemText(error));
    }
}

const refusal = () => [heading({ title: t('page.refused') }), nothing(t('problem.403'))];

/** Everything. */
export function frame(console) {
    const { page, state } = console;
    // Whoever has no use for the overview is on the way to another page.
    const isRefused = console.about && !console.isAllowed && console.route.page !== '';
    const isReady = isRefused || state.data !== undefined;
    const colour = colourOf(console.colour, console.about);
    const fills = !isRefused && page.fillsWindow?.(console);
    return [
        h(
            'a',
            {
                class: 'skip',
                href: '#content',
                key: 'skip',
                onclick: event => {
                    event.preventDefault();
                    document.getElementById('content').focus();
                },
            },
            t('skip'),
        ),
        h(
            'header',
            { class: fills && !console.local.hasMenu ? 'side is-narrow' : 'side', key: 'side', 'data-colour': colour },
            h(
                'a',
                { class: 'brand', href: '#/' },
                h('img', { src: icon, alt: '', width: 26, height: 26 }),
                'Thalweg',
            ),
            fills && rail(console),
            whichCluster(console, colour),
            tenantChoice(console),
            (!console.about || isFor('instances', console)) && searchField(console),
            menu(console),
            clusterLight(console.status),
            account(console),
            languageChoice(console),
        ),
        h(
            'main',
            { id: 'content', key: 'content', tabindex: -1, 'data-colour': colour },
            !fills && sectionTabs(console),
            holdBanner(console),
            freshness(console),
            isReady && unknownTenantBanner(console),
            isReady
                ? h(
                      'div',
                      { class: fills ? 'page is-filling' : 'page', key: `${console.route.page} ${console.route.key}` },
                      described(isRefused ? refusal : page.view, console),
                  )
                : !state.error && h('p', { class: 'loading', key: 'loading' }, t('loading')),
        ),
        notices(console),
        console.question && described(console.question.view, console),
    ];
}
