// How properties are read from and written to the XML of a model.

import { childOf, childrenOf } from './document.mjs';
import { prune } from './kinds.mjs';

export const extensions = 'bpmn:extensionElements';
const itself = tag => tag;

/** An attribute of the tag at the end of a path. */
export const attribute = (name, path = [], start = itself) => ({
    get: tag => childOf(start(tag), ...path)?.get(name) ?? '',
    set(tag, value, document) {
        const holder = document.ensure(start(tag), ...path);
        holder.set(name, value || undefined);
        prune(holder, start(tag));
    },
});
export const setting = (tagName, name, start) => attribute(name, [extensions, `zeebe:${tagName}`], start);

export const content = (name, start = itself) => ({
    get: tag => childOf(start(tag), name)?.text ?? '',
    set(tag, value, document) {
        const holder = document.ensure(start(tag), name);
        holder.text = value;
        if (value === '') holder.remove();
    },
});

export const flag = (name, usual) => ({
    control: 'flag',
    get: tag => (tag.get(name) === undefined ? usual : ['true', '1'].includes(tag.get(name))),
    set: (tag, value) => tag.set(name, value),
});

/** Rows of two attributes. Rows that stay keep their other attributes. */
export function pairs(listName, rowName, columns, isListed = () => true) {
    const rows = (tag, jobs) =>
        childrenOf(childOf(tag, extensions, listName), rowName).filter(row => isListed(row, tag, jobs));
    return {
        control: 'pairs',
        get: (tag, _, jobs) => rows(tag, jobs).map(row => columns.map(name => row.get(name) ?? '')),
        set(tag, { index, values }, document, jobs) {
            const list = document.ensure(tag, extensions, listName);
            const row = rows(tag, jobs)[index] ?? document.create(list, rowName);
            if (values) columns.forEach((name, column) => row.set(name, values[column]));
            else row.remove();
            prune(list, tag);
        },
    };
}
