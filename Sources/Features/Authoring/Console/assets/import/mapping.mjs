// Which column of the file goes into which column of the table, and the rows that come of it.

import { askAgain } from '../editor/asking.mjs';
import { expressionField } from '../editor/expression.mjs';
import { h } from '../element.mjs';
import { count } from '../figures.mjs';
import { serialized } from '../json.mjs';
import { button, choice } from '../parts.mjs';
import { t } from '../text.mjs';
import { inside } from '../yaml/edit.mjs';
import { problemNote } from './allowances.mjs';
import { factsOf, fileOf, previewOf, tableOf, tablesOf } from './inspections.mjs';
import {
    entriesOfMap,
    isWhole,
    joinedForm,
    mapText,
    newColumns,
    readyFilters,
    readyFormulas,
    referenceTo,
    sourceOf,
} from './matching.mjs';
import { loadsTable, notesOf, sourcesOf, takeProposal } from './proposals.mjs';
import { rowGrid } from './sample.mjs';
import { statementView } from './statement.mjs';

/**
 * @typedef {import('../steps/form.mjs').Step} Step
 * @typedef {import('./matching.mjs').Entry} Entry
 * @typedef {import('./matching.mjs').Column} Column
 * @typedef {{step: Step, sources: import('./matching.mjs').Source[], columns: ?Column[], entries: Entry[],
 *     key: string[]}} Mapping `columns` is null for a table that does not exist
 */

const ownFormula = '=';

/** @type {(step: Step) => boolean} whether its `map` is one that a list of columns can show */
export const isListed = step =>
    loadsTable(step) &&
    ['flatMap', 'group'].every(name => step.get([name]) === undefined) &&
    (step.get(['map']) === undefined || entriesOfMap(step.get(['map'])) !== undefined);

/** @type {(step: Step, columns: ?Column[]) => Mapping} with the names as the table spells them */
function mappingOf(step, columns) {
    const sources = sourcesOf(step);
    /** @type {(name: string) => string} */
    const spelt = name => {
        const alike = columns?.filter(column => joinedForm(column.name) === joinedForm(name)) ?? [];
        return alike.length === 1 ? alike[0].name : name;
    };
    const written = entriesOfMap(step.get(['map'])) ?? sources.map(({ name }) => [name, referenceTo(name)]);
    const key = [step.get(['to', 'key']) ?? []].flat().map(name => spelt(String(name)));
    return { step, sources, columns, entries: written.map(([name, formula]) => [spelt(name), formula]), key };
}

/** @type {(mapping: Mapping, entries: Entry[], key?: string[]) => void} */
function write({ step, sources, key: old }, entries, key = old) {
    /** @type {[string[], unknown][]} */
    const keyChange = key.join() === old.join() ? [] : [[['to', 'key'], key.length > 0 ? key : undefined]];
    step.setAll([[['map'], mapText(entries, sources)], ...keyChange]);
}

/** @type {(mapping: Mapping, name: string, formula: string) => void} An empty formula leaves the column out. */
function setFormula(mapping, name, formula) {
    const entries = new Map(mapping.entries).set(name, formula);
    if (!formula) entries.delete(name);
    const key = mapping.key.filter(own => formula || own !== name);
    write(mapping, [...entries], key);
}

/** @type {(mapping: Mapping, name: string, column?: Column) => object} */
function sourceCell(mapping, name, column) {
    const { step, sources, entries } = mapping;
    const typed = (notesOf(step).formulas ??= new Map());
    const formula = entries.find(([own]) => own === name)?.[1] ?? '';
    const plain = sourceOf(formula, sources);
    const source = plain ?? sources.find(one => readyFormulas(one, column).some(([, ready]) => ready === formula));
    const isOwn = typed.has(name) || (formula !== '' && !source);
    /** @param {{target: HTMLSelectElement}} event */
    const onchange = ({ target }) => {
        if (target.value === ownFormula) {
            typed.set(name, formula);
            step.console.draw();
            target.parentNode?.querySelector('textarea')?.focus();
        } else {
            typed.delete(name);
            setFormula(mapping, name, target.value);
        }
    };
    /** @type {(value: string, text: string) => object} */
    const option = (value, text) => h('option', { value, key: value }, text);
    const ready = source ? readyFormulas(source, column) : [];
    const select = h(
        'select',
        {
            'aria-label': t('import.source-of', { name }),
            value: isOwn ? ownFormula : plain ? referenceTo(plain.name) : formula,
            onchange,
        },
        option('', t(column?.hasDefault ? 'import.by-database' : 'import.leave-out')),
        h(
            'optgroup',
            { label: t('import.file-columns') },
            sources.map(one => option(referenceTo(one.name), one.name)),
        ),
        h(
            'optgroup',
            { label: t('import.formulas'), key: 'formulas' },
            ready.map(([kind, text]) => option(text, t(`import.formula-${kind}`, source))),
            option(ownFormula, t('import.formula-own')),
        ),
    );
    // What is half typed would spill into the other columns, so it waits here.
    const pending = typed.get(name);
    const value = pending !== undefined && (!isWhole(pending) || pending.trim() === formula) ? pending : formula;
    /** @param {string} text */
    const set = text => {
        typed.set(name, text);
        if (isWhole(text)) setFormula(mapping, name, text.trim());
        else step.console.draw();
    };
    const place = {
        'aria-label': t('import.formula-of', { name }),
        'data-path': JSON.stringify([...(step.base ?? []), 'map']),
    };
    const examples = plain ? factsOf(step).rows.map(row => inside(row, [plain.name])) : [];
    const example = examples.find(one => one != null && one !== '');
    const isGuess = notesOf(step).last?.guesses.some(([own, guess]) => own === name && guess === formula);
    return h(
        'div',
        { class: 'import-source' },
        select,
        isOwn && expressionField(step.draft, { value, set, isFEEL: true, ...place }),
        isOwn && !isWhole(value) && h('small', { class: 'import-doubt' }, t('import.incomplete')),
        !isOwn &&
            example != null &&
            h('small', { class: 'import-example' }, typeof example === 'string' ? example : serialized(example)),
        isGuess && h('small', { class: 'import-doubt', key: 'guess' }, t('import.guess')),
        !formula && column?.isRequired && h('small', { class: 'late', key: 'needed' }, t('import.needed')),
    );
}

/** @type {(mapping: Mapping, name: string, index: number) => object} */
function nameInput(mapping, name, index) {
    const { entries, key } = mapping;
    /** @param {{target: HTMLInputElement}} event */
    const onchange = ({ target }) => {
        const next = target.value.trim();
        const renamed = (/** @type {string} */ own) => (own === name ? next : own);
        /** @type {Entry[]} */
        const all = entries.map(([own, formula]) => [renamed(own), formula]);
        if (!next || entries.some(([own]) => own === next)) target.value = name;
        else write(mapping, all, key.map(renamed));
    };
    const label = t('import.name-of', { number: index + 1 });
    return h('input', {
        value: name,
        'aria-label': label,
        autocomplete: 'off',
        spellcheck: 'false',
        'data-late': true,
        onchange,
    });
}

/** @type {(mapping: Mapping) => unknown} */
function columnList(mapping) {
    const { sources, columns, entries, key } = mapping;
    const stored = columns?.map(column => column.name) ?? [];
    const names = [...new Set([...stored, ...entries.map(([name]) => name), ...key])];
    /** @type {(name: string, index: number) => object} */
    const row = (name, index) => {
        const column = columns?.find(one => one.name === name);
        const isSet = entries.some(([own]) => own === name);
        /** @param {{target: HTMLInputElement}} event */
        const onchange = ({ target }) =>
            write(mapping, entries, target.checked ? [...key, name] : key.filter(own => own !== name));
        const box = {
            type: 'checkbox',
            checked: key.includes(name),
            disabled: !isSet && !key.includes(name),
            'aria-label': t('import.key-of', { name }),
        };
        const about = column ? h('small', null, column.type) : h('small', { class: 'late' }, t('import.no-column'));
        return h(
            'li',
            { key: index, class: !isSet && 'is-unset' },
            sourceCell(mapping, name, column),
            h('span', { class: 'import-arrow', 'aria-hidden': 'true' }),
            h(
                'div',
                { class: 'import-target' },
                columns ? [h('code', null, name), about] : nameInput(mapping, name, index),
            ),
            h('label', null, h('input', { ...box, onchange })),
        );
    };
    const unused = sources.filter(({ name }) => !entries.some(([, formula]) => formula.includes(referenceTo(name))));
    const add = () => {
        const [name, formula] = newColumns([...names, unused[0]?.name ?? ''].map(own => ({ name: own })))[names.length];
        setFormula(mapping, name, unused[0] ? formula : 'null');
    };
    const titles = [t('import.from-file'), '', t(columns ? 'import.to-table' : 'import.to-new-table'), t('import.key')];
    return [
        h(
            'ul',
            { class: 'import-columns' },
            h(
                'li',
                { 'aria-hidden': 'true', key: 'titles' },
                titles.map(title => h('span', null, title)),
            ),
            names.map(row),
        ),
        !columns && h('p', { key: 'add' }, button(`+ ${t('import.add-column')}`, add, { kind: 'plain' })),
        unused.length > 0 &&
            h(
                'p',
                { class: 'more', key: 'unused' },
                t('import.unused', { names: unused.map(one => one.name).join(', ') }),
            ),
        h('p', { class: 'more', key: 'key' }, t(key.length > 0 ? 'import.with-key' : 'import.without-key')),
    ];
}

/** @type {(mapping: Mapping) => unknown} nothing beside a `where` of the author's own */
function filterChoice({ step, sources }) {
    const options = sources.flatMap(source =>
        readyFilters(source).map(([kind, condition]) => [condition, t(`import.filter-${kind}`, source)]),
    );
    const all = [['', t('import.filter-none')], ...options];
    const where = step.get(['where']) ?? '';
    const set = (/** @type {string} */ value) => step.set(['where'], value || undefined);
    return all.some(([condition]) => condition === where) && choice(t('import.filter'), where, all, set);
}

/** @type {(preview: import('../editor/asking.mjs').Answer, order: string[]) => object} */
function resultView({ value, problem, isStale }, order) {
    const { outcome, reason, counts = {}, rows, targets } = value ?? {};
    /** @type {any[]} */
    const columns = targets?.[0]?.columns ?? [];
    const names = columns.map(column => column.name).sort((one, other) => order.indexOf(one) - order.indexOf(other));
    const isGood = outcome === 'PREVIEWED';
    const figures = ['written', 'updated', 'skipped', 'deleted'].filter(name => name === 'written' || counts[name] > 0);
    const total = () =>
        figures.map(name => t(`import.count-${name}`, { count: counts[name], text: count(counts[name] ?? 0) }));
    const sign = isStale
        ? ['active', t('loading')]
        : isGood
          ? ['done', total().join(', ')]
          : ['bad', t('import.would-fail')];
    const isNumber = (/** @type {string} */ name) => columns.find(column => column.name === name).types.number > 0;
    // The bundle of the trial has other lines than the author's.
    const text = problem
        ? problem.replace(/^'preview\.bundle\.yaml' .*\n/, '').replace(/preview\.bundle\.yaml[:\d]* ?/g, '')
        : !isGood && reason;
    return h(
        'div',
        { class: 'import-part', key: 'result', 'data-part': 'result', 'aria-busy': String(isStale) },
        h(
            'header',
            null,
            h('h3', null, t('import.result')),
            h('span', { class: `sign is-${sign[0]}`, role: 'status' }, sign[1]),
        ),
        text && problemNote(text),
        text && text.includes('totals-row') && h('p', { class: 'more' }, t('import.totals')),
        problem && h('p', { class: 'more' }, t('import.alone')),
        columns.length > 0 && rowGrid(t('import.result'), names, rows, { isNumber }),
        isGood && h('p', { class: 'more' }, t('import.nothing-written')),
    );
}

/** @type {(step: Step) => unknown} */
export function mappingView(step) {
    const table = loadsTable(step) ? (tableOf(step, ['to']) ?? tablesOf(step, ['to'])) : undefined;
    const again = button(t('import.again'), () => askAgain(step.draft), { kind: 'plain' });
    if (table?.problem) return h('div', { class: 'import-part' }, problemNote(table.problem), h('p', null, again));
    if (!(fileOf(step).found?.columns.length > 0)) return undefined;
    if (!loadsTable(step)) return resultView(previewOf(step), []);
    const own = tableOf(step, ['to']);
    // A name that is computed is known only in a run.
    const isComputed = !own && ['connection', 'table'].every(name => step.get(['to', name]));
    if (isComputed) return resultView(previewOf(step), []);
    if (!own?.found) return h('p', { class: 'import-note' }, t(own ? 'loading' : 'import.choose-table'));
    const preview = previewOf(step);
    if (!isListed(step)) return resultView(preview, []);
    const mapping = mappingOf(step, own.found.columns);
    return h(
        'div',
        { class: 'import-parts' },
        h(
            'div',
            { class: 'import-part', 'data-part': 'mapping' },
            h(
                'header',
                null,
                h('h3', null, t('import.mapping')),
                button(t('import.propose'), () => takeProposal(step), { kind: 'plain' }),
                again,
            ),
            columnList(mapping),
            h('div', { class: 'import-options', key: 'filter' }, filterChoice(mapping)),
        ),
        resultView(preview, mapping.columns?.map(column => column.name) ?? []),
        !mapping.columns && statementView(mapping, preview),
    );
}
