// One model in the modeler: its history, its selection, and the plane that is shown.

import { History } from '../editor/history.mjs';
import { childOf, edited, ModelDocument } from './document.mjs';

export class ModelSession extends History {
    /** @throws {import('../diagram/xml.mjs').XMLError} */
    constructor(source) {
        super();
        this.enter({ source, scope: '0', selection: [] });
    }

    enter({ source, scope, selection }) {
        this.document = new ModelDocument(source, scope);
        const known = selection.filter(id => this.document.element(id));
        Object.assign(this, { source, scope, selection: known, series: undefined });
    }

    get state() {
        return { source: this.source, scope: this.scope, selection: this.selection };
    }

    /** Goes to the plane that shows the first element, if this one does not. */
    select(ids) {
        const { model, plane } = this.document;
        const shows = one => one.shapes.has(ids[0]) || one.edges.has(ids[0]);
        const index = shows(plane) ? -1 : model.planes.findIndex(shows);
        if (index >= 0) this.show(String(index));
        this.selection = ids.filter(id => model.elements.has(id));
    }

    /** @param {string} scope see `planeNamed` */
    show(scope) {
        this.enter({ source: this.source, scope, selection: [] });
    }

    /** @param {(document: ModelDocument) => string | string[] | undefined} operation */
    applied(operation) {
        const { source, selected } = edited(this.source, this.scope, operation);
        return { source, scope: this.scope, selection: selected ? [selected].flat() : this.selection };
    }

    hasStartForm(process) {
        const starts = this.document.tags.get(process)?.children.filter(tag => tag.name === 'startEvent') ?? [];
        return starts.some(tag => childOf(tag, 'bpmn:extensionElements', 'zeebe:formDefinition'));
    }
}
