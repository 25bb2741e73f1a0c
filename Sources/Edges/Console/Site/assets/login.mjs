// The way in to a server that wants to know who its readers are.

import { logIn, logOut } from './api.mjs';
import { h } from './element.mjs';
import { problemText } from './notices.mjs';
import { field } from './parts.mjs';
import { t } from './text.mjs';

/** Stands in place of every page until the reader has logged in. The address stays, so that page comes next. */
export function loginPage(console) {
    const submitted = event => {
        event.preventDefault();
        const { username, password } = event.target.elements;
        console.act(async () => {
            try {
                await logIn(username.value, password.value);
                console.begin();
            } catch (error) {
                password.value = '';
                console.loginProblem = error.status === 401 ? t('login.wrong') : problemText(error);
            }
        });
    };
    const input = (name, props) => field(t(`login.${name}`), h('input', { name, required: true, ...props }));
    return h(
        'main',
        { id: 'content', class: 'login', key: 'login', tabindex: -1 },
        h(
            'form',
            { onsubmit: submitted },
            h('h1', null, t('login.title')),
            input('username', { autocomplete: 'username', autocapitalize: 'none', mount: node => node.focus() }),
            input('password', { type: 'password', autocomplete: 'current-password' }),
            console.loginProblem && h('p', { class: 'problem', role: 'alert' }, console.loginProblem),
            h('button', { class: 'button primary', disabled: console.isBusy }, t('login.confirm')),
        ),
    );
}

/** Who is logged in, and the way out; nothing on a server without login. */
export function account(console) {
    if (!console.me?.canLogout) return undefined;
    const leave = async () => (await console.act(logOut)) && console.lock();
    return h(
        'p',
        { class: 'account' },
        h('span', null, console.me.displayName ?? console.me.username),
        h('button', { class: 'plain', type: 'button', onclick: leave }, t('login.leave')),
    );
}
