// The console as a server assembles it from the shell and the features' folders: see ConsoleSite.swift.

import { webcrypto } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

// Browsers have this global, but Debian 12's Node.js 18 does not.
globalThis.crypto ??= webcrypto;

const sources = fileURLToPath(new URL('../../../../Sources/', import.meta.url));

/** Each folder with files of the site. */
export const folders = [
    'Web/Console/Site',
    ...readdirSync(join(sources, 'Features'))
        .sort()
        .map(feature => `Features/${feature}/Console`),
]
    .map(folder => join(sources, folder))
    .filter(existsSync);

/** The pages of the manual that the console shows, by their path in the site. */
export const manualPages = new Map(
    ['runbook.md', 'reference/bundles.md', 'reference/jobs.md'].map(name => [
        `assets/${name}`,
        join(sources, '../docs', name),
    ]),
);

export const pathsIn = folder =>
    readdirSync(folder, { recursive: true }).filter(path => /^(index\.html|assets\/.*\.\w+)$/.test(path));

/** @returns {Map<string, string>} the text of every file, by its path in the site */
export function assemble() {
    const texts = new Map(
        folders.flatMap(folder => pathsIn(folder).map(path => [path, readFileSync(join(folder, path), 'utf8')])),
    );
    const names = folder =>
        [...texts.keys()]
            .filter(path => path.startsWith(`assets/${folder}/`))
            .map(path => path.slice('assets/'.length))
            .sort();
    for (const folder of ['menu', 'texts']) {
        const imports = names(folder).map((name, index) => `import * as m${index} from '../${name}';\n`);
        const list = imports.map((_, index) => `m${index}`).join(', ');
        texts.set(`assets/all/${folder}.mjs`, `${imports.join('')}export default [${list}];\n`);
    }
    const page = texts.get('index.html');
    const links = ['all', 'menu', 'texts', 'css']
        .flatMap(names)
        .filter(name => !page.includes(`"assets/${name}"`))
        .map(name => `<link rel="${name.endsWith('.css') ? 'stylesheet' : 'modulepreload'}" href="assets/${name}">\n`);
    return texts.set('index.html', page.replace('<script ', `${links.join('')}<script `));
}

let copy;

/** The URL of a temporary folder with the assembled site, in which modules find each other. */
export function siteFolder() {
    if (!copy) {
        copy = mkdtempSync(join(tmpdir(), 'thalweg-console-'));
        process.on('exit', () => rmSync(copy, { recursive: true }));
        for (const [path, text] of assemble()) {
            mkdirSync(dirname(join(copy, path)), { recursive: true });
            writeFileSync(join(copy, path), text);
        }
    }
    return pathToFileURL(`${copy}/`);
}

/** Imports a module by its path below `assets/`. */
export const load = name => import(new URL(`assets/${name}`, siteFolder()));
