// How the console asks and tells, without a server. Run with: node --test Tests/Web/ConsoleTests/site/

import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';

import { load } from './site.mjs';

const { Problem, Reader, command, query } = await load('api.mjs');
const { Console } = await load('console.mjs');
const { frame } = await load('frame.mjs');
const { markup } = await load('element.mjs');
const { serialized, spread, typedJSON } = await load('json.mjs');
const { watch } = await load('live.mjs');
const { askToMigrate } = await load('pages/changes.mjs');
const { default: fleet } = await load('pages/fleet.mjs');
const { variables } = await load('pages/variables.mjs');

const { fetch } = globalThis;
afterEach(() => {
    globalThis.fetch = fetch;
});

/** Has a function from path and options to `[status, body]` answer all requests; returns the paths asked for. */
function answer(respond) {
    const paths = [];
    globalThis.fetch = async (path, options) => {
        paths.push(path);
        const [status, body] = await respond(path, options);
        const isText = typeof body === 'string';
        const headers = { 'Content-Type': isText ? 'text/xml' : 'application/json' };
        return new Response(isText ? body : JSON.stringify(body), { status, headers });
    };
    return paths;
}

/** A console without a document. */
function silentConsole(route = { page: 'none', query: {} }) {
    const console = new Console();
    console.about = { clusterId: '0123456789abcdef', caller: { isAdministrator: true, permissions: [] } };
    return Object.assign(console, { route, state: { isStale: false }, local: {}, draw() {}, tell() {} });
}

const textOf = description => [description].flat(Infinity).filter(Boolean).map(markup).join('');

test('numbers keep all their digits, shown and sent', () => {
    const text = '{"id":12345678901234567890,"list":[],"rate":[0.1234567890123456789,{}],"name":"\\u00fc, {1}"}';

    assert.equal(
        spread(text),
        `{
  "id": 12345678901234567890,
  "list": [],
  "rate": [
    0.1234567890123456789,
    {}
  ],
  "name": "ü, {1}"
}`,
    );
    assert.equal(spread('no JSON'), 'no JSON');
    assert.equal(spread('['.repeat(200) + ']'.repeat(200)), '['.repeat(200) + ']'.repeat(200));
    assert.equal(
        serialized({ a: typedJSON('9007199254740993'), b: [typedJSON('x "y"'), undefined], c: undefined, d: null }),
        '{"a":9007199254740993,"b":["x \\"y\\"",null],"d":null}',
    );
});

test('values on several lines are as JavaScript would write them', () => {
    for (const value of [[], {}, [[]], { a: [1, { b: null }], c: {} }, 'a\n"b"\\', 7, [true, [false, []]]])
        assert.equal(spread(JSON.stringify(value)), JSON.stringify(value, null, 2));
});

test('after one stale answer a cycle asks only for what the node last knew', async () => {
    const paths = answer(path => (path.includes('stale') ? [200, { items: [] }] : [503, {}]));
    const reader = new Reader();

    await reader.get('/a');
    await reader.search('/b?c=d');

    assert.ok(reader.isStale);
    assert.deepEqual(paths, ['/a', '/a?consistency=stale', '/b?c=d&consistency=stale']);
});

test('a query that took too long is not asked again as a stale one', async () => {
    const paths = answer(() => [504, { title: 'DEADLINE_EXCEEDED', detail: 'late' }]);

    await assert.rejects(query('/a'), error => error instanceof Problem && error.status === 504);

    assert.deepEqual(paths, ['/a']);
});

test('every request ends some time, and a command without an answer is not repeated', async context => {
    context.mock.method(AbortSignal, 'timeout', () => AbortSignal.abort(new DOMException('late', 'TimeoutError')));
    let requests = 0;
    globalThis.fetch = async (path, { signal }) => {
        requests += 1;
        signal.throwIfAborted();
    };

    await assert.rejects(command('POST', '/a', {}), error => error instanceof Problem && error.status === 504);
    await assert.rejects(query('/a', { signal: new AbortController().signal }), Problem);

    assert.equal(requests, 2);
});

test('how many there are may be a lower bound, kind by kind', async () => {
    answer((path, { body }) => {
        const { filter } = JSON.parse(body);
        const isMany = filter.kind !== 'few';
        return [200, { items: [], page: { totalItems: isMany ? 10_000 : 2, hasMoreTotalItems: isMany } }];
    });

    const counts = await new Reader().tally('/a', {}, 'kind', ['few', 'many']);

    assert.deepEqual(counts.get('few'), { totalItems: 2, hasMoreTotalItems: false });
    assert.deepEqual(counts.get('many'), { totalItems: 10_000, hasMoreTotalItems: true });
});

test('what is done closes only the dialog that it was asked in', async () => {
    const console = silentConsole();
    console.ask(() => 'first');
    let finish;
    const first = console.act(() => new Promise(resolve => (finish = resolve)));
    console.ask(() => 'second');
    const second = console.question;
    finish();

    assert.equal(await first, false);
    assert.equal(console.question, second);
    assert.equal(await console.act(async () => {}), true);
    assert.equal(console.question, undefined);
});

test('a failure is told in the dialog that it belongs to, or else as a notice', async () => {
    const console = silentConsole();
    const told = [];
    const fail = () => Promise.reject(new Problem(400, 'INVALID', 'no'));
    const failing = console.act(fail, undefined, text => told.push(text));
    console.ask(() => 'other');
    await failing;

    assert.equal(told.length, 1);
    assert.equal(console.question.problem, undefined);

    await console.act(fail, undefined, text => told.push(text));

    assert.equal(told.length, 1);
    assert.match(console.question.problem, /^no\. /);
});

test('a page that cannot be drawn says so, and the frame stays', () => {
    globalThis.localStorage ??= { getItem: () => null };
    const console = silentConsole({ page: 'constructor', query: {} });
    assert.equal(console.page.title(), 'There is no such page');
    console.state = { data: {} };
    Object.defineProperty(console, 'page', {
        value: {
            view() {
                throw new TypeError('items is not there');
            },
        },
    });

    const text = textOf(frame(console));

    assert.match(text, /role="alert">[^<]*items is not there/);
    assert.match(text, /class="menu"/);
});

test('news that cannot be shown do not end the watch', async () => {
    const { document, reportError } = globalThis;
    const reported = [];
    globalThis.document = { hidden: false, addEventListener() {}, removeEventListener() {} };
    globalThis.reportError = error => reported.push(error.message);

    let watching;
    await new Promise(resolve => {
        let count = 0;
        const changed = () => {
            count += 1;
            if (count === 1) throw new Error('not drawn');
            resolve();
        };
        watching = watch(async () => count, changed, { every: 0 });
    });
    watching.stop();

    assert.deepEqual(reported, ['not drawn']);
    Object.assign(globalThis, { document, reportError });
});

test('variables are not edited while those of another element are still shown', () => {
    const data = { instance: {}, scope: '7', element: 'a', variables: { items: [] } };
    const shown = element => textOf(variables(silentConsole({ query: { element } }), data));

    assert.match(shown('a'), /<button/);
    assert.doesNotMatch(shown('b'), /<button/);
});

test('what was said of one version cannot be carried out when another is chosen', async () => {
    const model = '<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"><process id="p" /></definitions>';
    const forecast = { activated: [], terminated: [], migrated: [], incidents: [], endsProcessInstance: false };
    const versions = ['2', '3'].map(key => ({ processDefinitionKey: key, version: Number(key) }));
    let open;
    const isOpen = new Promise(resolve => (open = resolve));
    answer(async path => {
        if (path.endsWith('/search')) return [200, { items: versions }];
        if (!path.endsWith('/xml')) return [200, forecast];
        if (path.includes('/3/')) await isOpen;
        return [200, model];
    });
    const console = silentConsole();
    const instance = { processInstanceKey: '9', processDefinitionId: 'p', processDefinitionKey: '1' };
    await askToMigrate(console, instance, { elements: new Map([['p', { children: [] }]]) });
    const { values, view } = console.question;
    assert.deepEqual(values.forecast, forecast);

    const find = node => (node.tag === 'select' ? node : node.children?.map(find).find(Boolean));
    find(view(console)).props.onchange({ target: { value: '3' } });

    assert.equal(values.target, '3');
    assert.equal(values.forecast, undefined);
    assert.match(textOf(view(console)), /disabled/);
    open();
});

test('a migration is checked for losses once the cluster can, and accepts those that are named', async () => {
    const model = '<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"><process id="p" /></definitions>';
    answer(path => {
        if (path.endsWith('/search')) return [200, { items: [{ processDefinitionKey: '2', version: 2 }] }];
        return path.endsWith('/xml') ? [200, model] : [409, { detail: 'COMP_UNMAPPED(book)' }];
    });
    const ask = async featureLevel => {
        const console = Object.assign(silentConsole(), { about: { featureLevel, clusterId: 'c1' } });
        const instance = { processInstanceKey: '9', processDefinitionId: 'p', processDefinitionKey: '1' };
        await askToMigrate(console, instance, { elements: new Map([['p', { children: [] }]]) });
        const find = node => (node.tag === 'input' ? node : node.children?.map(find).find(Boolean));
        return { values: console.question.values, input: find(console.question.view(console)) };
    };

    const earlier = await ask(5);
    assert.deepEqual([earlier.values.change.body.accept, earlier.input], [undefined, undefined]);
    const { values, input } = await ask(6);
    assert.deepEqual(values.change.body.accept, []);
    await input.props.onchange({ target: { value: 'COMP_UNMAPPED(book), ORDER' } });
    assert.deepEqual(values.change.body.accept, ['COMP_UNMAPPED(book)', 'ORDER']);
});

test('the fleet leaves the next page alone when it is left as soon as it has loaded', async () => {
    const paths = answer(() => [200, {}]);
    const console = { local: {} };
    await fleet.load({ get: async () => ({ items: [] }) }, console);
    Object.assign(console, { local: {}, data: {} });
    await new Promise(resolve => setTimeout(resolve));

    assert.deepEqual(console.local, {});
    assert.deepEqual(paths, []);
});
