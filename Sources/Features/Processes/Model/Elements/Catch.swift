import BPMNModel

/// Intermediate catch events and receive tasks, which wait for their event.
struct CatchBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        if active.element.event?.passesWhenCaught ?? false { return try execution.lifecycle.complete(active) }
        var active = active
        let own = try execution.triggers.prepareTriggers([active.index], for: active, chain: chain)
        let boundary = try execution.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        try execution.lifecycle.enterActivated(&active)
        try execution.triggers.openTriggers(own + boundary, for: active)
    }
}
