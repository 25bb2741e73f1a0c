import BPMNModel

/// Embedded sub-processes.
struct ScopeBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let start = active.model.noneStartEvent(of: active.index) else {
            throw ExecutionFault("'\(active.element.id)' has no none start event")
        }
        try execution.lifecycle.activateScope(active, start: start, chain: chain)
    }
}

extension Lifecycle {
    /// Opens a scope's subscriptions and enters `start`. Without `start`, the caller places an element inside.
    func activateScope(_ active: ActiveElement, start: Int?, chain: [Key]) throws {
        var active = active
        let triggers = try self.triggers.prepareTriggers(active.attachedEvents, for: active, chain: chain)
        if start != nil {
            if active.isNew {
                active.record.activeChildren = 1
            } else {
                // The flow to the start event is counted by an event, since the row is there already.
                try emit(ElementFlowStarted(key: active.key))
            }
        }
        try enterActivated(&active)
        try regions.openRegion(active)
        try self.triggers.openTriggers(triggers, for: active)
        if let start { enqueue(.enter(element: Int32(start), flow: nil, scope: active.key)) }
    }
}
