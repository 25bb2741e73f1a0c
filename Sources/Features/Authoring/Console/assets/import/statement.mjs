// The statement for a table that does not exist, and the step that runs it.

import { h } from '../element.mjs';
import { button } from '../parts.mjs';
import { edit } from '../steps/editing.mjs';
import { stepsOf, withStep } from '../steps/outline.mjs';
import { t } from '../text.mjs';
import { withValue } from '../yaml/edit.mjs';
import { problemNote } from './allowances.mjs';
import { tableOf } from './inspections.mjs';
import { sourceOf } from './matching.mjs';

/** @typedef {import('./mapping.mjs').Mapping} Mapping */

const knownTypes = ['string', 'integer', 'number', 'boolean', 'date', 'datetime', 'time', 'any', 'list'];

/** @type {(mapping: Mapping, preview: any) => object[]} A formula has the type of its results. */
function columnsOf({ entries, sources, key }, preview) {
    return entries.map(([name, formula]) => {
        const seen = Object.keys(
            preview?.targets?.[0]?.columns.find((/** @type {any} */ column) => column.name === name)?.types ?? {},
        );
        const type = sourceOf(formula, sources)?.type ?? (seen.length === 1 ? seen[0].replace('object', 'any') : '');
        return { name, type: knownTypes.includes(type) ? type : 'string', isKey: key.includes(name) };
    });
}

/** @type {(mapping: Mapping, preview: import('../editor/asking.mjs').Answer) => object} */
export function statementView(mapping, preview) {
    const { step } = mapping;
    const { draft, console, path = [] } = step;
    const { connection, table } = step.get(['to']);
    const { found, problem, isStale } = tableOf(step, ['to'], columnsOf(mapping, preview.value)) ?? { isStale: true };
    const statement = found?.statement;
    /** @type {(text: string) => string | undefined} */
    const createdBy = text =>
        /create table (?:if not exists )?([^(]+)\(/i
            .exec(text)?.[1]
            .replace(/["`[\]]/g, '')
            .trim();
    const maker = stepsOf(draft.text).find(
        ({ value }) => value?.sql?.connection === connection && createdBy(value.sql.statement) === table,
    );
    const add = () => {
        const made = { id: 'prepare', title: t('import.step-title', { table }), sql: { connection, statement } };
        if (edit(draft, text => withStep(text, path, made)))
            console.change({ chosen: [...path.slice(0, -1), Number(path.at(-1)) + 1] });
    };
    const update = () => maker && edit(draft, text => withValue(text, [...maker.path, 'sql', 'statement'], statement));
    const isCurrent = maker && (isStale || maker.value.sql.statement.trim() === statement);
    const state = !maker ? 'import.missing' : isCurrent ? 'import.made' : 'import.made-otherwise';
    const props = { kind: 'primary', disabled: isStale || preview.isStale || !statement };
    return h(
        'div',
        { class: 'import-part', key: 'statement', 'data-part': 'statement' },
        h('header', null, h('h3', null, t('import.new-table'))),
        h(
            'p',
            { class: `import-note is-${isCurrent ? 'good' : 'warning'}`, role: 'status' },
            t(state, { table, id: maker?.id ?? 'sql' }),
        ),
        problem && problemNote(problem),
        statement && h('pre', { tabindex: 0, key: 'sql' }, statement),
        !isCurrent &&
            h(
                'p',
                { key: 'add' },
                maker ? button(t('import.update-step'), update, props) : button(t('import.add-step'), add, props),
            ),
    );
}
