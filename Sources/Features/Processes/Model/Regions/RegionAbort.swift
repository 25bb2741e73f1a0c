import BPMNModel
import Records

/// Aborting a region is terminating it. Once all inside has ended, the region stays TERMINATING while its compensation
/// handlers run inside of it, under its locks and with its variables.
extension Regions {
    /// Aborts a region that nothing interrupts. It then restarts, or is left by its cancel event.
    func abort(_ region: RegionRecord, for reason: AbortReason) throws {
        try beginAbort(of: region, for: reason)
        enqueueNext([.terminate(region.key)])
    }

    @discardableResult
    private func beginAbort(of region: RegionRecord, for reason: AbortReason) throws -> RegionRecord {
        var region = region
        region.compensates = region.compensates && region.state == .open
        (region.state, region.abortReason) = (.aborting, reason)
        try emit(RegionChanged(region))
        try variableLocks.leaveQueue(region.key)
        return region
    }

    /// Makes a region's abort skip its handlers, and terminates those that are running.
    func skipCompensation(ofRegion key: Key) throws {
        guard var region = try state.region(key), region.isActive, region.compensates else { return }
        region.compensates = false
        try emit(RegionChanged(region))
        try undo.abandon(in: key, root: region.rootInstanceKey)
        if region.isEnding { enqueue(.terminateFurther(scope: key, after: Key(0))) }
    }

    /// A root instance is being canceled, which does not wait for compensation handlers.
    func abandonRegions(underRoot root: Key) throws {
        try undo.abandon(in: root, root: root)
        for region in try state.activeRegions(underRoot: root) where region.isEnding {
            enqueue(.terminateFurther(scope: region.key, after: Key(0)))
        }
    }

    /// An activity is about to be terminated, and its region's handlers are shown what it has done. In an instance from
    /// before feature level 3, it is compensated if only its result waits, or if it is a loop with some work done.
    func keepFinishedWork(of active: ActiveElement) throws {
        let process = active.instance.process
        guard process.isCompensable(0), active.record.state != .terminating else { return }
        let isCurrent = try undoLog.hasCurrentRules(active.instance)
        let isInRegion =
            process.regions.map { $0.region(around: active.index) != nil && $0.definitions[active.index] == nil }
            == true
        if isCurrent { try undoLog.keepFinishedWork(of: active) }
        guard isInRegion else { return }
        let collected = isCurrent ? try outputCollections.resultsSoFar(of: active) : nil
        try regionVariables.showDeferredResults(of: active, collected: collected)
        guard !isCurrent,
            active.element.boundaryEvents.contains(where: { active.model.elements[$0].isCompensationEvent })
        else { return }
        var isDone = active.record.state == .completing
        if !isDone, active.record.kind == .multiInstanceBody {
            isDone =
                try (state.loop(active.key)?.completed ?? 0) > 0
                || state.activeChildren(scope: active.key, after: nil, limit: .max).contains { $0.state == .completing }
        }
        if isDone { try compensations.keepForCompensation(active) }
    }

    /// Takes the next step of the abort of a region inside which everything has ended.
    ///
    /// - Returns: whether the element instance is to be marked TERMINATED now; always for one that is no region.
    func finishesAbort(of active: ActiveElement) throws -> Bool {
        guard let definition = active.regionDefinition, var region = try state.region(active.key), region.isActive
        else { return true }
        let isAbandoned = try undo.isAbandoned(root: active.instance.record.rootInstanceKey)
        if active.instance.isSuspended, !isAbandoned {
            hold(.childEnded(scope: active.key), of: active.instance)
            return false
        }
        if !region.isEnding { region = try beginAbort(of: region, for: try interruption(of: active)) }
        // As in plain BPMN, what has completed is left to a canceled transaction further out.
        let isHazard = region.abortReason == .interruption && !definition.compensatesHazards
        let compensates = region.compensates && !isAbandoned && !isHazard
        if region.state == .aborting {
            if region.abortReason == .compensation, compensates, try !locksAgain(active) { return false }
            let isUndoneAsWhole =
                compensates && region.abortReason != .compensation
                && active.instance.process.compensationSubProcesses[active.index] != nil
            (region.state, region.undoesBefore) = (.compensating, isUndoneAsWhole ? Key(0) : newKey())
            try emit(RegionChanged(region))
            if isUndoneAsWhole {
                let own = CompensationRecord(
                    elementInstanceKey: active.key,
                    elementID: active.element.id,
                    hasHandler: true
                )
                try compensations.beginHandler(for: own, in: active, isAbort: true)
                return false
            }
        }
        let all = definition.compensatesInParallel
        if compensates, try undo.beginHandlers(of: region.key, before: region.undoesBefore, in: active, all: all) {
            return false
        }
        if !isHazard || !region.compensates {
            for left in try state.compensations(scope: active.key) { try emit(CompensationBegan(left.key)) }
        }
        guard try regionVariables.restoreVariables(of: region, active, isAbandoned: isAbandoned) else { return false }
        return try ends(region, active, retries: definition.retries, isAbandoned: isAbandoned)
    }

    private func interruption(of active: ActiveElement) throws -> AbortReason {
        guard let event = try holderOfEvents(of: active).record.interruptedBy else { return .interruption }
        return try located(event).element.event == .cancel ? .cancel : .interruption
    }

    /// The boundary events of a looping region are on its loop.
    private func holderOfEvents(of active: ActiveElement) throws -> ActiveElement {
        guard active.isLoopInstance, let loop = active.record.scopeKey else { return active }
        return try located(loop)
    }

    /// Ends an aborted region, unless it aborted by itself: then it restarts, or is left by its cancel event.
    private func ends(_ region: RegionRecord, _ active: ActiveElement, retries: Int, isAbandoned: Bool) throws -> Bool {
        var region = region
        let isRepeatable = region.abortReason == .deadlock || region.abortReason == .conflict
        let goesOn =
            try (isRepeatable || region.abortReason == .request) && !isAbandoned && active.record.interruptedBy == nil
            && !lifecycle.isEnding(Array(scopeChain(active.record).prefix(2)))
        let isRepeated = isRepeatable && Int(region.attempt) <= retries
        let host = try holderOfEvents(of: active)
        if !goesOn || !isRepeated && host.regionCancelEvent != nil {
            region.state = .aborted
            try emit(RegionChanged(region))
            guard goesOn, let event = host.regionCancelEvent else { return true }
            try triggers.triggerBoundary(event, host: host, variables: VariableDocument())
            enqueue(.childEnded(scope: active.key))
            return false
        }
        (region.state, region.attempt, region.compensates) = (.waiting, region.attempt &+ 1, true)
        try emit(RegionChanged(region))
        try emit(ElementChanged(key: active.key, state: .activating))
        if active.record.waitsFor != nil { try emit(ElementWaits(key: active.key, target: nil)) }
        if isRepeated {
            enqueue(.activate(active.key))
            return false
        }
        let message =
            "Region '\(active.element.id)' was aborted (\(region.abortReason?.rawValue ?? "")) in attempt "
            + "\(region.attempt - 1) and has no cancel boundary event. Resolve the incident to run it again"
        try incidents.raise(StepFailure(type: .unhandledError, message: message), at: active.record, job: nil)
        return false
    }

    // MARK: Compensation after the commit

    /// Whether a record stands for a committed region, which needs an activation of its own to be undone.
    func isCommittedRegion(_ completed: CompensationRecord, undoneIn thrower: ActiveElement) throws -> Bool {
        guard let plan = thrower.instance.process.regions else { return false }
        let place = try thrower.instance.process.place(of: completed.elementID)
        return try place != thrower.index && plan.definitions[place] != nil
            && state.region(completed.elementInstanceKey)?.state == .committed
    }

    /// Undoes a committed region in a new activation that begins with its abort, and so has its order and its locks.
    func compensateCommitted(_ completed: CompensationRecord, in thrower: ActiveElement) throws {
        let place = try thrower.instance.process.place(of: completed.elementID)
        var active = lifecycle.newElement(place, scope: thrower.key, instance: thrower.instance, consumedFlows: 0)
        active.record.kind = .subProcess
        guard var region = try activation(of: active) else { return }
        try lifecycle.enterActivating(active)
        try emit(ElementChanged(key: active.key, state: .terminating))
        (region.state, region.abortReason) = (.aborting, .compensation)
        try emit(RegionChanged(region))
        var kept = completed
        (kept.key, kept.scopeKey) = (newKey(), active.key)
        try emit(CompensationKept(kept))
        enqueue(.childEnded(scope: active.key))
    }

    private func locksAgain(_ active: ActiveElement) throws -> Bool {
        guard let plan = active.instance.process.regions else { return true }
        var request = try variableLocks.lockRequest(by: active)
        try claim(plan.wholeUse(of: active.index), forRegion: active, in: &request)
        if try variableLocks.acquire(request) { return true }
        try variableLocks.resolveDeadlocks(of: active.key, in: active.instance)
        return false
    }
}
