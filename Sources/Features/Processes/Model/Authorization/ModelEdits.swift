import BPMNModel

/// The difference between two models in the terms of permissions. Adding, removing or editing a node in a sequence is
/// a change of that node alone. Everything that alters which node follows which is a change of the flow.
struct ModelEdits {
    /// Ids of the nodes that are added, removed or edited.
    let nodes: [String]
    let changesFlow: Bool

    init(from source: ProcessModel, to target: ProcessModel) {
        let removed = source.elements.dropFirst().filter { target.index(of: $0.id) == nil }
        let addedOrEdited = target.elements.dropFirst().filter { element in
            source.index(of: element.id).map { source.elements[$0].settings } != element.settings
        }
        nodes = (addedOrEdited + removed).map(\.id)
        var process = target.elements[0].settings
        (process.id, process.name) = (source.id, source.name)
        changesFlow =
            process != source.elements[0].settings
            || source.links(sharedWith: target) != target.links(sharedWith: source)
    }
}

private enum Link: Hashable {
    case flow(from: String, to: String, condition: ModelExpression?, isDefault: Bool)
    case position(of: String, scope: String?, host: String?)
}

extension ProcessModel {
    /// How often each link occurs, as if the steps that only this model has were not there.
    fileprivate func links(sharedWith other: ProcessModel) -> [Link: Int] {
        func isShared(_ index: Int) -> Bool { index == 0 || other.index(of: elements[index].id) != nil }
        func isSkipped(_ index: Int) -> Bool {
            let element = elements[index]
            return !isShared(index) && element.incoming.count == 1 && element.outgoing.count == 1
                && flows[element.outgoing[0]].condition == nil
        }
        var links: [Link: Int] = [:]
        // The content of a new sub-process counts as part of that node.
        for (index, element) in elements.enumerated().dropFirst() where !isSkipped(index) {
            guard isShared(index) || isShared(element.parent ?? 0) else { continue }
            let scope = element.parent.flatMap { $0 == 0 ? nil : elements[$0].id }
            let host = element.attachedTo.map { elements[$0].id }
            links[.position(of: element.id, scope: scope, host: host), default: 0] += 1
            for flow in element.outgoing {
                var next = flows[flow].target
                // A skipped step has one way in, so this cannot run into a cycle.
                while isSkipped(next) { next = flows[elements[next].outgoing[0]].target }
                let link = Link.flow(
                    from: element.id,
                    to: elements[next].id,
                    condition: flows[flow].condition,
                    isDefault: element.defaultFlow == flow
                )
                links[link, default: 0] += 1
            }
        }
        return links
    }
}

extension Element {
    /// The element without its position and connections in the model.
    fileprivate var settings: Element {
        var element = self
        (element.parent, element.attachedTo, element.defaultFlow) = (nil, nil, nil)
        (element.incoming, element.outgoing, element.children, element.boundaryEvents) = ([], [], [], [])
        return element
    }
}
