// The properties of what Thalweg adds to BPMN: built-in jobs, service nodes, regions and typed data objects.
// properties.mjs explains the rows.

import { argumentRows } from './arguments.mjs';
import { childOf, childrenOf, referred } from './document.mjs';
import { prune } from './kinds.mjs';
import { attribute, content, extensions, flag, pairs, setting } from './settings.mjs';

const nodePath = [extensions, 'thalweg:serviceNode'];
const nodeOf = tag => childOf(tag, ...nodePath);
const mappingsOf = (tag, name) => childrenOf(childOf(tag, extensions, 'zeebe:ioMapping'), `zeebe:${name}`);
export const jobType = setting('taskDefinition', 'type');

/** A service node without a description has a fixed job type. */
export const isServiceNode = (_, tag) => Boolean(nodeOf(tag)) && !childOf(tag, extensions, 'zeebe:taskDefinition');

// MARK: Jobs

/** The built-in or plug-in job of a task, whichever label its type names. */
export const jobOf = (tag, jobs) => jobs.find(job => job.type === jobType.get(tag).split('@')[0]);

/** One attribute of the mapping whose other attribute is fixed. */
function mapping(name, [fixed, fixedValue], own) {
    const find = tag => mappingsOf(tag, name).find(row => row.get(fixed) === fixedValue);
    return {
        get: tag => find(tag)?.get(own) ?? '',
        set(tag, value, document) {
            const list = document.ensure(tag, extensions, 'zeebe:ioMapping');
            const row = find(tag) ?? document.create(list, `zeebe:${name}`, { [fixed]: fixedValue });
            row.set(own, value);
            if (value === '') row.remove();
            prune(list, tag);
        },
    };
}

/** The row for the result of a task's job. Its arguments have a form of their own. */
export const jobRows = (tag, jobs) =>
    jobOf(tag, jobs) ? [['result', () => true, mapping('output', ['source', '=result'], 'target')]] : [];

/** Whether a mapping is neither that result nor in that form. */
export function isOtherMapping(row, tag, jobs) {
    if (!jobOf(tag, jobs)) return true;
    return row.name === 'output' ? row.get('source') !== '=result' : !argumentRows(tag).some(one => one.row === row);
}

const workOf = (tag, _, jobs) => (isServiceNode(undefined, tag) ? 'service' : (jobOf(tag, jobs)?.type ?? 'worker'));

/** The settings of the earlier kind of work are removed. */
function setWork(tag, work, document, jobs) {
    if (jobOf(tag, jobs)) {
        for (const row of mappingsOf(tag, 'input')) if (/^with(\.|$)/.test(row.get('target'))) row.remove();
    }
    if (isServiceNode(undefined, tag)) nodeOf(tag).remove();
    if (work === 'service') {
        childOf(tag, extensions, 'zeebe:taskDefinition')?.remove();
        document.ensure(tag, ...nodePath).set('description', '');
    } else {
        jobType.set(tag, work === 'worker' ? '' : work, document);
    }
    prune(childOf(tag, extensions, 'zeebe:ioMapping'), tag);
}

export const workRow = [
    'work',
    element => element.type === 'serviceTask',
    { options: (_, jobs) => ['worker', 'service', ...jobs.map(job => job.type)], get: workOf, set: setWork },
];

// MARK: Service nodes and regions

const inNode = (tagName, name) => attribute(name, [`thalweg:${tagName}`], nodeOf);

const rule = {
    control: 'code',
    isFEEL: true,
    get: tag => childOf(nodeOf(tag), 'thalweg:selection', 'thalweg:rule')?.text ?? '',
    set(tag, text, document) {
        const selection = document.ensure(nodeOf(tag), 'thalweg:selection');
        content('thalweg:rule').set(selection, text, document);
        prune(selection, nodeOf(tag));
    },
};

/** The attribute stays when it is empty, or the node would be removed with it. */
const service = {
    link: 'service',
    get: tag => nodeOf(tag).get('description') ?? '',
    set: (tag, name) => nodeOf(tag).set('description', name),
};

const regionOf = tag => childOf(tag, extensions, 'thalweg:region');
const isRegion = (_, tag) => Boolean(regionOf(tag));
const locks = (_, tag) => ['serializable', 'exclusive'].includes(regionOf(tag)?.get('isolation'));
const regionAccess = name => attribute(name, [extensions, 'thalweg:access']);

/** The first word is the default. */
const regionWord = (name, words) => ({
    options: () => words,
    get: tag => regionOf(tag).get(name) ?? words[0],
    set: (tag, word) => regionOf(tag).set(name, word === words[0] ? undefined : word),
});

const isolation = {
    options: () => ['no-region', 'none', 'readCommitted', 'snapshot', 'serializable', 'exclusive'],
    get: tag => (regionOf(tag) ? (regionOf(tag).get('isolation') ?? 'none') : 'no-region'),
    set(tag, mode, document) {
        const region = document.ensure(tag, extensions, 'thalweg:region');
        region.set('isolation', mode);
        if (!locks(undefined, tag)) for (const name of ['readers', 'locking']) region.set(name, undefined);
        if (mode !== 'no-region') return;
        region.remove();
        childOf(tag, extensions, 'thalweg:access')?.remove();
        prune(region.parent, tag);
    },
};

// MARK: Data objects

const objectOf = (tag, document) => document.tags.get(referred(tag.get('dataObjectRef')));
const isData = (element, tag, document) => element.type === 'dataObjectReference' && Boolean(objectOf(tag, document));

/** Other data objects may share the item definition, so they keep theirs. */
const dataType = {
    link: 'type',
    get: (tag, document) =>
        document.tags.get(referred(objectOf(tag, document).get('itemSubjectRef')))?.get('structureRef') ?? '',
    set(tag, type, document) {
        const object = objectOf(tag, document);
        const id = referred(object.get('itemSubjectRef'));
        const users = document.root.descendants().filter(other => id && referred(other.get('itemSubjectRef')) === id);
        const own = users.length === 1 && document.tags.get(id);
        const item = own || document.create(document.root, 'bpmn:itemDefinition', { id: document.newID('Item') });
        item.set('structureRef', type);
        object.set('itemSubjectRef', type ? item.get('id') : undefined);
        if (!type) item.remove();
    },
};

const isList = flag('isCollection', false);

export const extensionRows = [
    ['service', isServiceNode, service],
    ['reads', isServiceNode, inNode('access', 'read')],
    ['writes', isServiceNode, inNode('access', 'write')],
    ['requirements', isServiceNode, pairs('thalweg:serviceNode', 'thalweg:requirement', ['name', 'value'])],
    ['selection-rule', isServiceNode, rule],
    ['selection-decision', isServiceNode, { ...inNode('selection', 'decision'), link: 'decision' }],
    ['providers', isServiceNode, inNode('selection', 'max')],
    ['on-empty', isServiceNode, inNode('selection', 'onEmpty')],
    ['failover', isServiceNode, inNode('selection', 'failover')],
    ['deadline', isServiceNode, inNode('deadline', 'due')],
    ['on-expire', (element, tag) => Boolean(childOf(nodeOf(tag), 'thalweg:deadline')), inNode('deadline', 'onExpire')],
    ['isolation', (element, tag) => element.type === 'transaction' || isRegion(element, tag), isolation],
    ['reads', isRegion, regionAccess('read')],
    ['writes', isRegion, regionAccess('write')],
    ['readers', locks, regionWord('readers', ['wait', 'preimage', 'reject'])],
    ['locking', locks, regionWord('locking', ['upfront', 'incremental'])],
    ['hazard', isRegion, regionWord('onHazard', ['compensate', 'bpmn'])],
    ['undo-order', isRegion, { ...regionWord('order', ['reverse', 'parallel']), group: 'undoing' }],
    ['data-type', isData, dataType],
    [
        'is-list',
        isData,
        {
            ...isList,
            get: (tag, document) => isList.get(objectOf(tag, document)),
            set: (tag, value, document) => isList.set(objectOf(tag, document), value || undefined),
        },
    ],
];

/** The name of a data object is its variable, wherever the file has it. */
export function setDataName(tag, name, document) {
    const object = tag.name === 'dataObjectReference' && objectOf(tag, document);
    if (object && object.get('name') !== undefined) object.set('name', name);
}
