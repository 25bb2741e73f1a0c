// The dialog in which people choose whether they get mail about their tasks.

import { command } from '../api.mjs';
import { askLoaded } from '../forms.mjs';
import { languageTag, t } from '../text.mjs';
import { inboxQuery } from './task-actions.mjs';

function form(path, { newTasks, overdueTasks, address, isAddressFixed, isAvailable }) {
    const fixed = address ? t('mail.goes-to', { address }) : t('mail.no-address');
    const typed = {
        name: 'address',
        label: t('mail.address'),
        type: 'email',
        value: address ?? '',
        isShown: values => Boolean(values.newTasks || values.overdueTasks),
    };
    return {
        title: t('mail.title'),
        text: isAvailable ? [t('mail.about'), isAddressFixed && fixed].filter(Boolean).join(' ') : t('mail.not-set-up'),
        confirm: t('save'),
        fields: [
            { name: 'newTasks', label: t('mail.new'), type: 'checkbox', value: newTasks },
            { name: 'overdueTasks', label: t('mail.overdue'), type: 'checkbox', value: overdueTasks },
            !isAddressFixed && typed,
        ],
        send: values =>
            command('PUT', path, { ...values, address: values.address || undefined, language: languageTag() }),
        done: t('mail.saved'),
    };
}

export function askAboutMail(console) {
    const path = `/thalweg/v1/inbox/mail${inboxQuery(console)}`;
    return askLoaded(console, reader => reader.get(path), wish => form(path, wish));
}
