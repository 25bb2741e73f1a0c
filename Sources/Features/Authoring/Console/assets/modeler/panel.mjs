// The panel beside the diagram: the selected element's properties, and all that a pointer can do, for keys.

import { isFlowNode, isSubProcess } from '../diagram/model.mjs';
import { spokenName } from '../diagram/scene.mjs';
import { contextOf, control } from '../editor/controls.mjs';
import { keyOfLinked, knownNames, linkWarning } from '../editor/links.mjs';
import { h } from '../element.mjs';
import { button, choice, field } from '../parts.mjs';
import { linkTo } from '../route.mjs';
import { t } from '../text.mjs';
import { align, alignments, isResizable, reroute, resize } from './arranging.mjs';
import { canReconnect, connect, connectionBetween, reconnect } from './building.mjs';
import { referred } from './document.mjs';
import { findButton, jobForm } from './job-form.mjs';
import { propertiesOf, setProperty } from './properties.mjs';
import { remove } from './removing.mjs';

/** Opens the form or decision that an element links, with a way back. */
function linkButton({ console, draft }, element, { link: kind, value: id }, isMissing) {
    const key = () => keyOfLinked(console.data.drafts, { kind, id }, draft.tenantId);
    const open = () => console.go(linkTo('editor', key(), { from: draft.key, step: element }));
    const isEditable = ['form', 'decision'].includes(kind) && /^[^=\s]\S*$/.test(id);
    return isEditable && button(t(`link.${isMissing ? 'create' : 'edit'}-${kind}`), open, { kind: 'plain' });
}

function controls(modeler, id) {
    const { data } = modeler.console;
    const jobs = data.catalogue?.jobs;
    const properties = propertiesOf(modeler.session.document, id, jobs);
    const parts = modeler.session.document.tags.get(id)?.children ?? [];
    const inner = parts.filter(tag => /Definition$|Loop|Expression$/.test(tag.name));
    const context = contextOf(modeler.draft, [id, ...inner.map(tag => tag.get('id'))], properties);
    return properties.map(property => {
        const { name, link: kind, value } = property;
        const set = (next, isTyping) =>
            modeler.edit(document => setProperty(document, id, name, next, jobs), isTyping && `${id} ${name}`);
        const isOwn = kind === 'process' && modeler.draft.ids.includes(value);
        const warning = kind && !isOwn && linkWarning(data, { kind, id: value });
        const view = h(
            'div',
            { key: name },
            control({ ...property, suggestions: kind && knownNames(data, kind) }, set, context),
            warning && h('p', { class: 'panel-warning' }, warning),
            kind && linkButton(modeler, id, property, Boolean(warning)),
            name === 'work' && findButton(modeler, id),
        );
        return [view, name === 'job-type' && jobForm(modeler, id)];
    });
}

function labelOf(document, element) {
    const end = id => document.element(referred(id))?.name ?? id;
    const ends = element.family === 'connection' ? ` (${end(element.source)} → ${end(element.target)})` : '';
    return spokenName(element) + (ends || (element.name || isFlowNode(element) ? '' : `: ${element.id}`));
}

/** A choice that does nothing before it is confirmed, so that arrow keys can go through it. */
function connectForm({ session: { document }, edit }, element) {
    const targets = document.shapes.filter(shape => connectionBetween(document, element, shape.element));
    const onsubmit = event => {
        event.preventDefault();
        const { value } = event.target.elements.target;
        edit(next => connect(next, element.id, value));
    };
    const options = targets.map(({ element: one }) => h('option', { value: one.id }, labelOf(document, one)));
    return (
        targets.length > 0 &&
        h(
            'form',
            { class: 'panel-row', key: 'connect', onsubmit },
            field(t('modeler.connect-to'), h('select', { name: 'target' }, options)),
            h('button', { class: 'button' }, t('modeler.connect')),
        )
    );
}

function endChoices({ session: { document }, edit }, flow) {
    const endChoice = end => {
        const ends = document.shapes.filter(({ element }) => canReconnect(document, flow, end, element.id));
        const options = ends.map(({ element }) => [element.id, labelOf(document, element)]);
        const change = id => edit(next => reconnect(next, flow.id, end, id));
        return options.length > 0 && choice(t(`modeler.${end}`), referred(flow[end]), options, change);
    };
    return h('div', { class: 'panel-fields', key: 'ends' }, ['source', 'target'].map(endChoice));
}

function alignButtons({ session: { selection }, edit }) {
    const way = name => button(t(`align.${name}`), () => edit(document => align(document, selection, name)));
    const ways = h('div', { class: 'actions' }, Object.keys(alignments).map(way));
    return h('fieldset', { key: 'align' }, h('legend', null, t('modeler.align')), ways);
}

function sizeFields({ edit }, shape) {
    const input = (name, axis) => {
        const by = value => ({ x: 0, y: 0, [axis]: Math.min(Number(value) || shape[name], 20_000) - shape[name] });
        const onchange = ({ target }) => edit(document => resize(document, shape.element.id, by(target.value)));
        return field(t(`modeler.${name}`), h('input', { type: 'number', step: 10, value: shape[name], onchange }));
    };
    return h('div', { class: 'panel-row', key: 'size' }, input('width', 'x'), input('height', 'y'));
}

function details(modeler, element) {
    const { document } = modeler.session;
    const shape = document.plane.shapes.get(element.id);
    const process = referred(element.processID);
    return [
        controls(modeler, element.id),
        document.element(process) &&
            h('fieldset', { key: 'process' }, h('legend', null, t('element.process')), controls(modeler, process)),
        shape && isResizable(shape) && sizeFields(modeler, shape),
        shape && connectForm(modeler, element),
        element.family === 'connection' && endChoices(modeler, element),
    ];
}

export function panel(modeler) {
    const { document, selection } = modeler.session;
    const drawn = [...document.shapes, ...document.edges].map(({ element }) => element);
    const whole = document.element(referred(document.plane.element));
    const element = selection.length > 1 ? undefined : (document.element(selection[0]) ?? whole);
    const isClosed = isSubProcess(element) && document.plane.shapes.get(element.id)?.isExpanded === false;
    const options = [['', whole ? spokenName(whole) : '–'], ...drawn.map(one => [one.id, labelOf(document, one)])];
    const chosen = drawn.some(one => one.id === selection[0]) ? selection[0] : '';
    return h(
        'section',
        { class: 'modeler-panel', 'aria-label': t('modeler.properties') },
        choice(t('modeler.element'), chosen, options, id => modeler.select(id ? [id] : [])),
        h(
            'div',
            { class: 'actions' },
            selection.length > 0 && button(t('modeler.delete'), () => modeler.edit(next => remove(next, selection))),
            element?.family === 'connection' &&
                button(t('modeler.reroute'), () => modeler.edit(next => reroute(next, element.id))),
            isClosed && button(t('modeler.open'), () => modeler.show(element.id)),
        ),
        selection.length > 1 && alignButtons(modeler),
        element
            ? h(
                  'div',
                  { key: element.type === 'process' ? 'process' : 'element', class: 'panel-fields' },
                  details(modeler, element),
              )
            : h('p', { class: 'none' }, t('modeler.select')),
        h(
            'details',
            { class: 'more', key: 'keys' },
            h('summary', null, t('modeler.key-title')),
            h('p', { id: 'modeler-keys' }, t('modeler.keys')),
        ),
    );
}
