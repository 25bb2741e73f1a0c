// Numbers, times and typed fields in the reader's locale and zone.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { load } from './site.mjs';

const { declaredForm } = await load('declared.mjs');
const { serialized } = await load('json.mjs');
const { chooseZone, localText, localTime, numberText, readNumber, withOffset } = await load('locale.mjs');
const { parseOutline } = await load('outline.mjs');
const { chooseLanguage } = await load('text.mjs');
const { conditionOf } = await load('variable-filter.mjs');

function speak(locale) {
    Object.defineProperty(globalThis, 'navigator', { value: { languages: [locale] }, configurable: true });
    chooseLanguage([locale]);
}

const valuesOf = (fields, typed) => ({ ...Object.fromEntries(fields.map(one => [one.name, one.value])), ...typed });

test('a number is read as the locale writes it, or refused', () => {
    const cases = {
        de: { '1.500': '1500', '12,50': '12.50', '-1.234.567,8': '-1234567.8', ',5': '0.5', '1,500': '1.500' },
        en: { '1.500': '1.500', '1,500': '1500', ' +007 ': '7', '1e3': '1e3', '5.': '5' },
        'de-CH': { "1'500.25": '1500.25' },
    };
    const refused = { de: ['1.5', '0.500', '1.50,0', '1,2,3', '.500', '1,500.5'], en: ['1,5', '12,50', '1.500,5'] };
    for (const [locale, pairs] of Object.entries(cases)) {
        speak(locale);
        for (const [typed, json] of Object.entries(pairs)) assert.equal(readNumber(typed), json, `${locale} ${typed}`);
        for (const typed of ['', '-', 'e5', '0x10', ...(refused[locale] ?? [])]) {
            assert.equal(readNumber(typed), undefined, `${locale} ${typed}`);
        }
    }
});

test('what Intl writes is read back, and no digit is lost', () => {
    let seed = 1;
    for (const locale of ['de', 'de-AT', 'de-CH', 'en', 'en-IN', 'en-ZA']) {
        speak(locale);
        for (let round = 0; round < 300; round += 1) {
            seed = (seed * 48_271) % 2_147_483_647;
            const number = (seed % 2 ? -seed : seed % 100_000) / 10 ** (round % 4);
            assert.equal(Number(readNumber(number.toLocaleString(locale))), number, `${locale} ${number}`);
        }
        const long = '12345678901234567890.123456789012';
        assert.equal(readNumber(numberText(long, { isGrouped: true })), long);
    }
});

test('times are entered and shown in the chosen zone, also when its clocks change', () => {
    chooseZone('Europe/Berlin');
    assert.equal(localText(Date.parse('2027-07-01T10:00Z')), '2027-07-01T12:00');
    assert.equal(localTime('2027-03-28T02:30'), Date.parse('2027-03-28T01:30Z'));
    assert.equal(withOffset('2027-10-31T02:30'), '2027-10-31T02:30+02:00');
    assert.equal(withOffset('2027-10-31T03:30'), '2027-10-31T03:30+01:00');
    chooseZone('America/St_Johns');
    assert.equal(withOffset('2027-01-01T00:00'), '2027-01-01T00:00-03:30');
    chooseZone(undefined);
});

test('inputs that are left alone stay exactly as they were', () => {
    speak('de');
    const given = {
        string: '""',
        number: '12345678901234567890.5',
        datetime: '"2027-01-01T10:00:07.5+05:00"',
        date: '"soon"',
        list: '[1.10]',
        any: '"42"',
        boolean: 'false',
    };
    const declarations = Object.keys(given).map(type => ({ name: type, type, isRequired: true, fallback: '"x"' }));
    const { fields, read } = declaredForm(declarations, given);
    const json = Object.entries(read(valuesOf(fields))).map(([name, value]) => [name, value.text]);
    assert.deepEqual(Object.fromEntries(json), given);
});

test('the inputs of a bundle are read by their types', () => {
    speak('de');
    chooseZone('Asia/Tokyo');
    const { inputs } = parseOutline(`<definitions><process><extensionElements>
        <input name="a" check="=value instance of number"/>
        <input name="b" check="=value instance of string" default='="test-"'/>
        <input name="c" check="=value instance of string and date and time(value) != null"/>
        <input name="d" check='=list contains(["date(value)", 2], value)'/>
        <input name="e" check="=value instance of string"/>
        </extensionElements></process></definitions>`);
    const { fields, read } = declaredForm(inputs);
    const typed = { 'declared a': '1.500', 'declared b': '', 'declared c': '2027-01-01T09:00', 'declared d': '2' };
    assert.equal(serialized(read(valuesOf(fields))), '{}');
    assert.equal(serialized(read(valuesOf(fields, typed))), '{"a":1500,"b":"","c":"2027-01-01T09:00:00+09:00","d":2}');
    assert.equal(fields[0].isValid('1.5'), false);
    chooseZone(undefined);
});

test('a filter finds a value as a number and as a text', () => {
    speak('de');
    assert.deepEqual(conditionOf('a', 'is', '1,5'), ['a', 'is', '1.5', '"1,5"']);
    assert.deepEqual(conditionOf('a', 'is', 'Müller'), ['a', 'is', '"Müller"']);
});

test('the inbox writes numbers and dates in one way, wherever they stand', async () => {
    const { valueText } = await load('form/values.mjs');
    const { contents } = await load('form/contents.mjs');
    const { markup } = await load('element.mjs');
    (await load('text.mjs')).chooseLanguage(['de']);
    (await load('locale.mjs')).chooseZone('Europe/Berlin');
    const shown = [
        ['1499.5', 'number', '1.499,5'],
        ['1499.5', 'figure', '1.499,5'],
        ['2030', 'figure', '2030'],
        ['3.10', 'text', '3.10'],
        ['2030-05-06', 'text', '06.05.2030'],
        ['2030-02-31', 'text', '2030-02-31'],
        ['2030-05-06T22:30Z', 'datetime', '07.05.2030, 00:30'],
        ['?1.5', 'number', '?1.5'],
    ];
    for (const [value, type, text] of shown) assert.equal(valueText(value, type), text);
    const link = { markup: '<a href="tel:\ue0000\ue001">\ue0000\ue001</a>', inserts: ['1499.5'], numberInserts: [0] };
    assert.match(markup(contents.html(link)), /href="tel:1499\.5".*>1\.499,5</);
});
