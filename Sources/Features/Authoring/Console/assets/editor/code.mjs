// A text area for YAML with colours, line numbers and completion. The browser does the editing and the undoing: the
// area's own text is transparent, and lies exactly over a coloured copy.

import { h } from '../element.mjs';
import { render } from '../render.mjs';
import { t } from '../text.mjs';
import { offerKeys, offerList, scrollToChosen } from './offers.mjs';
import { tokensOf } from './yaml.mjs';

export class CodeArea {
    /** @param {{changed: (text: string) => void, moved: (line: number) => void, complete: Function}} listener */
    constructor(frame, text, listener) {
        Object.assign(this, { frame, listener, text, faulty: new Set(), lines: new Map() });
        this.draw();
        this.area = frame.querySelector('textarea');
        this.area.value = text;
        this.area.setSelectionRange(0, 0);
    }

    /** @param {Set<number>} faulty numbers of lines, from 1 */
    mark(faulty) {
        this.faulty = faulty;
        this.draw();
    }

    /** The same description for the same line, so that only changed lines are rendered. */
    describedLines() {
        const known = this.lines;
        this.lines = new Map();
        return this.text.split('\n').map((text, index) => {
            const isFaulty = this.faulty.has(index + 1);
            const name = `${isFaulty} ${text}`;
            const pieces = () =>
                tokensOf(text).map(([piece, kind]) => h('span', { class: kind && `is-${kind}` }, piece));
            this.lines.set(
                name,
                this.lines.get(name) ?? known.get(name) ?? h('div', { class: isFaulty && 'is-faulty' }, pieces()),
            );
            return this.lines.get(name);
        });
    }

    draw() {
        const { offer } = this;
        const area = h('textarea', {
            'aria-label': t('editor.source'),
            'aria-describedby': 'editor-keys',
            'aria-autocomplete': 'list',
            'aria-controls': offer && 'completions',
            'aria-activedescendant': offer && `completion-${offer.index}`,
            autocapitalize: 'none',
            autocomplete: 'off',
            spellcheck: 'false',
            oninput: event => this.typed(event),
            onkeydown: event => this.keyPressed(event),
            onkeyup: () => this.listener.moved(this.line),
            onclick: () => {
                this.close();
                this.listener.moved(this.line);
            },
            onblur: () => this.close(),
        });
        render(
            this.frame,
            h(
                'div',
                { class: 'code-scroll', onscroll: () => this.place() },
                h(
                    'div',
                    { class: 'code-sheet' },
                    h('div', { class: 'code-copy', 'aria-hidden': 'true' }, this.describedLines()),
                    area,
                ),
            ),
            offer && offerList(offer, item => this.accept(item)),
        );
        this.place();
    }

    /** From 0. */
    get line() {
        return this.text.slice(0, this.area.selectionStart).split('\n').length - 1;
    }
    lineStart(offset) {
        return offset === 0 ? 0 : this.text.lastIndexOf('\n', offset - 1) + 1;
    }

    /** Puts the list below the word that it completes. The copy knows where that is. */
    place() {
        const list = this.frame.querySelector('[role=listbox]');
        if (!list) return;
        const row = this.frame.querySelector('.code-copy').children[this.line];
        let [column, box] = [this.offer.start - this.lineStart(this.offer.start), row.getBoundingClientRect()];
        for (const { firstChild: piece } of row.children) {
            if (column >= 0 && column <= piece.length) {
                const range = new Range();
                range.setStart(piece, column);
                box = range.getBoundingClientRect();
            }
            column -= piece.length;
        }
        const frame = this.frame.getBoundingClientRect();
        const isAbove = box.bottom + list.offsetHeight > innerHeight && box.top > list.offsetHeight;
        list.style.left = `${Math.max(0, Math.min(box.left - frame.left, frame.width - list.offsetWidth))}px`;
        list.style.top = `${(isAbove ? box.top - list.offsetHeight - 2 : box.bottom + 2) - frame.top}px`;
        scrollToChosen(list, this.offer);
    }

    suggest() {
        const found = this.listener.complete(this.text, this.area.selectionStart);
        this.offer = found.items.length > 0 ? { ...found, index: 0 } : undefined;
        this.draw();
    }

    close() {
        this.offer = undefined;
        this.draw();
    }

    typed({ data }) {
        this.text = this.area.value;
        if (/^[\w=]$/.test(data ?? '')) this.suggest();
        else this.close();
        this.listener.changed(this.text);
    }

    /** Unlike setting the value, this can be undone. */
    replace(start, end, text) {
        this.area.setSelectionRange(start, end);
        document.execCommand('insertText', false, text);
    }

    accept(item) {
        this.replace(this.offer.start, this.area.selectionStart, item.text);
        if (item.text !== item.label) this.suggest();
        else this.close();
    }

    breakLine() {
        const { selectionStart: start, selectionEnd: end } = this.area;
        const before = this.text.slice(this.lineStart(start), start);
        const depth = /^ *(- +)*/.exec(before)[0].length + (/:\s*[|>]?$/.test(before) ? 2 : 0);
        this.replace(start - (/\S( *)$/.exec(before)?.[1].length ?? 0), end, `\n${' '.repeat(depth)}`);
    }

    indent(isDeeper) {
        const start = this.lineStart(this.area.selectionStart);
        const end = `${this.text}\n`.indexOf('\n', Math.max(this.area.selectionStart, this.area.selectionEnd - 1));
        const lines = this.text.slice(start, end).replace(isDeeper ? /^/gm : /^ {1,2}/gm, isDeeper ? '  ' : '');
        this.replace(start, end, lines);
        this.area.setSelectionRange(start, start + lines.length);
    }

    /** Tab mostly keeps its meaning, so that the keyboard is never trapped. */
    keyPressed(event) {
        const { offer } = this;
        const hasLines = this.text.slice(this.area.selectionStart, this.area.selectionEnd).includes('\n');
        const inText = { Enter: () => this.breakLine(), Tab: hasLines && (() => this.indent(!event.shiftKey)) };
        const listener = { draw: () => this.draw(), accept: item => this.accept(item), close: () => this.close() };
        const keys = offer && offerKeys(offer, listener);
        const inList = { ...keys, Tab: keys?.Enter };
        const action = (event.ctrlKey ? { ' ': () => this.suggest() } : offer ? inList : inText)[event.key];
        if (action && !event.isComposing) {
            event.preventDefault();
            action();
        } else if (offer && /^(Arrow|Home|End|Page)/.test(event.key)) {
            this.close();
        }
    }

    /** @param {number} line from 1, as is the column */
    goTo(line, column = 1) {
        const lines = this.text.split('\n').slice(0, line);
        const offset = lines.join('\n').length - Math.max(0, lines.at(-1).length - column + 1);
        this.area.focus({ preventScroll: true });
        this.area.setSelectionRange(offset, offset);
        this.frame.querySelector('.code-copy').children[lines.length - 1].scrollIntoView({ block: 'nearest' });
        this.listener.moved(lines.length - 1);
    }
}
