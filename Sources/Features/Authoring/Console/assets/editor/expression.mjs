// The one field for expressions and texts in models, forms and decisions. It grows with its lines, and completes names.

import { Reader } from '../api.mjs';
import { h } from '../element.mjs';
import { render } from '../render.mjs';
import { bundleNames, loadResults } from './bundle-names.mjs';
import { decodedFile, deployedFiles } from './files.mjs';
import { draftWith } from './links.mjs';
import { keysOfForm, namesIn, suggestionsAt } from './names.mjs';
import { offerKeys, offerList, scrollToChosen } from './offers.mjs';
import { shelfOf } from './shelf.mjs';

let functions;
/** By draft: the variables that each linked form sets. */
const formKeys = new WeakMap();
/** The open list, with the `area` that it belongs to. */
let offer;

/** Where the list is drawn. An editor has one. */
export const offerHost = () => h('div', { id: 'offers', key: 'offers', isOpaque: true });

/** Suggestions are a convenience: what cannot be read is left out, and asked for again by the next field. */
async function prepare(draft) {
    const reader = new Reader();
    if (!formKeys.has(draft)) formKeys.set(draft, new Map());
    const known = formKeys.get(draft);
    const readForm = async link => {
        if (known.has(link.id)) return;
        const { key } = draftWith(draft.console.data.drafts, link, draft.tenantId) ?? {};
        const drafted = key && (await shelfOf(draft.console).read(reader, key)).draft?.text;
        const [file] = (!drafted && (await deployedFiles(reader, 'form', link.id, draft.tenantId))) || [];
        known.set(link.id, keysOfForm(JSON.parse(drafted ?? (file ? decodedFile(file.content) : '{}'))));
    };
    const listing = functions ?? reader.get('/thalweg/v1/feel-functions').then(({ items }) => (functions = items));
    const forms = draft.links.filter(link => link.kind === 'form').map(readForm);
    await Promise.allSettled([listing, draft.isBundle && loadResults(draft, reader), ...forms]);
}

function draw() {
    const host = document.getElementById('offers');
    if (host) render(host, offer && offerList(offer, accept));
    const list = host?.firstChild;
    if (!list) return;
    offer.area.setAttribute('aria-controls', list.id);
    offer.area.setAttribute('aria-activedescendant', `completion-${offer.index}`);
    const box = offer.area.getBoundingClientRect();
    const isAbove = box.bottom + list.offsetHeight > innerHeight && box.top > list.offsetHeight;
    list.style.left = `${Math.max(0, Math.min(box.left, innerWidth - list.offsetWidth - 8))}px`;
    list.style.top = `${isAbove ? box.top - list.offsetHeight - 2 : box.bottom + 2}px`;
    scrollToChosen(list, offer);
}

// The list follows its field.
globalThis.addEventListener?.('scroll', ({ target }) => offer && target.id !== 'completions' && draw(), true);

function close() {
    if (!offer) return;
    for (const name of ['aria-controls', 'aria-activedescendant']) offer.area.removeAttribute(name);
    offer = undefined;
    draw();
}

/** Inserting causes an input event, as typing does. */
function accept({ start, text }) {
    offer.area.setSelectionRange(start, offer.area.selectionStart);
    close();
    document.execCommand('insertText', false, text);
}

function suggest(area, draft, isFEEL) {
    const known = { functions: functions ?? [], own: area.value, isFEEL };
    const linked = [...(formKeys.get(draft)?.values() ?? [])].flat();
    const { path } = area.dataset;
    const names = draft.isBundle
        ? bundleNames(draft, path && JSON.parse(path), isFEEL)
        : [...namesIn(draft.format.name, draft.session, known), ...linked];
    const items = suggestionsAt(area.value, area.selectionStart, { ...known, names });
    close();
    if (items.length === 0) return;
    offer = { area, items, index: 0 };
    draw();
}

/** A text area knows only `\n`. */
const withLineEnds = (typed, old) => (old.includes('\r\n') ? typed.replaceAll('\n', '\r\n') : typed);

/**
 * @param {object} draft of the file
 * @param {object} field has the `value`, and `set`, which takes what is typed; the rest are attributes, except:
 *     `isFEEL` if the text is an expression even without `=`; `isLine` if Enter breaks only an expression; `isLate` if
 *     it is set only when it is left; its `notes`; and `onkey`, which gets the keys that it does not use itself
 */
export function expressionField(draft, { value, set, isFEEL, isLine, isLate, notes = [], onkey, ...props }) {
    const oninput = ({ target, data }) => {
        if (!isLate) set(withLineEnds(target.value, value));
        if (/^[\p{L}_.]$/u.test(data ?? '')) suggest(target, draft, isFEEL);
        else close();
    };
    const onkeydown = event => {
        const { target, key } = event;
        const staysLine = isLine && !event.shiftKey && !/^=|\n/.test(target.value);
        const inText = { Enter: staysLine && (() => {}) };
        const keys = offer ? offerKeys(offer, { draw, accept, close }) : inText;
        const action = (event.ctrlKey ? { ' ': () => suggest(target, draft, isFEEL) } : keys)[key];
        if (event.isComposing) return;
        if (action) {
            event.preventDefault();
            action();
        } else {
            if (/^(Arrow|Home|End|Page)/.test(key)) close();
            onkey?.(event);
        }
    };
    return h('textarea', {
        value,
        rows: Math.min(12, value.split('\n').length),
        'aria-autocomplete': 'list',
        'aria-invalid': notes.some(note => !note.isWarning) && 'true',
        'data-warned': notes.length > 0,
        'data-late': isLate,
        autocapitalize: 'none',
        autocomplete: 'off',
        spellcheck: 'false',
        onfocus: () => prepare(draft),
        onblur: close,
        onclick: close,
        onchange: isLate && (({ target }) => set(withLineEnds(target.value.trim(), value))),
        oninput,
        onkeydown,
        ...props,
        class: `expression ${props.class ?? 'is-code'}`,
    });
}

/** What the checker says about a field, to stand below it. */
export const fieldNotes = notes =>
    notes.map(({ message, advice, isWarning }) =>
        h('p', { class: `field-note is-${isWarning ? 'warning' : 'bad'}` }, message, ' ', advice),
    );
