// Templates: bundles that work as they are, once their connections exist.

import { h } from '../element.mjs';
import { linkTo } from '../route.mjs';
import approval from '../templates/approval.mjs';
import exportQuery from '../templates/export-query.mjs';
import importFile from '../templates/import-file.mjs';
import mailReport from '../templates/mail-report.mjs';
import syncDatabases from '../templates/sync-databases.mjs';
import { t } from '../text.mjs';
import { stepsOf } from './outline.mjs';
import { icon, purposeOf, titleOf } from './purposes.mjs';

/**
 * @typedef {{name: string, text: () => string, opens?: (string | number)[] | string}} Template `opens` is the step or
 *     panel that is shown first
 * @type {Template[]}
 */
export const templates = [importFile, exportQuery, syncDatabases, mailReport, approval];

/** @type {(key: string) => Template | undefined} by the key in the editor's address */
export const templateOf = key => templates.find(({ name }) => key === `new-${name}`);

/** @type {(template: Template) => object} */
function tile({ name, text }) {
    const purposes = stepsOf(text()).map(({ action = '', value }) => purposeOf(action, value[action]));
    /** @param {import('./purposes.mjs').Purpose} purpose */
    const picture = purpose =>
        h('span', { class: `is-${purpose.section}`, title: titleOf(purpose) }, icon(purpose.icon));
    return h(
        'a',
        { class: 'card editor-tile template', href: linkTo('editor', `new-${name}`) },
        h('span', { class: 'template-steps', 'aria-hidden': 'true' }, purposes.map(picture)),
        h('strong', null, t(`template.${name}`)),
        h('span', null, t(`template.${name}-about`)),
    );
}

export const gallery = () =>
    h(
        'section',
        { class: 'gallery', key: 'gallery' },
        h('h2', null, t('steps.gallery')),
        h('div', { class: 'editor-tiles' }, templates.map(tile)),
    );
