// The way in to a server that wants to know who its readers are.

import { logIn, logOut } from './api.mjs';
import { h } from './element.mjs';
import { problemText } from './notices.mjs';
import { field } from './parts.mjs';
import { t } from './text.mjs';

function loginForm(console, heading) {
    const submitted = async event => {
        event.preventDefault();
        if (console.isLoggingIn) return;
        const { username, password } = event.target.elements;
        console.isLoggingIn = true;
        console.draw();
        try {
            await logIn(username.value, password.value);
            console.begin(username.value);
        } catch (error) {
            password.value = '';
            console.loginProblem = error.status === 401 ? t('login.wrong') : problemText(error);
        }
        console.isLoggingIn = false;
        console.draw();
    };
    const input = (name, props) => field(t(`login.${name}`), h('input', { name, required: true, ...props }));
    return h(
        'form',
        { onsubmit: submitted },
        heading,
        input('username', { autocomplete: 'username', autocapitalize: 'none', mount: node => node.focus() }),
        input('password', { type: 'password', autocomplete: 'current-password' }),
        console.loginProblem && h('p', { class: 'problem', role: 'alert' }, console.loginProblem),
        h('button', { class: 'button primary', disabled: console.isLoggingIn }, t('login.confirm')),
    );
}

/** Stands in place of every page until the reader has logged in. The address stays, so that page comes next. */
export const loginPage = console =>
    h(
        'main',
        { id: 'content', class: 'login', key: 'login', tabindex: -1 },
        loginForm(console, h('h1', null, t('login.title'))),
    );

/** Covers a dialog in which the session has ended. Who closes it gives that dialog up. */
export const loginDialog = console =>
    h(
        'dialog',
        {
            key: 'login',
            class: 'covering',
            'aria-labelledby': 'login-title',
            mount: node => node.showModal(),
            oncancel: () => console.dismiss(),
        },
        loginForm(console, [h('h2', { id: 'login-title' }, t('login.title')), h('p', null, t('login.again'))]),
    );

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
