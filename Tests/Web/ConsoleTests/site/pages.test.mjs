// What pages compute before they show it. Run with: node --test Tests/Web/ConsoleTests/site/

import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';

import { load } from './site.mjs';

const {
    counted,
    distance,
    duration,
    shortCount,
    total,
} = await load('figures.mjs');
const { parseModel } = await load('diagram/model.mjs');
const { expectedWord } = await load('pages/bulk.mjs');
const { byCause, messagePattern } = await load('pages/causes.mjs');
const { commonElements } = await load('pages/changes.mjs');
const { affected } = await load('pages/incidents.mjs');
const { isAllSelected } = await load('pages/instances.mjs');
const { instanceFilter } = await load('pages/selection.mjs');
const { kindOf, typedObject } = await load('pages/variables.mjs');
const { linkTo, linkWith, parseRoute } = await load('route.mjs');
const { chooseLanguage, t } = await load('text.mjs');

afterEach(() => chooseLanguage(['en']));

test('an address is read as it was made, whatever stands in it', () => {
    const query = { search: 'name = "a&b#c"', state: 'all' };

    assert.deepEqual(parseRoute(linkTo('instances', undefined, query)), { page: 'instances', key: undefined, query });
    assert.deepEqual(parseRoute(linkTo('instance', 'a/b')), { page: 'instance', key: 'a/b', query: {} });
    assert.deepEqual(parseRoute(''), { page: '', key: undefined, query: {} });
    assert.equal(parseRoute('#/instance/%zz').key, '%zz');
});

test('a filter that is taken away leaves the address', () => {
    const route = parseRoute('#/instances?state=all&process=order');

    assert.equal(linkWith(route, { process: '', state: undefined }), '#/instances');
});

test('the address of the instances page becomes a filter of the API', () => {
    assert.deepEqual(instanceFilter({}), { state: { $in: ['ACTIVE', 'SUSPENDED'] } });
    assert.deepEqual(instanceFilter({ state: 'all', process: 'order', version: '2', incident: 'true' }), {
        processDefinitionId: 'order',
        processDefinitionVersion: 2,
        hasIncident: true,
    });
    assert.deepEqual(instanceFilter({ state: 'completed', element: 'task' }), {
        state: 'COMPLETED',
        elementId: 'task',
        elementInstanceState: 'ACTIVE',
    });
});

test('a search is for a key, for a variable, or for the beginning of a business id', () => {
    const search = text => instanceFilter({ search: text });

    assert.deepEqual(search('2251799813685249').$or[0], { processInstanceKey: '2251799813685249' });
    assert.deepEqual(search('total = 40').variables, [{ name: 'total', value: '40' }]);
    assert.deepEqual(search('city=Köln').variables, [{ name: 'city', value: '"Köln"' }]);
    assert.deepEqual(search('A-10*').businessId, { $like: 'A-10\\**' });
});

test('values are JSON where they can be, and texts otherwise', () => {
    assert.deepEqual(['7', '"7"', 'seven', 'true', '[1]', '{"a":1}', 'null'].map(kindOf), [
        'number',
        'string',
        'string',
        'boolean',
        'list',
        'object',
        'null',
    ]);
    assert.equal(typedObject(' ').text, '{}');
    assert.equal(typedObject('{"a":[1]}').text, '{"a":[1]}');
    for (const text of ['{"a":', '[1]', 'null', '7']) assert.equal(typedObject(text), undefined, text);
});

test('incidents with the same cause are one, the most frequent first', () => {
    const incident = (elementId, errorMessage, creationTime) => ({
        processDefinitionId: 'order',
        elementId,
        errorType: 'JOB_NO_RETRIES',
        errorMessage,
        creationTime,
    });

    const items = [
        incident('ship', 'no route', '2027-01-01'),
        incident('pay', 'order 17 is gone', '2027-01-02'),
        incident('pay', 'order 18 is gone', '2027-01-03'),
    ];
    const causes = byCause({ items, page: { totalItems: 3 } });

    assert.deepEqual(
        causes.map(cause => [cause.first.elementId, cause.incidents.length, cause.isSameMessage]),
        [
            ['pay', 2, false],
            ['ship', 1, true],
        ],
    );
    assert.equal(causes[0].latest, '2027-01-03');
    assert.deepEqual(
        causes.map(cause => affected(cause).errorMessage),
        [{ $like: 'order * is gone' }, 'no route'],
    );
    assert.deepEqual(
        byCause({ items, page: { totalItems: 9 } }).map(cause => total(cause.size)),
        ['2+', '1+'],
    );
});

test('a pattern for messages has their own wildcards escaped, and stays within what the API takes', () => {
    assert.equal(messagePattern('7 * 6 = 42? C:\\a'), '* \\* * = *\\? C:\\\\a');

    const many = messagePattern('1,'.repeat(100));
    assert.equal(many.match(/\*/g).length, 32);
    assert.ok(many.endsWith(',*'));
    assert.ok(new TextEncoder().encode(messagePattern('語'.repeat(5_000))).length <= 2_048);
});

test('who changes more than twenty instances types their number, or "all" if nobody counted them', () => {
    const word = (operationsTotalCount, hasMoreTotalItems = false) =>
        expectedWord({ operationsTotalCount, hasMoreTotalItems });

    assert.deepEqual([word(20), word(21), word(10_000, true)], [undefined, '21', 'all']);
});

test('all instances are selected only as long as the filter is the same', () => {
    const isSelected = (allOf, filter) => isAllSelected({ local: { allOf }, data: { filter } });

    assert.deepEqual([isSelected('a', 'a'), isSelected('a', 'b'), isSelected(undefined, 'a')], [true, false, false]);
});

test('times and numbers are short', () => {
    assert.deepEqual([0, 850, 61_000, 7_500_000, 86_400_000].map(duration), [
        '0 ms',
        '850 ms',
        '1 min 1 s',
        '2 h 5 min',
        '1 d',
    ]);
    assert.deepEqual([0, 999, 1_250, 15_999, 3_000_000].map(shortCount), ['0', '999', '1.2k', '15k', '3M']);
    assert.equal(distance(0, 125_000), '2 min ago');
    assert.equal(distance(7_200_000, 0), 'in 2 h');
    assert.equal(distance(1_000, 0), 'now');
});

test('texts are in the language of the reader, with the form that fits the number', () => {
    assert.equal(counted('incidents.instances', { totalItems: 1 }), '1 instance');
    chooseLanguage(['fr', 'de-AT', 'en']);
    assert.equal(counted('incidents.instances', { totalItems: 2, hasMoreTotalItems: true }), '2+ Instanzen');
    chooseLanguage(['fr']);
    assert.equal(t('page.tasks'), 'Tasks');
});

test('versions of a process have in common what has the same id and type', () => {
    const model = content =>
        parseModel(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
            <process id="p">${content}</process><process id="other"><task id="elsewhere" /></process></definitions>`);
    const flow = '<sequenceFlow id="f" sourceRef="a" targetRef="s" />';
    const inner = '<subProcess id="s"><userTask id="b" /></subProcess>';

    const common = commonElements(
        model(`<task id="a" /><task id="gone" />${flow}${inner}`),
        model(`<userTask id="a" /><task id="new" />${flow}${inner}`),
        'p',
    );

    assert.deepEqual(common.map(item => item.sourceElementId).sort(), ['b', 'f', 's']);
});
