// A sample of the file that a step reads: its first rows, and how they are read.

import { askAgain } from '../editor/asking.mjs';
import { h } from '../element.mjs';
import { bytes, count } from '../figures.mjs';
import { serialized } from '../json.mjs';
import { button, choice, field, suggested } from '../parts.mjs';
import { edit } from '../steps/editing.mjs';
import { t } from '../text.mjs';
import { inside, valueAt, withValue } from '../yaml/edit.mjs';
import { isObject } from '../yaml/write.mjs';
import { problemNote } from './allowances.mjs';
import { fileOf, sampleCollection, sampleMegabytes, sampleOf, storeSample } from './inspections.mjs';
import { expectSample, fieldName, propose, typeOf } from './proposals.mjs';

/**
 * @typedef {import('../steps/form.mjs').Step} Step
 * @typedef {import('./inspections.mjs').Facts} Facts
 */

const shownRows = 5;
const types = ['string', 'integer', 'number', 'boolean', 'date', 'datetime', 'time'];
const encodings = [
    'UTF-8',
    'windows-1252',
    'ISO-8859-15',
    'CP850',
    'windows-1250',
    'windows-1251',
    'UTF-16LE',
    'Shift_JIS',
];
/** @type {Record<string, string>} */
const delimiters = { ';': 'semicolon', ',': 'comma', '\t': 'tab', '|': 'bar' };
const dates = ['dd.MM.yyyy', 'dd.MM.yy', 'dd/MM/yyyy', 'MM/dd/yyyy', 'dd-MM-yyyy', 'yyyyMMdd'];
/** @type {Record<string, string[]>} */
const formats = { date: dates, datetime: dates.map(date => `${date} HH:mm`), time: ['HH:mm', 'HHmm', 'h:mm a'] };

/** @type {[RegExp, string][]} These are read without a `format`. */
const usualFormats = [
    [/^\d\d?\.\d\d?\.\d{4}$/, 'dd.MM.yyyy'],
    [/^\d{4}-\d\d-\d\d$/, 'yyyy-MM-dd'],
];

/** @type {(step: Step) => void} A step that names no file yet reads the one that starts the run. */
function readArrivingFile(step) {
    if (step.get(['from', 'file'])) return;
    const input = ['inputs', 'trigger'];
    const isDeclared = valueAt(step.draft.text, input) !== undefined;
    if (isDeclared || edit(step.draft, text => withValue(text, input, 'object')))
        step.set(['from', 'file'], '=trigger.path');
}

/** @type {(step: Step, file?: File) => void} */
function take(step, file) {
    if (!file) return;
    if (file.size > sampleMegabytes * 2 ** 20) {
        step.console.tell(t('import.too-large', { limit: sampleMegabytes }), true);
        return;
    }
    void step.console.act(async () => {
        await storeSample(step, file);
        expectSample(step);
        readArrivingFile(step);
    });
}

/** @type {(step: Step, kind: string, ...content: unknown[]) => object} */
function chooser(step, kind, ...content) {
    /** @param {{target: HTMLInputElement}} event */
    const onchange = ({ target }) => {
        take(step, target.files?.[0]);
        target.value = '';
    };
    return h(
        'label',
        { class: `import-chooser ${kind}`, key: 'chooser' },
        content,
        h('input', { type: 'file', class: 'unseen', onchange }),
    );
}

/** @type {(step: Step, found: any) => object} Without a result it offers the settings that may fix the error. */
function readingOptions(step, found) {
    /** @type {(name: string) => any} */
    const given = name => step.get(['from', name]);
    /** @type {(name: string, values: string[], detected?: string, text?: (value: string) => string) => object} */
    const select = (name, values, detected, text = String) => {
        const own = String(given(name) ?? '');
        const usual = !own && detected ? t('import.detected', { value: text(detected) }) : t('import.automatic');
        const options = [...new Set([...values, ...(own ? [own] : [])])].map(value => [value, text(value)]);
        return choice(t(`import.${name}`), own, [['', usual], ...options], (/** @type {string} */ value) =>
            step.set(['from', name], value || undefined),
        );
    };
    /** @type {(name: string, read: (text: string) => unknown, props: object) => object} */
    const input = (name, read, props) => {
        /** @param {{target: HTMLInputElement}} event */
        const onchange = ({ target }) => step.set(['from', name], read(target.value.trim()) || undefined);
        return field(
            t(`import.${name}`),
            h('input', { value: given(name) ?? '', onchange, 'data-late': true, ...props }),
        );
    };
    const format =
        found?.format ??
        given('format') ??
        /\.(xlsx|xml|json)$/i.exec(sampleOf(step)?.name ?? '')?.[1].toLowerCase() ??
        'csv';
    const named = (/** @type {string} */ sign) => (delimiters[sign] ? t(`import.delimiter-${delimiters[sign]}`) : sign);
    const headers = [
        ['', t('import.header-has')],
        ['none', t('import.header-none')],
    ];
    const setHeader = (/** @type {string} */ value) => step.set(['from', 'header'], value ? false : undefined);
    return h(
        'div',
        { class: 'import-options' },
        format === 'csv' && select('delimiter', Object.keys(delimiters), found?.delimiter, named),
        format === 'xlsx'
            ? select('sheet', found?.sheets ?? [], found?.sheet)
            : select('encoding', encodings, found?.encoding),
        /csv|xlsx/.test(format) &&
            choice(t('import.header'), given('header') === false ? 'none' : '', headers, setHeader),
        /csv|xlsx|fixed/.test(format) && input('skipRows', Number, { inputmode: 'numeric', placeholder: '0' }),
        format === 'xml' && input('element', String, { placeholder: 'row' }),
        format === 'json' && input('items', String, {}),
    );
}

/** @type {(step: Step, found: Facts, name: string, index: number) => object} a column's type and notation */
function fieldControls(step, found, name, index) {
    const path = ['schema', fieldName(step, name)];
    /** @type {Record<string, any>} */
    const own = isObject(step.get(path)) ? step.get(path) : {};
    const { type = typeOf(step, name), decimal, format, ...rest } = own;
    const proposed = inside(found.schema, [name]) ?? {};
    /** @param {{target: HTMLSelectElement}} event */
    const retype = ({ target: { value } }) => {
        const isNumber = /^(number|integer)$/.test(value);
        const mark = decimal ?? proposed.decimal ?? Object.values(found.schema).find(one => one.decimal)?.decimal;
        step.set(path, {
            type: value,
            decimal: isNumber ? mark : undefined,
            format: value === proposed.type ? proposed.format : undefined,
            ...rest,
        });
    };
    /** @type {(key: string) => (event: any) => void} */
    const setter = key => event => step.set([...path, key], event.target.value.trim() || undefined);
    const options = [...new Set([...types, type])].map(one =>
        h('option', { value: one }, types.includes(one) ? t(`import.type-${one}`) : one),
    );
    const examples = type === 'integer' ? { ',': '1.234', '.': '1,234' } : { ',': '1.234,56', '.': '1,234.56' };
    const marks = Object.entries({ '': t('import.automatic'), ...examples }).map(([value, text]) =>
        h('option', { value }, text),
    );
    const usual =
        type === 'date' && usualFormats.find(([look]) => found.rows.some(row => look.test(inside(row, [name]))));
    const list = `import-formats-${index}`;
    const pattern = {
        value: format ?? '',
        list,
        placeholder: usual ? usual[1] : t('import.automatic'),
        autocomplete: 'off',
        'data-late': true,
    };
    const doubt = type === proposed.type && inside(found.doubts, [name]);
    return h(
        'td',
        { key: index },
        h('select', { 'aria-label': t('import.type-of', { name }), value: type, onchange: retype }, options),
        /^(number|integer)$/.test(type) &&
            h(
                'select',
                {
                    key: 'mark',
                    'aria-label': t('import.decimal-of', { name }),
                    value: decimal ?? '',
                    onchange: setter('decimal'),
                },
                marks,
            ),
        Object.hasOwn(formats, type) && [
            h('input', { 'aria-label': t('import.format-of', { name }), onchange: setter('format'), ...pattern }),
            suggested(list, formats[type]),
        ],
        doubt &&
            h(
                'small',
                { class: 'import-doubt' },
                t(type === 'number' ? 'import.doubt-decimal' : 'import.doubt-format'),
            ),
    );
}

/** @type {(title: string, names: string[], rows: any[], more?: {controls?: any, isNumber?: Function}) => object} */
export function rowGrid(title, names, rows, { controls, isNumber = () => false } = {}) {
    /** @type {(row: any, name: string) => object} */
    const cell = (row, name) => {
        const value = inside(row, [name]) ?? null;
        const text = typeof value === 'string' ? value : serialized(value);
        return h('td', { class: value === null ? 'none' : isNumber(name) && 'number' }, text);
    };
    return h(
        'div',
        { class: 'import-grid', tabindex: 0, role: 'group', 'aria-label': title },
        h(
            'table',
            null,
            h(
                'thead',
                null,
                h(
                    'tr',
                    null,
                    names.map(name =>
                        h('th', { scope: 'col', class: !controls && isNumber(name) && 'number' }, name || '–'),
                    ),
                ),
            ),
            h(
                'tbody',
                null,
                controls && h('tr', { class: 'import-types' }, controls),
                rows.map(row =>
                    h(
                        'tr',
                        null,
                        names.map(name => cell(row, name)),
                    ),
                ),
            ),
        ),
    );
}

/** @type {(step: Step, sample: import('./inspections.mjs').Sample) => unknown} */
function contents(step, sample) {
    /** @type {{found?: Facts, problem?: string, isStale: boolean}} */
    const { found, problem, isStale } = fileOf(step);
    propose(step);
    const rows =
        found &&
        t(found.isComplete ? 'import.rows' : 'import.rows-at-least', {
            count: found.sampledRows,
            text: count(found.sampledRows),
        });
    const about = isStale ? t('loading') : [rows, bytes(sample.size)].filter(Boolean).join(' · ');
    const controls = found?.columns.map((name, index) => fieldControls(step, found, name, index));
    const encoding = String(step.get(['from', 'encoding']) ?? '');
    const isCodePage = /^(?!utf)\w[\w.-]*$/i.test(encoding) && found?.format !== 'xlsx';
    return [
        h(
            'header',
            null,
            h('h3', null, t('import.sample'), ' ', h('code', null, sample.name)),
            h('small', { role: 'status' }, about),
            chooser(step, 'plain', t('import.other-sample')),
        ),
        readingOptions(step, found),
        isCodePage && h('small', { key: 'code-page' }, t('import.code-page', { encoding })),
        problem && [
            problemNote(problem),
            h(
                'p',
                null,
                button(t('import.again'), () => askAgain(step.draft)),
            ),
        ],
        found?.problems.map(text => h('p', { class: 'import-note is-warning' }, text)),
        found &&
            found.columns.length > 0 &&
            rowGrid(t('import.sample-rows'), found.columns, found.rows.slice(0, shownRows), { controls }),
    ];
}

/** @type {(step: Step) => object} */
export function sampleView(step) {
    const sample = sampleOf(step);
    /** @param {DragEvent} event */
    const ondragover = event => event.dataTransfer?.types.includes('Files') && event.preventDefault();
    /** @param {DragEvent} event */
    const ondrop = event => {
        const file = event.dataTransfer?.files[0];
        if (!file) return;
        event.preventDefault();
        event.stopPropagation();
        take(step, file);
    };
    const kept = t('import.kept', { collection: sampleCollection, limit: sampleMegabytes });
    const empty = () =>
        chooser(
            step,
            'import-drop',
            h('strong', null, t('import.drop')),
            h('span', null, t('import.drop-about')),
            h('small', null, kept),
        );
    return h(
        'div',
        { class: 'import-part', 'data-part': 'sample', ondragover, ondrop },
        sample ? contents(step, sample) : empty(),
    );
}
