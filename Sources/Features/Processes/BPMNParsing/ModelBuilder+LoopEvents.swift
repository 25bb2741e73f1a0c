import BPMNModel

/// Events that a multi-instance activity throws by itself when its instances complete.
extension ModelBuilder {
    mutating func readLoopEvents(_ marker: Int) -> [LoopEvent] {
        let behavior = self.tree.attribute("behavior", of: marker) ?? "All"
        switch behavior {
        case "All": return []
        case "None": return self.readLoopEvent("noneBehaviorEventRef", .each, of: marker)
        case "One": return self.readLoopEvent("oneBehaviorEventRef", .first, of: marker)
        case "Complex":
            let definitions = self.tree.children(of: marker, .bpmn, "complexBehaviorDefinition")
            if definitions.isEmpty { self.reportLoopEvent(at: marker, "'complexBehaviorDefinition'", got: "none") }
            return definitions.flatMap { self.readComplexBehavior($0) }
        default:
            self.reportLoopEvent(at: marker, "'None', 'One', 'All' or 'Complex' as 'behavior'", got: quoted(behavior))
            return []
        }
    }

    private mutating func readLoopEvent(
        _ attribute: String,
        _ occasion: LoopEvent.Occasion,
        of marker: Int
    ) -> [LoopEvent] {
        guard let reference = self.reference(attribute, of: marker) else {
            self.reportLoopEvent(at: marker, "an event in '\(attribute)'", got: "none")
            return []
        }
        guard let node = self.eventDefinition(reference) else {
            self.reportDangling(attribute, reference, kind: "an event definition of this file", at: marker)
            return []
        }
        return self.thrownEvent(node, at: marker).map { [LoopEvent(occasion, $0)] } ?? []
    }

    private mutating func readComplexBehavior(_ node: Int) -> [LoopEvent] {
        let condition = self.condition("condition", of: node, example: "=numberOfCompletedInstances = 3")
        guard let event = self.tree.children(of: node, .bpmn, "event").first else {
            self.reportLoopEvent(at: node, "an event to throw", got: "none")
            return []
        }
        guard let definitions = self.eventDefinitions(in: event) else { return [] }
        if definitions.isEmpty { self.reportLoopEvent(at: event, "an event definition", got: "none") }
        let events = definitions.compactMap { self.thrownEvent($0, at: event) }
        return condition.map { condition in events.map { LoopEvent(.when(condition), $0) } } ?? []
    }

    /// Reads what a throwing event would throw by this definition.
    private mutating func thrownEvent(_ definition: Int, at node: Int) -> EventDefinition? {
        let kind = String(self.tree[definition].name.dropLast("EventDefinition".count))
        guard kind == "signal" || kind == "escalation", let row = Self.eventTable[kind] else {
            self.reportLoopEvent(at: node, "a signal or an escalation to throw", got: quoted(kind))
            return nil
        }
        let event = Element(id: "", kind: .intermediateThrowEvent)
        var context = ElementContext(node: node, element: event, place: event.kind, extensions: [:])
        row.read(&self, &context, definition)
        return context.element.event
    }

    private mutating func reportLoopEvent(at node: Int, _ expected: String, got: String) {
        self.report(
            .loopEvent,
            at: node,
            "This needs \(expected) of the multi-instance marker, but has \(got).",
            advice: "Say what is thrown when an instance completes, or remove 'behavior'."
        )
    }
}
