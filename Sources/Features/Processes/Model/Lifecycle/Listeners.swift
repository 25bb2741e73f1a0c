import BPMNModel

/// Runs execution listeners: jobs that run in sequence before an element starts its own work, or before it is left.
struct ExecutionListeners: EnginePart, EmitsEvents, UsesIncidents, UsesJobs, UsesLifecycle, UsesVariables {
    let core: Core<Self>

    /// Creates the job of the next listener, if there is one. The element waits in ACTIVATING or COMPLETING, and this
    /// is called again when the job completes.
    ///
    /// - Parameter mapVariables: applies the mappings, before the first listener.
    /// - Returns: true once all listeners have completed. A later failure is retried without them.
    /// - Throws: `StepFailure` if a job type or retries has no value; all listeners then run again.
    func passListeners(
        _ event: Listener.Event,
        of active: ActiveElement,
        chain: [Key],
        _ mapVariables: () throws -> Void
    ) throws -> Bool {
        let role = event.role
        var next = 0
        if let last = try active.record.waitsFor.flatMap({ try state.job($0) }), last.role == role {
            guard last.state == .completed else { return false }
            next = Int(last.listener) + 1
        } else {
            try mapVariables()
        }
        let listeners = active.element.listeners
        guard let place = listeners.indices.first(where: { $0 >= next && listeners[$0].event == event }) else {
            return true
        }
        do {
            var job = try jobs.prepareJob(listeners[place].job, for: active, chain: chain)
            job.key = newKey()
            job.role = role
            job.listener = Int32(place)
            switch event {
            case .end: try lifecycle.enterCompleting(active, waitsFor: job.key)
            // It is terminating already.
            case .cancel: try emit(ElementWaits(key: active.key, target: job.key))
            default: try lifecycle.enterActivating(active, waitsFor: job.key)
            }
            try jobs.create(job)
        } catch let failure as StepFailure {
            if next > 0 { try emit(ElementWaits(key: active.key, target: nil)) }
            throw failure
        }
        return false
    }

    /// Handles a completed listener job. A start listener's variables stay local, and an end listener's propagate.
    func listenerAnswered(_ role: JobRole, at active: ActiveElement, variables: VariableDocument) throws {
        guard role != .endListener else {
            try self.variables.deliver(listenerResult: variables, of: active)
            return try lifecycle.complete(active)
        }
        try self.variables.setAllLocal(variables, of: active)
        if role == .cancelListener { try lifecycle.finishTermination(active) } else { try lifecycle.activate(active) }
    }

    /// Whether all cancel listeners of a process instance have completed.
    func passCancelListeners(of active: ActiveElement) throws -> Bool {
        guard active.element.listeners.contains(where: { $0.event == .cancel }) else { return true }
        // Drops the work that it was waiting for, and any incident of that work.
        let awaited = try state.awaitedJob(of: active.record)
        if awaited?.role != .cancelListener { try lifecycle.dropWork(of: active.record) }
        do {
            return try passListeners(.cancel, of: active, chain: [active.key]) {}
        } catch let failure as StepFailure {
            try incidents.raise(failure, at: active.record, job: nil)
            return false
        }
    }
}
