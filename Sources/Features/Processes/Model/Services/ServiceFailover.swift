import BPMNModel
import Records

/// How a service node leaves a provider: what that has done is undone inside the node, before the next one is called.
extension ServiceNodes {
    /// Whether a node that completes has not been served, because no provider was left.
    func wasSkipped(_ active: ActiveElement) throws -> Bool {
        try active.serviceNode != nil && state.serviceBinding(of: active.key)?.state == .unbound
    }

    /// Whether the provider has done its work, and the node has an incident because of the answer.
    func hasRefusedAnswer(_ active: ActiveElement) throws -> Bool {
        guard active.serviceNode != nil, let target = active.record.waitsFor,
            let binding = try state.serviceBinding(of: active.key), binding.provider != nil, let note = binding.note,
            note.hasPrefix("INVALID_OUTPUT") || note.hasPrefix("ACCESS_VIOLATION")
        else { return false }
        return try state.job(target)?.state == .failed || state.processInstance(target)?.state == .completed
    }

    /// Undoes the work of the last provider: by the node's handler if it has answered, or else by the handlers of the
    /// instance that it has run.
    func undoProvider(of active: ActiveElement, hasAnswered: Bool) throws {
        guard try undoLog.hasCurrentRules(active.instance) else { return }
        let event = active.model.elements[active.index].boundaryEvents.first {
            active.model.elements[$0].isCompensationEvent
        }
        let called = try undoLog.calledInstanceWithWork(of: active.record)
        if hasAnswered, let event {
            try emit(ElementWaits(key: active.key, target: nil))
            try undo.beginHandler(behind: event, undoing: active.key, in: active)
        } else if let called {
            try emit(ElementWaits(key: active.key, target: nil))
            _ = try undo.beginUndoing(called: called, by: active.index, in: active)
        }
    }

    /// Binds the next provider, unless the last one is still being terminated or undone.
    func moveOn(at key: Key, after previous: ServiceBindingRecord?) throws {
        let active = try located(key)
        guard active.record.activeChildren <= 0, active.record.incidentKey == nil,
            try runningProvider(of: active) == nil
        else { return }
        try seekProvider(at: key, after: previous)
    }

    /// The work of the last provider has been undone.
    func providerWasUndone(at active: ActiveElement) throws {
        guard let node = active.serviceNode, let binding = try state.serviceBinding(of: active.key),
            !binding.state.isOpen
        else { return }
        // Without failover, a refused answer is undone when its incident is resolved, which starts afresh.
        let isRetry = binding.note?.hasPrefix("INVALID_OUTPUT") == true && !node.failsOver(after: .invalidAnswer)
        try moveOn(at: active.key, after: isRetry ? nil : binding)
    }

    /// Gives up the nearest provider around an incident whose node asks for that. An incident of a compensation
    /// handler stays, or the work would never be undone.
    func failOver(afterIncidentAt origin: ElementInstanceRecord, message: String) throws {
        for key in try undo.ancestors(of: origin.key) {
            if try undo.isUndoing(key) { return }
            guard key != origin.key, let record = try state.elementInstance(key), record.kind == .serviceTask,
                record.state == .activated, let binding = try state.serviceBinding(of: key), binding.state == .bound
            else { continue }
            let caller = try located(record)
            guard caller.serviceNode?.failsOver(after: .incident) == true else { continue }
            let note = "Its process had an incident at '\(origin.elementID)': \(message)"
            return try giveUp(binding, as: .failed, note: note, at: caller)
        }
    }

    /// Refuses a provider that is already serving a caller of this node with the same inputs, or too often with others.
    func checkRecursion(of binding: ServiceBindingRecord, at active: ActiveElement) throws {
        let limit = 10
        var (count, next) = (0, active.instance.record.parentElementInstanceKey)
        while let caller = try next.flatMap({ try state.elementInstance($0) }) {
            next = try state.processInstance(caller.processInstanceKey)?.parentElementInstanceKey
            guard let outer = try state.serviceBinding(of: caller.key), outer.service == binding.service,
                outer.target == binding.target
            else { continue }
            count += 1
            let isSame = outer.variables == binding.variables
            guard isSame || count >= limit else { continue }
            throw StepFailure.service(
                "SERVICE_CYCLE",
                "The process '\(binding.target ?? "")' offers '\(binding.service)' and needs it itself, "
                    + (isSame ? "with the same inputs" : "\(limit) levels deep")
                    + ". Exclude '\(binding.provider ?? "")' in the rule of '\(binding.elementID)', or bind another "
                    + "provider with 'thalweg rebind'"
            )
        }
    }
}
