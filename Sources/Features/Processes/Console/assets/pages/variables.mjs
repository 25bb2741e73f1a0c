// Variables: as a card of an instance, and as something to fill in.

import { command, Problem } from '../api.mjs';
import { guarded, guardedNew } from '../conflicts.mjs';
import { h } from '../element.mjs';
import { askLoaded } from '../forms.mjs';
import { spread, typedJSON, typedValue } from '../json.mjs';
import { button, card, field, nothing } from '../parts.mjs';
import { may, mayOnInstances } from '../rights.mjs';
import { t } from '../text.mjs';

const shortLength = 80;
const shownLength = 200_000;
/** Longer values make a page slow to type in. */
const editedLength = 1_000_000;

/** What kind of value a text stands for. */
export function kindOf(text) {
    const value = typedValue(text);
    return value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value;
}

const shortened = (text, length) => (text.length > length ? `${text.slice(0, length)}…` : text);

function shownValue(variable) {
    const { value } = variable;
    if (value.length <= shortLength && !variable.isTruncated) return h('code', null, value);
    return h(
        'details',
        null,
        h('summary', null, h('code', null, `${value.slice(0, shortLength)}…`)),
        h('pre', null, variable.isTruncated ? `${value}…` : shortened(spread(value), shownLength)),
        variable.isTruncated && h('p', { class: 'more' }, t('variables.truncated')),
    );
}

/** A variable's version is its value. Lists have only the beginning of a long one, and saving that loses the rest. */
const readerOf = filter => async reader => {
    const [found] = (await reader.search('/v2/variables/search?truncateValues=false', filter)).items;
    if (found?.value.length > editedLength) throw new Problem(400, 'TOO_LONG', t('variables.too-long'));
    return found && { version: found.value, text: spread(found.value) };
};

function editForm(console, place, name, seen) {
    const replace = name && guarded(name, seen, readerOf({ ...place, name }), null);
    const value = {
        name: 'text',
        label: t('variables.value'),
        type: 'lines',
        value: seen?.text,
        rows: Math.min(16, Math.max(5, seen?.text.split('\n').length ?? 0)),
        get hint() {
            return `${t('variables.kind')} ${t(`kind.${kindOf(console.question.values.text)}`)}`;
        },
        isOptional: true,
    };
    return {
        title: name ? t('variables.edit', { name }) : t('variables.add'),
        confirm: t('save'),
        fields: [!name && { name: 'name', label: t('variables.name') }, value],
        async send(values) {
            const own = name ?? values.name.trim();
            const save = replace ?? guardedNew(own, readerOf({ ...place, name: own }), null);
            await save(version =>
                command('PUT', `/v2/element-instances/${place.scopeKey}/variables`, {
                    variables: { [own]: typedJSON(values.text) },
                    local: true,
                    basedOn: version === undefined ? undefined : { [own]: version },
                }),
            );
            return own;
        },
        done: own => t('variables.saved', { name: own }),
    };
}

function edit(console, { processInstanceKey }, scopeKey, name) {
    const place = { processInstanceKey, scopeKey };
    const load = reader => name && readerOf({ ...place, name })(reader);
    return askLoaded(console, load, seen => editForm(console, place, name, seen));
}

function reveal(console, { name, variableKey }) {
    return askLoaded(
        console,
        () => command('POST', `/thalweg/v1/variables/${variableKey}/reveal`),
        ({ value }) => ({
            title: name,
            confirm: t('close'),
            text: h('code', null, shortened(value, shownLength)),
            send: async () => {},
        }),
    );
}

/** The variables of an instance, or those that are local to the chosen element. */
export function variables(console, { instance, variables, scope, element }) {
    // Until the answer has come, these are the variables of what was chosen before.
    const isCurrent = element === console.route.query.element;
    const isOpen =
        isCurrent && !instance.endDate && scope && mayOnInstances(console, 'UPDATE', instance.processDefinitionId);
    const mayReveal = may(console, 'PROCESS_DEFINITION REVEAL_VARIABLE', instance.processDefinitionId);
    const items = variables?.items ?? [];
    return card(
        t('variables.title'),
        items.length === 0
            ? nothing(t(element ? 'variables.none-local' : 'variables.none'))
            : h(
                  'dl',
                  { class: 'variables' },
                  items.map(variable =>
                      h(
                          'div',
                          { key: variable.variableKey },
                          h('dt', null, variable.name),
                          h(
                              'dd',
                              null,
                              h('div', null, shownValue(variable)),
                              mayReveal &&
                                  variable.value.includes('***') &&
                                  button(t('variables.reveal'), () => reveal(console, variable), { kind: 'plain' }),
                              isOpen &&
                                  button(t('edit'), () => edit(console, instance, scope, variable.name), {
                                      kind: 'plain',
                                      'aria-label': t('variables.edit', { name: variable.name }),
                                  }),
                          ),
                      ),
                  ),
              ),
        isOpen &&
            h(
                'p',
                { class: 'more' },
                button(t('variables.add'), () => edit(console, instance, scope), { kind: 'plain' }),
            ),
    );
}

/**
 * Reads what a form asks for as one JSON object.
 * @returns {import('../json.mjs').JSONText | undefined} nothing if it is none
 */
export function typedObject(text) {
    if (!text.trim()) return typedJSON('{}');
    const value = typedValue(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? typedJSON(text) : undefined;
}

/** A field for variables, to begin or complete something with. */
export function variablesField(console, first = '') {
    const { text = first } = console.question.values;
    return field(
        t('variables.title'),
        h('textarea', {
            rows: 8,
            spellcheck: 'false',
            value: first,
            placeholder: '{ "orderId": "7" }',
            'aria-invalid': String(typedObject(text) === undefined),
            oninput: event => console.answer({ text: event.target.value }),
        }),
        typedObject(text) === undefined ? t('variables.no-object') : t('variables.object'),
    );
}

/** The same as a field of a form (forms.mjs). */
export const variablesInput = (label = t('variables.title')) => ({
    name: 'variables',
    label,
    type: 'lines',
    isOptional: true,
    hint: t('variables.object'),
    isValid: text => typedObject(text) !== undefined,
});
