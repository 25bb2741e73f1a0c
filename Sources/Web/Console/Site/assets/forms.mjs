// Dialogs that ask for some values, or only whether something is to be done.

import { h } from './element.mjs';
import { button, choice, dialog, field } from './parts.mjs';
import { usualTenant } from './rights.mjs';
import { t } from './text.mjs';

function control(console, { name, label, hint, options, type, isOptional, isValid, ...props }) {
    const value = console.question.values[name];
    const typed = text => console.answer({ [name]: text });
    if (options) return choice(label, value, options, typed);
    const common = {
        value,
        required: !isOptional,
        autocomplete: 'off',
        spellcheck: 'false',
        'aria-invalid': value && isValid ? String(!isValid(value)) : undefined,
        oninput: event => typed(event.target.value),
        ...props,
    };
    const input = type === 'lines' ? h('textarea', { rows: 5, ...common }) : h('input', { type, ...common });
    return field(isOptional ? t('form.optional', { label }) : label, input, hint);
}

const isFilled = (value, { isOptional, isValid }) => (value.trim() ? (isValid?.(value) ?? true) : isOptional);

/**
 * Asks, and sends when the reader has confirmed.
 * @param {import('./console.mjs').Console} console
 * @param {object} form
 * @param {string} form.title also what the button says, without `confirm`
 * @param {string} [form.text] what will happen
 * @param {object[]} [form.fields] with `name` and `label`; perhaps `value`, `hint`, `isOptional`, `isValid`, `options`
 *     or `type`, which may be `lines`. The rest are attributes.
 * @param {string} [form.typed] what has to be typed first, for what cannot be undone
 * @param {(values: Record<string, string>) => Promise<*>} form.send
 * @param {string} form.done what to say then
 * @param {(result: *) => void} [form.then]
 */
export function askForm(console, { title, confirm = title, kind, text, fields = [], typed, send, done, then }) {
    const word = {
        name: 'typed',
        label: t('bulk.type', { expected: typed }),
        isValid: text => text.trim() === typed,
    };
    const all = [...fields, typed && word].filter(Boolean);
    const values = Object.fromEntries(all.map(one => [one.name, one.value ?? one.options?.[0]?.[0] ?? '']));
    const onconfirm = async () => {
        let result;
        const isDone = await console.act(async () => void (result = await send(values)), done);
        if (isDone) then?.(result);
    };
    const view = () =>
        dialog(console, {
            title,
            confirm,
            kind,
            onconfirm,
            isReady: all.every(one => one.options || isFilled(values[one.name], one)),
            body: [text && h('p', null, text), all.map(({ value, ...one }) => control(console, one))],
        });
    console.ask(view, values);
}

/** A button that asks a form; it says what the form is called unless it has a `label`. */
export const formButton = (console, form, { label = form.title, ...props } = {}) =>
    button(label, () => askForm(console, form), { kind: form.kind, ...props });

/** Asks for a tenant where there are several. */
export const tenantField = console =>
    console.about.hasTenants && { name: 'tenantId', label: t('column.tenant'), value: usualTenant(console) };

/** Without what was left empty. */
export const filled = values => Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ''));
