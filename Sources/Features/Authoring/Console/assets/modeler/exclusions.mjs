// The properties that make a user task an approval, and keep people from it.
// properties.mjs explains the rows.

import { t } from '../text.mjs';
import { childOf } from './document.mjs';
import { prune } from './kinds.mjs';
import { attribute, extensions } from './settings.mjs';

/** @typedef {import('./tree.mjs').Tag & {parent?: Tag}} Tag */

const path = [extensions, 'thalweg:exclude'];

/** @param {Tag} tag @param {string} name @returns {string[]} */
const wordsOf = (tag, name) => attribute(name, path).get(tag).split(/[\s,]+/).filter(Boolean);

/**
 * A checkbox for one word of an attribute.
 * @param {string} name
 * @param {string} word
 */
const wordFlag = (name, word) => ({
    control: 'flag',
    /** @param {Tag} tag */
    get: tag => wordsOf(tag, name).includes(word),
    /** @param {Tag} tag @param {boolean} isSet @param {object} document */
    set(tag, isSet, document) {
        const others = name === 'approvers' ? wordsOf(tag, name).filter(other => other !== word) : [];
        attribute(name, path).set(tag, [...others, ...(isSet ? [word] : [])].join(', '), document);
    },
});

const approval = {
    control: 'flag',
    /** @param {Tag} tag */
    get: tag => Boolean(childOf(tag, extensions, 'thalweg:approval')),
    /** @param {Tag} tag @param {boolean} isSet @param {any} document */
    set(tag, isSet, document) {
        const mark = document.ensure(tag, extensions, 'thalweg:approval');
        if (!isSet) prune(mark, tag);
    },
};

/** @param {Tag} tag @returns {Tag} */
const processOf = tag => (tag.name === 'process' || !tag.parent ? tag : processOf(tag.parent));

/** @param {Tag} tag of a user task @param {{tags: Map<string, Tag>}} document */
export function exclusionRows(tag, document) {
    const listed = wordsOf(tag, 'approvers');
    /** @type {Tag[]} */
    const offered = listed.includes('*') ? [] : processOf(tag).descendants();
    const others = offered.filter(other => other.name === 'userTask' && other !== tag).map(other => other.get('id'));
    // A task that was deleted stays in the list, so that it can be cleared.
    const ids = [...new Set([...others, ...listed])].filter(id => id !== '*');
    return [
        ['approval', undefined, approval],
        ['exclude-requester', undefined, wordFlag('requester', 'true')],
        ['exclude-approvers', undefined, wordFlag('approvers', '*')],
        ...ids.map(id => {
            const label = t('property.exclude-approver', { name: document.tags.get(id)?.get('name') || id });
            return [`exclude:${id}`, undefined, { ...wordFlag('approvers', id), label }];
        }),
    ];
}
