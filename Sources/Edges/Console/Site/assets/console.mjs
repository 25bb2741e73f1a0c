// Holds what the page shows: where the reader is, what was loaded, what is asked and told.

import { query } from './api.mjs';
import { frame } from './frame.mjs';
import { keyPressed } from './keys.mjs';
import { watch } from './live.mjs';
import { loginPage } from './login.mjs';
import { problemText } from './notices.mjs';
import { pages, unknownPage } from './pages.mjs';
import { render } from './render.mjs';
import { linkWith, parseRoute } from './route.mjs';
import { chooseLanguage, languageTag, t } from './text.mjs';

const noticeTime = 6_000;

/**
 * What a page is given as its only value.
 *
 * - `route`: where the reader is
 * - `data`: what the page's `load` returned last
 * - `local`: what the page keeps while it is open; changed by `change`
 * - `act`: does something and tells what came of it
 * - `ask`: opens a dialog: a function from this value to a description
 */
export class Console {
    constructor(container) {
        this.container = container;
        this.notices = [];
        this.status = {};
        this.actions = 0;
    }

    start() {
        addEventListener('hashchange', () => this.isLocked || this.open());
        addEventListener('keydown', event => this.isLocked || keyPressed(this, event));
        this.begin();
    }

    /** Loads everything anew: at the start, and after a login. */
    begin() {
        this.isLocked = false;
        this.loginProblem = undefined;
        this.route = undefined;
        this.open();
        // The state of the cluster stands on every page.
        this.watching = watch(
            reader => reader.get('/thalweg/v1/cluster/status'),
            status => {
                this.status = status;
                this.show(status);
            },
            { every: 3_000 },
        );
        query('/v2/authentication/me').then(
            me => {
                this.me = me;
                this.draw();
            },
            // What is wrong, the page finds out by itself.
            () => {},
        );
    }

    /** Forgets what was shown, and asks who the reader is. */
    lock() {
        this.loading?.stop();
        this.watching?.stop();
        this.loading = this.watching = this.me = this.question = undefined;
        this.status = {};
        this.notices = [];
        this.isLocked = true;
        this.draw();
    }

    /** Draws what has been loaded, unless the session turns out to be over. */
    show({ error }) {
        if (error?.status === 401) this.lock();
        else this.draw();
    }

    get page() {
        return Object.hasOwn(pages, this.route.page) ? pages[this.route.page] : unknownPage;
    }
    get data() {
        return this.state.data;
    }
    /** Whether something is being done. */
    get isBusy() {
        return this.actions > 0;
    }
    get now() {
        return Date.now();
    }

    /** Goes to what the address says. Another filter of the same page keeps what is there until the answer has come. */
    open() {
        const before = this.route;
        this.route = parseRoute(location.hash);
        const isSame = before?.page === this.route.page && before.key === this.route.key;
        this.loading?.stop();
        if (!isSame) {
            this.local = {};
            this.question = undefined;
            this.state = { isStale: false };
            this.notices = this.notices.filter(notice => !notice.isProblem);
            scrollTo(0, 0);
        }
        const { load, every } = this.page;
        this.loading =
            load &&
            watch(
                reader => load(reader, this),
                state => {
                    this.state = state;
                    this.show(state);
                },
                { every, state: this.state },
            );
        this.draw();
        if (before && !isSame) document.getElementById('content').focus({ preventScroll: true });
    }

    go(address) {
        location.hash = address;
    }
    filter(changes) {
        this.go(linkWith(this.route, changes));
    }

    /** Keeps values for as long as the page is open. */
    change(values) {
        Object.assign(this.local, values);
        this.draw();
    }

    /** Loads anew what depends on `local`. */
    reload(values = {}) {
        Object.assign(this.local, values);
        this.loading?.refresh();
        this.draw();
    }

    draw() {
        if (this.isLocked) {
            document.title = t('login.title');
            render(this.container, [loginPage(this)]);
            return;
        }
        document.title = `${this.page.title?.(this) ?? t('page.unknown')} – Thalweg`;
        render(this.container, frame(this));
    }

    // MARK: Actions

    /**
     * Does something that the reader asked for.
     * @param {() => Promise<*>} action
     * @param {string | ((result: *) => string)} [done] what to say then
     * @param {(text: string) => void} [failed] shows what went wrong; without it a notice or the open dialog does
     * @returns {Promise<boolean>} whether it was done, and the dialog it was asked in was still open
     */
    async act(action, done, failed = text => this.tell(text, true)) {
        // The reader may be in another dialog when it is done.
        const { question } = this;
        this.actions += 1;
        this.draw();
        try {
            const result = await action();
            const isAwaited = this.question === question;
            if (isAwaited) this.question = undefined;
            if (done) this.tell(typeof done === 'function' ? done(result) : done);
            return isAwaited;
        } catch (error) {
            // In the dialog it was asked in, so that nothing typed is lost.
            if (question && this.question === question) question.problem = problemText(error);
            else failed(problemText(error));
            return false;
        } finally {
            this.actions -= 1;
            this.loading?.refresh();
            this.draw();
        }
    }

    /** Opens a dialog. `values` are what it asks for, as they are in the beginning. */
    ask(view, values = {}) {
        this.question = { view, values, problem: undefined };
        this.draw();
    }

    answer(values) {
        Object.assign(this.question.values, values);
        this.draw();
    }

    dismiss() {
        this.question = undefined;
        this.draw();
    }

    tell(text, isProblem = false) {
        const notice = { text, isProblem, key: `${performance.now()}` };
        this.notices = [...this.notices.slice(-1), notice];
        if (!isProblem) setTimeout(() => this.forget(notice), noticeTime);
        this.draw();
    }

    forget(notice) {
        this.notices = this.notices.filter(other => other !== notice);
        this.draw();
    }

    speak(language) {
        localStorage.setItem('language', language);
        chooseLanguage([language]);
        document.documentElement.lang = languageTag();
        this.draw();
    }
}
