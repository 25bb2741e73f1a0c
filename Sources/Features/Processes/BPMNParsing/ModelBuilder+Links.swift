import BPMNModel

/// Links: flows that are not drawn. In the model they are flows like all others.
extension ModelBuilder {
    mutating func readLinkEvent(_ context: inout ElementContext, _ node: Int) {
        guard let name = self.tree.attribute("name", of: node), !name.isEmpty else {
            return self.report(
                .linkName,
                at: node,
                "Expected a link with a name, but got none.",
                advice: "Give both ends of the link the same name."
            )
        }
        context.element.event = .link(LinkDefinition(name: name))
    }

    private struct LinkEnd: Hashable {
        var scope: Int?
        var link: LinkDefinition
    }

    /// Adds a flow from each link throw event to its catch event.
    mutating func joinLinks() {
        var targets: [LinkEnd: Int] = [:]
        for (index, element) in self.draft.elements.enumerated() where element.kind == .intermediateCatchEvent {
            guard case .link(let link)? = element.event else { continue }
            self.checkLinkFlows(of: element, element.incoming, "incoming", at: index)
            let end = LinkEnd(scope: element.parent, link: link)
            if targets[end] == nil {
                targets[end] = index
            } else {
                self.report(
                    .linkDuplicate,
                    at: self.draft.elementNodes[index],
                    "Expected each link to be caught once in a scope, but got \(quoted(link.name)) again.",
                    advice: "Give the link another name, or keep one of the catch events."
                )
            }
        }
        for (index, element) in self.draft.elements.enumerated() where element.kind == .intermediateThrowEvent {
            guard case .link(let link)? = element.event else { continue }
            self.checkLinkFlows(of: element, element.outgoing, "outgoing", at: index)
            if let target = targets[LinkEnd(scope: element.parent, link: link)] {
                self.appendLink(from: index, to: target)
            } else if element.parent.map({ !self.draft.incompleteElements.contains($0) }) ?? true {
                self.report(
                    .linkTarget,
                    at: self.draft.elementNodes[index],
                    "Expected a catch event for the link \(quoted(link.name)) in the same scope, but got none.",
                    advice: "Add an intermediate catch event with this link, or correct the name."
                )
            }
        }
    }

    private mutating func checkLinkFlows(of element: Element, _ flows: [Int], _ direction: String, at index: Int) {
        guard let flow = flows.first else { return }
        self.report(
            .linkFlow,
            at: self.draft.elementNodes[index],
            "Expected no \(direction) flow on this end of a link, but got \(quoted(self.draft.flows[flow].id)).",
            advice: "Remove the flow: the link is there in its place."
        )
    }

    private mutating func appendLink(from source: Int, to target: Int) {
        let flow = self.draft.flows.count
        // No id in a file has a colon.
        let id = "link:" + self.draft.elements[source].id
        self.draft.flows.append(SequenceFlow(id: id, source: source, target: target))
        self.draft.flowNodes.append(self.draft.elementNodes[source])
        self.draft.elements[source].outgoing.append(flow)
        self.draft.elements[target].incoming.append(flow)
    }
}
