import BPMNModel

/// Links: flows that are not drawn. In the model they are flows like all others.
extension ModelBuilder {
    mutating func readLinkEvent(_ context: inout ElementContext, _ node: Int) {
        guard let name = self.tree.attribute("name", of: node), !name.isEmpty else {
            return self.report(
                .linkName,
                at: node,
                "The link has no name.",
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
                    "The link \(quoted(link.name)) is caught twice in one scope.",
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
                    "The link \(quoted(link.name)) has no catch event in the same scope.",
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
            "This end of a link cannot have an \(direction) flow, but has \(quoted(self.draft.flows[flow].id)).",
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
