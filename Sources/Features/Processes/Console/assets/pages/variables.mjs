// Variables: as a card of an instance, and as something to fill in.

import { command, query } from '../api.mjs';
import { h } from '../element.mjs';
import { spread, typedJSON, typedValue } from '../json.mjs';
import { problemText } from '../notices.mjs';
import { button, card, dialog, field, nothing } from '../parts.mjs';
import { mayOnInstances } from '../rights.mjs';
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

const editDialog = (scope, name) => console => {
    const { values } = console.question;
    const isReady = Boolean(values.name?.trim()) && values.text !== undefined;
    return dialog(console, {
        title: name ? t('variables.edit', { name }) : t('variables.add'),
        confirm: t('save'),
        isReady,
        onconfirm: () =>
            console.act(
                () =>
                    command('PUT', `/v2/element-instances/${scope}/variables`, {
                        variables: { [values.name.trim()]: typedJSON(values.text) },
                        local: true,
                    }),
                t('variables.saved', { name: values.name.trim() }),
            ),
        body:
            values.text === undefined
                ? !console.question.problem && h('p', null, t('loading'))
                : [
                      !name &&
                          field(
                              t('variables.name'),
                              h('input', {
                                  required: true,
                                  autocomplete: 'off',
                                  oninput: event => console.answer({ name: event.target.value }),
                              }),
                          ),
                      field(
                          t('variables.value'),
                          h('textarea', {
                              rows: Math.min(16, Math.max(3, values.text.split('\n').length)),
                              spellcheck: 'false',
                              value: values.first,
                              oninput: event => console.answer({ text: event.target.value }),
                          }),
                          `${t('variables.kind')} ${t(`kind.${kindOf(values.text)}`)}`,
                      ),
                  ],
    });
};

async function edit(console, scope, variable) {
    const values = { name: variable?.name };
    console.ask(editDialog(scope, variable?.name), values);
    // Lists have the beginning of long values only: saving that would lose the rest.
    const { question } = console;
    try {
        const whole = variable?.isTruncated ? await query(`/v2/variables/${variable.variableKey}`) : variable;
        if (whole?.value.length > editedLength) question.problem = t('variables.too-long');
        else values.text = whole ? spread(whole.value) : '';
        values.first = values.text;
    } catch (error) {
        question.problem = problemText(error);
    }
    console.draw();
}

/** The variables of an instance, or those that are local to the chosen element. */
export function variables(console, { instance, variables, scope, element }) {
    // Until the answer has come, these are the variables of what was chosen before.
    const isCurrent = element === console.route.query.element;
    const isOpen =
        isCurrent && !instance.endDate && scope && mayOnInstances(console, 'UPDATE', instance.processDefinitionId);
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
                              isOpen &&
                                  button(t('edit'), () => edit(console, scope, variable), {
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
                button(t('variables.add'), () => edit(console, scope), { kind: 'plain' }),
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
