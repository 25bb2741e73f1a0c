// Rules for the files of the site that a machine can check. Run with: node --test Tests/Web/ConsoleTests/site/

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { folders, load, pathsIn, siteFolder } from './site.mjs';

const { entryOf, fetchPage, fetchPanel, navigation, pageNamed, pageNames, panels } = await load('pages.mjs');
const { languages, texts } = await load('text.mjs');

const site = siteFolder();
const files = readdirSync(site, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry => new URL(`${entry.name}`, `file://${entry.parentPath ?? entry.path}/`));
const read = file => readFileSync(file, 'utf8');
const modules = files.filter(file => file.pathname.endsWith('.mjs'));

test('files and lines are not too long', () => {
    for (const file of files.filter(one => !one.pathname.includes('/assets/all/'))) {
        const lines = read(file).split('\n');
        assert.ok(lines.length <= 401, `${file.pathname} has ${lines.length} lines`);
        lines.forEach((line, index) => assert.ok(line.length <= 120, `${file.pathname}:${index + 1}`));
    }
});

test('nothing needs more than the strict policy for content allows', () => {
    const page = read(new URL('index.html', site));
    assert.doesNotMatch(page, /<style|\sstyle=|\son\w+=|<script(?![^>]*src=)/);
    for (const file of modules) {
        assert.doesNotMatch(
            read(file),
            /innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\(|new Function/,
        );
    }
    for (const file of files) {
        const addresses = read(file).match(/https?:\/\/[^\s'"`)]+/g) ?? [];
        // Names of XML vocabularies look like addresses.
        const vocabulary = /^(http:\/\/(www\.(w3|omg)\.org|camunda\.org\/schema)|https:\/\/www\.omg\.org\/spec)\//;
        const foreign = addresses.filter(address => !vocabulary.test(address));
        assert.deepEqual(foreign, [], file.pathname);
    }
});

test('every file that is named is there', () => {
    for (const file of modules) {
        for (const [, name] of read(file).matchAll(/from '(\.[^']+)'/g)) {
            assert.ok(existsSync(new URL(name, file)), `${file.pathname} names ${name}`);
        }
    }
    for (const [, name] of read(new URL('index.html', site)).matchAll(/(?:href|src)="([^"]+)"/g)) {
        assert.ok(existsSync(new URL(name, site)), name);
    }
});

test('the page asks at once for the modules that the overview needs, and for no others', () => {
    const needed = new Set(['assets/main.mjs', 'assets/pages/overview.mjs'].map(name => new URL(name, site).href));
    for (const file of needed) {
        for (const [, name] of read(new URL(file)).matchAll(/from '(\.[^']+)'/g)) needed.add(new URL(name, file).href);
    }
    const named = [...read(new URL('index.html', site)).matchAll(/"(assets\/[^"]+\.mjs)"/g)];
    assert.deepEqual(named.map(([, name]) => new URL(name, site).href).sort(), [...needed].sort());
    assert.ok(![...needed].some(file => file.includes('/diagram/')));
});

test('every page and panel has its module', async () => {
    for (const { name } of panels) assert.equal(typeof (await fetchPanel(name)).view, 'function', name);
    for (const name of pageNames) {
        await fetchPage(name);
        for (const part of ['title', 'load', 'view']) assert.equal(typeof pageNamed(name)[part], 'function', name);
    }
});

test('no two files have the same path', () => {
    const paths = folders.flatMap(pathsIn);
    assert.equal(new Set(paths).size, paths.length);
});

test('no page, key or text is declared twice', async () => {
    const entries = (await load('all/menu.mjs')).default.flatMap(menu => menu.pages ?? []);
    const keys = (await load('all/texts.mjs')).default.flatMap(Object.values).flatMap(Object.keys);
    for (const names of [entries.map(entry => entry.name), entries.flatMap(entry => entry.key ?? []), keys]) {
        assert.deepEqual(
            names.filter((name, index) => names.indexOf(name) !== index),
            [],
        );
    }
});

test('every page is in the menu, or belongs to one that is', () => {
    for (const name of pageNames) assert.ok(navigation.flat().includes(entryOf(name)), name);
});

test('every text is there in all languages, with the same values', () => {
    const values = text => new Set([...text.matchAll(/\{(\w+)/g)].map(match => match[1]));
    for (const [key, versions] of Object.entries(texts)) {
        assert.equal(versions.length, languages.length, key);
        const [first, ...others] = versions.map(values);
        for (const other of others)
            assert.ok(
                [...other].every(name => first.has(name)),
                key,
            );
    }
});

test('every text that a page names is there, and every text is named', () => {
    const sources = modules
        .filter(file => !file.pathname.includes('/texts/'))
        .map(read)
        .join('\n');
    const named = [...sources.matchAll(/'([a-z]+(?:\.[\w-]+)+|[a-z]+)'/g)].map(match => match[1]);
    for (const [, key] of sources.matchAll(/\bt\('([^']+)'/g)) assert.ok(texts[key], `there is no text '${key}'`);
    const beginnings = [...sources.matchAll(/`([a-z]+\.)\$\{/g)].map(match => match[1]);
    beginnings.push(...[...sources.matchAll(/\bword\('([\w-]+)'/g)].map(match => `${match[1]}.`));
    beginnings.push(...[...sources.matchAll(/\bstateSign\(.*?, '([a-z]+)'\)/g)].map(match => `${match[1]}.`));
    beginnings.push(...[...sources.matchAll(/\bgroup(?::| =) '([a-z]+)'/g)].map(match => `${match[1]}.`));
    const groups = ['state.', 'job.', 'node.', 'error.', 'operation.', 'advice.', 'problem.'];
    groups.push('placed.', 'severity.', 'alarm.', 'accounts.password-');
    for (const key of Object.keys(texts)) {
        const isUsed = named.includes(key) || [...beginnings, ...groups].some(beginning => key.startsWith(beginning));
        assert.ok(isUsed, `nothing names the text '${key}'`);
    }
});
