import BPMNModel

/// Elements other than start events that instantiate a process.
extension ModelBuilder {
    mutating func readInstantiation(of context: inout ElementContext) {
        let isGateway = context.element.kind == .eventBasedGateway
        let isParallel = isGateway && self.tree.attribute("eventGatewayType", of: context.node) == "Parallel"
        if self.flag("instantiate", of: context.node, default: false) {
            context.element.instantiation = isParallel ? .allEvents : .anyEvent
        } else if isParallel {
            self.report(
                .instantiation,
                at: context.node,
                "A parallel event-based gateway must start instances, but this one lacks instantiate=\"true\".",
                advice: "Wait for several events in one catch event with 'parallelMultiple'."
            )
        }
    }

    /// An instantiating element must be placed like a start event, and its trigger must not depend on an instance.
    mutating func checkInstantiation(_ index: Int) {
        let element = self.draft.elements[index]
        guard element.instantiation != nil else { return }
        if element.parent != 0 || !element.incoming.isEmpty {
            let got = element.parent == 0 ? "has \(element.incoming.count) incoming flows" : "is in a sub-process"
            self.report(
                .instantiation,
                at: self.draft.elementNodes[index],
                "To start instances, \(element.kind.phrase) must be directly inside a process and have no incoming "
                    + "flows. This one \(got).",
                advice: "Remove instantiate=\"true\", or what leads to the element."
            )
        }
        if element.kind == .receiveTask, let hindrance = self.hindrance(toHappeningAt: index) {
            self.report(
                .instantiation,
                at: self.draft.elementNodes[index],
                "A receive task that starts instances must need only its message, but here is \(hindrance).",
                advice: "Remove it, or put a start event before the task."
            )
        }
        for target in element.outgoing.map({ self.draft.flows[$0].target }) where element.kind == .eventBasedGateway {
            self.checkEvent(at: target, behind: element)
        }
    }

    private mutating func checkEvent(at target: Int, behind gateway: Element) {
        let event = self.draft.elements[target]
        if self.draft.incompleteElements.contains(target) { return }
        for part in event.eventParts {
            if let name = part.publishedName {
                self.checkReadsNoVariables(name, at: self.draft.elementNodes[target])
                continue
            }
            self.report(
                .instantiation,
                at: self.draft.elementNodes[target],
                "\(quoted(gateway.id)) starts instances, so only messages and signals may follow it.",
                advice: "Use a start event for it."
            )
        }
    }

    /// The setting that would be skipped if the task or event were triggered as soon as it is created; nil if there is
    /// none.
    func hindrance(toHappeningAt index: Int) -> String? {
        let element = self.draft.elements[index]
        if element.listeners.contains(where: { $0.event == .start }) { return "a start listener" }
        if element.loop != nil { return "a loop marker" }
        if !element.inputMappings.isEmpty { return "an input mapping" }
        let waits = element.boundaryEvents.contains {
            if case .compensation? = self.draft.elements[$0].event { false } else { true }
        }
        return waits ? "a boundary event" : nil
    }
}
