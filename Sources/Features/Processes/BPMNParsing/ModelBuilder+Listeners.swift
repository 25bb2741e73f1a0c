import BPMNModel

/// `zeebe:executionListeners` and `zeebe:taskListeners`.
extension ModelBuilder {
    mutating func readListeners(of context: inout ElementContext) {
        for (list, name, isOfTask) in [
            (ModelExtension.executionListeners, "executionListener", false), (.taskListeners, "taskListener", true),
        ] {
            for node in context.extensions[list].map({ self.tree.children(of: $0, .zeebe, name) }) ?? [] {
                self.readListener(node, isOfTask: isOfTask, of: &context)
            }
        }
    }

    private mutating func readListener(_ node: Int, isOfTask: Bool, of context: inout ElementContext) {
        guard let event = self.readEvent(ofListener: node, isOfTask: isOfTask, at: context.element) else { return }
        // Task listeners get the task's headers.
        let own = self.tree.children(of: node, .zeebe, "taskHeaders").first.map { self.readHeaders($0) } ?? []
        let headers = isOfTask ? context.element.userTask?.headers ?? [] : own
        guard let job = self.readJob(node, headers: headers) else { return }
        if context.element.listeners.contains(where: { $0.event == event && $0.job.type == job.type }) {
            self.report(
                .listenerEvent,
                at: node,
                "Two listeners for '\(event.rawValue)' have the type \(quoted(job.type.text)).",
                advice: "Remove it, or give it another type."
            )
            return
        }
        context.element.listeners.append(Listener(event: event, job: job))
    }

    private mutating func readEvent(ofListener node: Int, isOfTask: Bool, at element: Element) -> Listener.Event? {
        let text = self.tree.attribute("eventType", of: node) ?? ""
        let known = Listener.Event.allCases.filter { $0.isOfTask == isOfTask }
        guard let event = known.first(where: { $0.rawValue == text }) else {
            let words = known.map { "'\($0.rawValue)'" }.joined(separator: ", ")
            self.report(
                .listenerEvent,
                at: node,
                "The event \(quoted(text)) is unknown: \(isOfTask ? "a task" : "an execution") listener takes one of "
                    + "\(words).",
                advice: "Set 'eventType' to one of them."
            )
            return nil
        }
        if let advice = Self.advice(against: event, on: element) {
            self.report(
                .listenerEvent,
                at: node,
                "A listener for '\(event.rawValue)' is not allowed on \(element.kind.phrase).",
                advice: advice
            )
            return nil
        }
        return event
    }

    /// Advice if the element does not support this listener; nil if it does. Start and boundary events have no start
    /// listeners. Gateways and error end events have no end listeners.
    private static func advice(against event: Listener.Event, on element: Element) -> String? {
        switch event {
        case .start:
            return element.kind == .startEvent || element.kind == .boundaryEvent ? "Listen for 'end' instead." : nil
        case .end:
            if case .error? = element.event, element.kind == .endEvent { return "Listen for 'start' instead." }
            return element.kind.traits.role == .gateway ? "Listen for 'start' instead." : nil
        case .beforeAll: return element.loop == nil ? "Listen for 'start', or do the activity more than once." : nil
        case .cancel: return element.kind == .process ? nil : "Listen for it on the process."
        case .creating, .assigning, .updating, .completing, .canceling:
            return element.userTask == nil ? "Use a user task with 'zeebe:userTask'." : nil
        }
    }
}
