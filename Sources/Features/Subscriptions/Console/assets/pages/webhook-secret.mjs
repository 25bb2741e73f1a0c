// The secret with which the requests of a webhook are signed, for subscriptions and triggers.

import { h } from '../element.mjs';
import { formButton } from '../forms.mjs';
import { dialog } from '../parts.mjs';
import { t } from '../text.mjs';

export const newSecret = () => `whsec_${btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))))}`;

export const secretDialog = secret => console =>
    dialog(console, {
        title: t('subscriptions.secret'),
        isPlain: true,
        body: [h('p', null, t('subscriptions.secret-hint')), h('code', { class: 'message' }, secret)],
    });

/** @param {(secret: string) => Promise<*>} save */
export const secretButton = (console, save) =>
    formButton(console, {
        title: t('subscriptions.set-secret'),
        text: t('subscriptions.set-secret-hint'),
        fields: [
            {
                name: 'given',
                label: t('subscriptions.secret'),
                type: 'password',
                autocomplete: 'new-password',
                isOptional: true,
            },
        ],
        async send({ given }) {
            const secret = given.trim() || newSecret();
            await save(secret);
            return !given.trim() && secret;
        },
        done: t('resource.saved'),
        then: secret => secret && console.ask(secretDialog(secret)),
    });
