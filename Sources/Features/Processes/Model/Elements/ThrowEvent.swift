import BPMNModel

/// Intermediate throw events and end events. None events pass through, and others throw their definition. Additional
/// definitions are thrown last, so that an earlier failure leaves nothing half done.
struct ThrowEventBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        let further = active.element.furtherEvents.map { EventBehaviors.behavior(of: $0) }
        let variables = further.isEmpty ? VariableDocument() : try execution.variables.visibleLocals(of: active)
        let prepared = try further.compactMap {
            try $0.prepareBeside(active, bringing: variables, chain: chain, in: execution)
        }
        try throwEvent(active, chain: chain, in: execution)
        for throwIt in prepared { try throwIt() }
    }

    private func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        if let event = active.element.eventBehavior {
            try event.throwEvent(active, chain: chain, in: execution)
        } else {
            try execution.triggers.throwByJob(active, chain: chain)
        }
    }
}
