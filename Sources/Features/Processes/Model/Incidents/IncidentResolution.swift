import BPMNModel

/// Resolves an incident and repeats what failed.
struct IncidentResolution: EnginePart, EmitsEvents, QueuesSteps, CallsBehaviors, UsesQuarantines, UsesServiceNodes,
    UsesSuspensions, UsesUserTasks, UsesJobAttempts, UsesAwaitedWork, UsesCleanups
{
    let core: Core<Self>

    /// Resolves an incident and reruns the step that failed.
    func resolveIncident(_ key: Key) throws -> Answer {
        guard let incident = try state.incident(key), !incident.isResolved else {
            throw Rejection(.notFound, "No active incident with key \(key) exists. It may have been resolved")
        }
        if let subject = try quarantines.quarantine(of: incident) {
            try emit(QuarantineLifted(subject: subject))
            try emit(IncidentResolved(key: key, elementInstance: incident.elementInstanceKey))
            return .done
        }
        let active = try located(incident.elementInstanceKey)
        try suspensions.checkIsRunning(active.instance)
        if let jobKey = incident.jobKey, var job = try state.job(jobKey) {
            guard job.retries > 0 else {
                try jobAttempts.checkOutcomeIsKnown(incident: key)
                throw Rejection(
                    .invalidState,
                    "Job \(jobKey) has no retries left; update its retries, then resolve incident \(key)"
                )
            }
            (job.state, job.beginning) = (.activatable, nil)
            job.updatedAt = now
            try emit(IncidentResolved(key: key, elementInstance: active.key))
            try emit(JobChanged(job))
            try awaitedWork.waitAgain(for: active)
            release(.jobsAvailable(type: job.type, tenantID: job.tenantID))
            return .done
        }
        try emit(IncidentResolved(key: key, elementInstance: active.key))
        if try userTasks.asksTaskListenersAgain(active) || serviceNodes.retryService(at: active) { return .done }
        switch active.record.state {
        case .activating: enqueue(.activate(active.key))
        case .completing: enqueue(.complete(active.key))
        case .activated:
            try rethrow(incident, at: active)
            // A gateway inside may have been the reason.
            if active.element.kind.traits.hasChildren { enqueue(.childEnded(scope: active.key)) }
        case .terminating where active.record.scopeKey == nil: enqueue(.childEnded(scope: active.key))
        case .terminating, .completed, .terminated: break
        }
        return .done
    }

    /// Rethrows the uncaught error of an end event. Resolving its incident does not fix anything, but the instance may
    /// have been migrated to a model that catches the error.
    private func rethrow(_ incident: IncidentRecord, at active: ActiveElement) throws {
        guard incident.type == .unhandledError else { return }
        if case .error(let definition)? = active.element.event,
            try ErrorEvent(definition: definition).isCaughtNow(active, in: execution)
        {
            return
        }
        if let scope = try cleanups.interruptedScope(around: active) {
            return try cleanups.endCleanups(around: active, inside: scope)
        }
        throw Rejection(
            .invalidState,
            "The incident cannot be resolved, because no event catches the error of end event '\(active.element.id)'; "
                + "modify, migrate or cancel process instance \(active.instance.key)"
        )
    }
}
