import BPMNModel
import Records

/// Rolls an instance back to an earlier element, or repeats one. The target is entered at once and stays ACTIVATING,
/// which keeps its scope alive, until the interrupted work has ended and the compensation handlers have run inside it.
struct Rewinds: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesChangeCache, UsesCompensations,
    UsesInstanceAuthorization, UsesInstances, UsesLifecycle, UsesMessageWaits, UsesModelChanges, UsesModifications,
    UsesNodeOverrides, UsesPlacements, UsesRegions, UsesServiceNodes, UsesUndo, UsesUndoLog
{
    let core: Core<Self>

    func rewind(_ plan: RewindPlan, compensates: Bool) throws {
        let (instance, scope) = (plan.instance, plan.scope)
        try checkCanRewind(plan)
        let interrupted = plan.interrupted
        let ended = interrupted.filter { $0.scopeKey == scope.key }.map(\.key)
        let compensations = compensates ? try openCompensations(of: plan) : []
        let limit = environment.limits.instructionsPerModification
        guard ended.count + compensations.count <= limit else {
            throw Rejection(
                .invalidArgument,
                "A rewind can terminate and compensate at most \(limit) element instances, but this one would affect "
                    + "\(ended.count + compensations.count). Rewind in smaller steps"
            )
        }
        for waiting in plan.withdrawn {
            let flows = Array(repeating: waiting.flow, count: Int(waiting.count))
            try emit(FlowsJoined(scope: scope.key, gateway: waiting.gateway, flows: flows))
        }
        for token in plan.restored {
            try emit(ElementFlowStarted(key: scope.key))
            try emit(FlowArrived(token))
        }
        let target = lifecycle.newElement(plan.target, scope: scope.key, instance: instance, consumedFlows: 0)
        try lifecycle.enterActivating(target)
        try note(
            ReentryRecord(
                elementInstanceKey: target.key,
                scopeKey: scope.key,
                awaited: ended,
                compensations: compensations
            )
        )
        for record in interrupted where try !compensates && state.region(record.key) != nil {
            try regions.skipCompensation(ofRegion: record.key)
        }
        for key in ended { try lifecycle.terminate(key) }
        enqueue(.childEnded(scope: target.key))
    }

    /// Runs an activity again. An active one starts afresh. One that has ended runs once more beside whatever is
    /// active, and takes no outgoing flow.
    func repeatNode(_ plan: RewindPlan) throws {
        let element = plan.instance.element(plan.target)
        guard element.kind.traits.role == .activity else {
            throw Rejection(.invalidArgument, "Only an activity can be repeated, and '\(element.id)' is none")
        }
        guard plan.start.state.isFinal else { return try restart(plan.start, plan) }
        let copy = lifecycle.newElement(plan.target, scope: plan.scope.key, instance: plan.instance, consumedFlows: 0)
        try lifecycle.enterActivating(copy)
        try note(ReentryRecord(elementInstanceKey: copy.key, scopeKey: plan.scope.key, isRepetition: true))
        enqueue(.activate(copy.key))
    }

    /// Unlike a rewind, this leaves alone what the activity's boundary events have started.
    private func restart(_ record: ElementInstanceRecord, _ plan: RewindPlan) throws {
        try checkCanRewind(plan)
        let copy = lifecycle.newElement(plan.target, scope: plan.scope.key, instance: plan.instance, consumedFlows: 0)
        try lifecycle.enterActivating(copy)
        try note(ReentryRecord(elementInstanceKey: copy.key, scopeKey: plan.scope.key, awaited: [record.key]))
        try lifecycle.terminate(record.key)
    }

    private func checkCanRewind(_ plan: RewindPlan) throws {
        let (key, id) = (plan.instance.key, plan.start.elementID)
        guard !plan.isAhead else {
            throw Rejection(.invalidState, "Process instance \(key) is already before '\(id)'")
        }
        for record in plan.elements.records where try isRewinding(record.key) {
            throw Rejection(
                .invalidState,
                "Process instance \(key) is still rewinding to '\(record.elementID)'. Wait until that has finished"
            )
        }
        guard plan.scope.activeChildren == plan.elements.childCount(of: plan.scope.key),
            plan.undone.allSatisfy({ $0.state != .terminating })
        else {
            let passing = "Process instance \(key) is between two steps at this moment. Try again"
            throw Rejection(.invalidState, try messageWaits.obstacle(toChanging: plan.instance) ?? passing)
        }
    }

    /// The compensations of all that is undone, in reverse order of completion.
    private func openCompensations(of plan: RewindPlan) throws -> [Key] {
        let undone = Set(plan.undone.map(\.key))
        var open = try state.compensations(scope: plan.scope.key).filter { undone.contains($0.elementInstanceKey) }
        var inRegions: Set<Key> = []
        for record in plan.interrupted where record.activeChildren > 0 || record.kind.traits.hasChildren {
            // An active region compensates its own parts when it is terminated.
            if try state.region(record.key) != nil || inRegions.contains(record.scopeKey ?? Key(0)) {
                inRegions.insert(record.key)
                continue
            }
            open += try state.compensations(scope: record.key)
        }
        // A running call has no record yet, so its element instance stands for it.
        let calls = try plan.interrupted.filter { record in
            try !inRegions.contains(record.scopeKey ?? Key(0)) && undoLog.hasCurrentRules(plan.instance)
                && record.waitsFor.flatMap { try state.processInstance($0) } != nil
        }
        // Collected oldest first and a scope before its parts, which is the reverse of the order that is wanted.
        open.sort { $0.key > $1.key }
        var keys: [Key] = []
        let process = plan.instance.process
        while let next = open.popLast() {
            // As for a compensation event, the handler of a plain loop runs once.
            if next.hasHandler, next.isAbortOnly == true, try isInPlainLoop(next, of: plan.instance) { continue }
            keys.append(next.key)
            let place = process.model.index(of: next.elementID)
            let undoesItself = next.hasHandler && place.flatMap { process.compensationSubProcesses[$0] } != nil
            guard !undoesItself, try !isCommittedRegion(next) else { continue }
            open += try state.compensations(scope: next.elementInstanceKey).reversed()
        }
        return calls.map(\.key) + keys.reversed()
    }

    private func isInPlainLoop(_ completed: CompensationRecord, of instance: InstanceContext) throws -> Bool {
        let place = try instance.process.place(of: completed.elementID)
        return try instance.element(place).loop != nil && !instance.process.isAdaptive(place)
            && state.elementInstance(completed.scopeKey)?.state == .completed
    }

    // MARK: Continuing

    /// An element instance in the scope was terminated, which a rewind may have waited for.
    func continueRewinds(in scope: Key) throws {
        for reentry in try reentries(in: scope) where !reentry.isRepetition {
            enqueue(.childEnded(scope: reentry.elementInstanceKey))
        }
    }

    /// Starts the next compensation handler inside the target of a rewind, or else the target itself.
    func continueRewind(at record: ElementInstanceRecord) throws {
        guard record.activeChildren <= 0, let reentry = try reentry(record.key), !reentry.isRepetition,
            try reentry.awaited.allSatisfy({ try state.elementInstance($0)?.state.isFinal ?? true })
        else { return }
        let target = try located(record)
        guard !target.instance.isSuspended else { return hold(.childEnded(scope: record.key), of: target.instance) }
        for key in reentry.compensations {
            if let next = try state.rows(CompensationRecord.self).get(key) {
                try emit(CompensationBegan(key))
                if try isCommittedRegion(next) {
                    try regions.compensateCommitted(next, in: target)
                } else {
                    try compensations.beginHandler(for: next, in: target, isAbort: false)
                }
            } else if let caller = try state.elementInstance(key),
                let called = try undoLog.calledInstanceWithWork(of: caller)
            {
                _ = try undo.beginUndoing(called: called, by: try located(caller).index, in: target)
            }
            if try state.elementInstance(record.key)?.activeChildren ?? 0 > 0 { return }
        }
        try emit(ReentryRemoved(record.key))
        enqueue(.activate(record.key))
    }

    /// Whether an element instance is the target of a rewind that has not started yet.
    func isRewinding(_ key: Key) throws -> Bool { try reentry(key)?.isRepetition == false }

    private func isCommittedRegion(_ completed: CompensationRecord) throws -> Bool {
        try state.region(completed.elementInstanceKey)?.state == .committed
    }
}
