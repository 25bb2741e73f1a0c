// The modeler: palette, diagram and properties.

import { isSubProcess } from '../diagram/model.mjs';
import { spokenName } from '../diagram/scene.mjs';
import { drawnShape } from '../diagram/shapes.mjs';
import { dryRunCard } from '../editor/dry-run.mjs';
import { findings } from '../editor/feedback.mjs';
import { editorOf, tool, toolbar } from '../editor/history.mjs';
import { h, remembering } from '../element.mjs';
import { choice } from '../parts.mjs';
import { t } from '../text.mjs';
import { addAt, addTo, sizeOf } from './building.mjs';
import { ModelerCanvas } from './canvas.mjs';
import { copiedIDs, paste } from './clipboard.mjs';
import { around, isBand } from './geometry.mjs';
import { panel } from './panel.mjs';
import { remove } from './removing.mjs';

const palette = {
    event: ['startEvent', 'intermediateCatchEvent', 'intermediateThrowEvent', 'boundaryEvent', 'endEvent'],
    activity: [
        'serviceTask',
        'userTask',
        'scriptTask',
        'businessRuleTask',
        'callActivity',
        'subProcess',
        'transaction',
    ],
    gateway: ['exclusiveGateway', 'parallelGateway'],
    pool: ['participant'],
    lane: ['lane'],
    artifact: ['textAnnotation'],
    data: ['dataObjectReference'],
};
const paletteSymbols = {
    intermediateCatchEvent: ['timer'],
    intermediateThrowEvent: ['signal'],
    boundaryEvent: ['error'],
};

const canvases = new WeakMap();
const remembered = remembering();

/** Kept in the browser, so that it can be pasted into another model, also in another tab. */
const clipboardKey = 'modeler clipboard';

function modelerOf(console, draft) {
    const { session } = draft;
    const editor = editorOf(console, draft);
    const modeler = {
        ...editor,
        show: editor.redrawing(scope => session.show(scope)),
        canvas: () => canvases.get(session),
        selectAll: () => editor.select(session.document.shapes.filter(one => !isBand(one)).map(one => one.element.id)),
        /** @returns {boolean} whether anything was copied */
        copy() {
            const isEmpty = copiedIDs(session.document, session.selection).size === 0;
            try {
                if (!isEmpty) localStorage.setItem(clipboardKey, JSON.stringify(session.state));
                console.tell(t(isEmpty ? 'refusal.copy' : 'modeler.copied'));
                return !isEmpty;
            } catch {
                console.tell(t('editor.no-room'), true);
                return false;
            }
        },
        cut: () => modeler.copy() && editor.edit(next => remove(next, [...copiedIDs(next, session.selection)])),
        paste() {
            const copied = JSON.parse(localStorage.getItem(clipboardKey));
            if (copied) editor.edit(next => paste(next, copied));
            else console.tell(t('refusal.copy'));
        },
        open(id) {
            const shape = session.document.plane.shapes.get(id);
            if (isSubProcess(shape?.element) && !shape.isExpanded) return modeler.show(id);
            modeler.select([id]);
            return document.querySelector('.modeler-panel [data-property]')?.select();
        },
    };
    return modeler;
}

function icon(family, type) {
    const isRound = family === 'event' || family === 'gateway';
    const size = isRound ? { width: 34, height: 34 } : { width: { pool: 46, data: 24 }[family] ?? 40, height: 32 };
    const definitions = paletteSymbols[type] ?? [];
    const facts = { isInterrupting: true, isThrowing: type === 'intermediateThrowEvent', processID: 'p' };
    const box = `${size.width / 2 - 25} ${size.height / 2 - 20} 50 40`;
    const drawn = drawnShape({ ...size, isHorizontal: true, element: { family, type, definitions, ...facts } });
    return h('svg', { viewBox: box, 'aria-hidden': 'true' }, h('g', { class: 'element' }, drawn));
}

/** A click adds the element to the selected one. A drag drops it anywhere. */
function paletteButton(modeler, family, type) {
    const dropPoint = event =>
        event.currentTarget.hasPointerCapture(event.pointerId) && modeler.canvas().pointOf(event, false);
    const label = t(type === 'transaction' ? 'modeler.region' : `element.${type}`);
    return h(
        'button',
        {
            type: 'button',
            title: label,
            'aria-label': t('modeler.add', { element: label }),
            onpointerdown: event => event.currentTarget.setPointerCapture(event.pointerId),
            onpointermove: event => {
                const point = dropPoint(event);
                if (event.buttons) modeler.canvas().previewDrop(point && around(point, sizeOf(type)));
            },
            // With the capture, the end of a drag is a click as well.
            onclick: event => {
                const canvas = modeler.canvas();
                const point = event.detail > 0 && canvas.pointOf(event, false);
                const isHere =
                    event.detail === 0 ||
                    document.elementFromPoint(event.clientX, event.clientY)?.closest('button') ===
                        event.currentTarget;
                canvas.previewDrop();
                if (point) modeler.edit(next => addAt(next, type, point));
                else if (isHere) modeler.edit(next => addTo(next, type, modeler.session.selection[0]));
                if (event.detail > 0) canvas.svg.focus({ preventScroll: true });
            },
        },
        icon(family, type),
    );
}

function canvas(modeler, draft) {
    const { session } = modeler;
    const ids = (draft.report?.findings ?? []).map(finding => finding.elementId);
    const faulty = remembered(session, ids.join(' '), () => new Set(ids));
    const { model, plane } = session.document;
    return [
        h('svg', {
            key: 'canvas',
            class: 'canvas',
            role: 'application',
            tabindex: 0,
            'aria-label': t('modeler.canvas'),
            'aria-describedby': 'modeler-keys',
            isOpaque: true,
            mount: node => canvases.set(session, new ModelerCanvas(node, node.nextElementSibling, modeler)),
            changed: () => modeler.canvas().present({ model, plane, faulty, ...session.state }),
        }),
        h('svg', { key: 'above', class: 'over-canvas', 'aria-hidden': 'true', isOpaque: true }),
    ];
}

function planeChoice({ session: { document, scope }, show }) {
    const planes = new Set([...document.model.planes, document.plane]);
    const name = (plane, index) =>
        document.element(plane.element)
            ? spokenName(document.element(plane.element))
            : `${t('modeler.plane')} ${index + 1}`;
    const options = [...planes].map((plane, index) => [
        plane === document.plane ? scope : String(index),
        name(plane, index),
    ]);
    return planes.size > 1 && choice(t('modeler.plane'), scope, options, show);
}

const tools = modeler =>
    toolbar(
        modeler,
        tool(t('modeler.copy'), t('modeler.copy'), modeler.copy, modeler.session.selection.length === 0),
        tool(t('modeler.paste'), t('modeler.paste'), modeler.paste),
        tool(t('diagram.reduce'), '−', () => modeler.canvas().reduce()),
        tool(t('diagram.enlarge'), '+', () => modeler.canvas().enlarge()),
        tool(t('diagram.fit'), t('diagram.fit'), () => modeler.canvas().fit()),
        planeChoice(modeler),
    );

export function modelerView(console, draft) {
    const modeler = modelerOf(console, draft);
    const buttons = Object.entries(palette).map(([family, types]) =>
        types.map(type => paletteButton(modeler, family, type)),
    );
    return h(
        'div',
        { class: 'modeler', key: 'modeler', onkeydown: modeler.onkeydown },
        tools(modeler),
        h('div', { class: 'palette', role: 'group', 'aria-label': t('modeler.palette') }, buttons),
        h('div', { class: 'modeler-sheet' }, canvas(modeler, draft)),
        panel(modeler),
        findings(draft, finding => modeler.select([finding.elementId])),
        dryRunCard(draft, modeler.session.selection[0], {
            nameOf: id => modeler.session.document.tags.get(id)?.get('name'),
            close: modeler.redrawing(() => delete draft.trial),
        }),
    );
}
