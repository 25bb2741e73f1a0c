import BPMNModel

/// Compensates the completed activities of the scope and of its completed embedded sub-processes. The handlers run
/// inside the throw event, started one per step, and it continues when all have ended.
struct CompensationEvent: ResumableEvent {
    static let number: UInt8 = 36

    let definition: CompensationDefinition

    func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        var active = active
        try execution.lifecycle.enterActivated(&active)
        execution.enqueue(.resume(event: Self.number, active.key))
    }

    static func resume(_ key: Key, in execution: Execution) throws { try execution.compensations.compensateNext(key) }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.elementInstance(key)?.processInstanceKey
    }
}

/// Ends a transaction and compensates its completed activities. The process then continues at the transaction's cancel
/// boundary event, inside which the handlers run (BPMN 2.0.2, clause 10.3.5).
struct CancelEvent: EventBehavior {
    func endScope(of active: ActiveElement, in execution: Execution) throws {
        guard var host = try active.record.scopeKey.map({ try execution.located($0) }) else {
            throw ExecutionFault("'\(active.element.id)' is not inside a transaction")
        }
        let isCanceled = host.record.letsInsideGoOn
        // All instances of a looping transaction are canceled.
        if host.isLoopInstance, let loop = host.record.scopeKey { host = try execution.located(loop) }
        guard let event = host.element.boundaryEvents.first(where: { host.model.elements[$0].event == .cancel }) else {
            throw ExecutionFault("'\(host.element.id)' has no cancel event")
        }
        guard isCanceled, host.record.state == .activated else { return }
        try execution.triggers.triggerBoundary(event, host: host, variables: VariableDocument())
    }
}

/// Remembers completed activities and runs their compensation handlers.
struct Compensations: EnginePart, EmitsEvents, QueuesSteps, UsesLifecycle, UsesRegions, UsesRewinds, UsesUndo,
    UsesUndoLog, UsesVariables
{
    let core: Core<Self>

    // MARK: Compensable activities

    /// Records a completed element instance, if it or one of its children is compensable.
    func keepForCompensation(_ active: ActiveElement) throws {
        guard active.instance.process.isUndoable(active.index), let scope = try compensationScope(of: active.record)
        else { return }
        if try undoLog.hasCurrentRules(active.instance) { return try undoLog.keepCompleted(active, in: scope) }
        let hasHandler =
            active.element.boundaryEvents.contains { active.model.elements[$0].isCompensationEvent }
            || undoesItself(active)
        guard try hasHandler || state.firstCompensation(scope: active.key) != nil else { return }
        try emit(
            CompensationKept(
                CompensationRecord(
                    key: newKey(),
                    scopeKey: scope,
                    elementInstanceKey: active.key,
                    elementID: active.element.id,
                    hasHandler: hasHandler
                )
            )
        )
    }

    /// Whether it has a compensation event sub-process. In a looping sub-process, each instance has its own.
    func undoesItself(_ active: ActiveElement) -> Bool {
        active.record.kind.traits.role != .wrapper
            && active.instance.process.compensationSubProcesses[active.index] != nil
    }

    /// The scope in which an element is compensated. An element of an ad-hoc sub-process belongs to that, not to its
    /// inner instance.
    func compensationScope(of record: ElementInstanceRecord) throws -> Key? {
        guard let scope = record.scopeKey, let around = try state.elementInstance(scope),
            around.kind == .adHocSubProcessInnerInstance
        else { return record.scopeKey }
        return around.scopeKey
    }

    /// When a canceled transaction interrupts a scope, its completed children are compensated too. A process may
    /// request this for every interruption.
    func keepForCancellation(_ active: ActiveElement) throws {
        guard active.instance.process.isUndoable(active.index), let scope = active.record.scopeKey else { return }
        let isAlways = active.model.elements[0].undoesInterrupted
        let isVisible = try isAlways || state.elementInstance(scope)?.state == .terminating
        if try undoLog.hasCurrentRules(active.instance), let ended = try state.elementInstance(active.key) {
            let hasHandler = try isAlways && undoesItself(active) && state.firstCompensation(scope: active.key) != nil
            let around = try compensationScope(of: ended) ?? scope
            // If its work counts as done, its own handler undoes the called instance as a whole.
            let isDone = try state.lastCompensation(scope: around)?.elementInstanceKey == active.key
            return try undoLog.keep(
                try located(ended),
                in: around,
                hasHandler: hasHandler,
                isVisible: isVisible,
                reachesCall: !isDone
            )
        }
        guard isVisible, try state.firstCompensation(scope: active.key) != nil else { return }
        try emit(
            CompensationKept(
                CompensationRecord(
                    key: newKey(),
                    scopeKey: scope,
                    elementInstanceKey: active.key,
                    elementID: active.element.id,
                    hasHandler: isAlways && undoesItself(active)
                )
            )
        )
    }

    // MARK: Running handlers

    /// Starts the next handler of a compensation event.
    fileprivate func compensateNext(_ key: Key) throws {
        guard let record = try state.elementInstance(key), record.state == .activated else { return }
        let thrower = try located(record)
        guard let next = try nextCompensation(for: thrower) else { return enqueue(.childEnded(scope: key)) }
        try emit(CompensationBegan(next.key))
        enqueue(.resume(event: CompensationEvent.number, key))
        guard try !beginHandler(for: next, in: thrower, isAbort: false), next.isAbortOnly == nil,
            try state.lastCompensation(scope: next.elementInstanceKey) != nil
        else { return }
        // An abort can still undo what the event has passed over.
        var rest = next
        rest.isAbortOnly = true
        try emit(CompensationKept(rest))
    }

    /// Starts a completed element's handler, as a child of `thrower`.
    ///
    /// - Returns: false if it has none.
    @discardableResult
    func beginHandler(for next: CompensationRecord, in thrower: ActiveElement, isAbort: Bool) throws -> Bool {
        if try regions.isCommittedRegion(next, undoneIn: thrower) {
            try regions.compensateCommitted(next, in: thrower)
            return true
        }
        let process = thrower.instance.process
        let place = try process.place(of: next.elementID)
        if let called = next.calledInstanceKey { return try undo.beginUndoing(called: called, by: place, in: thrower) }
        guard next.hasHandler else { return false }
        let hasOwnValues =
            try thrower.record.kind == .process
            || (isAbort || process.isAdaptive(place)) && undoLog.hasCurrentRules(thrower.instance)
        let events = thrower.model.elements[place].boundaryEvents
        if let event = events.first(where: { thrower.model.elements[$0].isCompensationEvent }) {
            if try state.elementInstance(next.scopeKey)?.kind == .multiInstanceBody {
                try undo.beginHandler(behind: event, undoingIteration: next, at: place, in: thrower)
            } else if hasOwnValues {
                try undo.beginHandler(behind: event, undoing: next.elementInstanceKey, in: thrower)
            } else {
                try lifecycle.complete(
                    lifecycle.newElement(event, scope: thrower.key, instance: thrower.instance, consumedFlows: 0)
                )
            }
            return true
        }
        guard let handler = process.compensationSubProcesses[place] else { return false }
        try compensate(
            next,
            by: handler,
            in: thrower,
            hasOwnValues: hasOwnValues && next.elementInstanceKey != thrower.key
        )
        return true
    }

    /// Starts a sub-process's compensation event sub-process (BPMN 2.0.2, clause 10.7). It sees the variables that the
    /// sub-process ended with. The sub-process's children are compensated only if it throws compensation itself.
    private func compensate(
        _ completed: CompensationRecord,
        by index: Int,
        in thrower: ActiveElement,
        hasOwnValues: Bool
    ) throws {
        let instance = thrower.instance
        var handler = lifecycle.newElement(index, scope: thrower.key, instance: instance, consumedFlows: 0)
        try lifecycle.enterActivating(handler)
        handler.isNew = false
        let document: VariableDocument
        if hasOwnValues {
            document = try undoLog.values(of: completed.elementInstanceKey, seenIn: thrower)
            try undo.protect(handler)
        } else {
            document = VariableDocument(try variables.locals(of: completed.elementInstanceKey, instance: instance.key))
        }
        try variables.createAll(document, scope: handler.key, instance: instance.key)
        var kept = completed
        kept.key = newKey()
        kept.scopeKey = handler.key
        (kept.hasHandler, kept.isAbortOnly) = (false, nil)
        try emit(CompensationKept(kept))
        guard
            let start = thrower.model.elements[index].children.first(where: {
                thrower.model.elements[$0].kind == .startEvent
            })
        else { throw ExecutionFault("'\(handler.element.id)' has no start event") }
        var event = lifecycle.newElement(start, scope: handler.key, instance: instance, consumedFlows: 0)
        try lifecycle.enterActivated(&event)
        try lifecycle.activate(handler)
    }

    /// Starts the handler after its compensation boundary event has been left.
    func beginCompensation(behind event: ActiveElement) throws {
        guard case .compensation(let definition) = event.element.event, let handler = definition.handlerID,
            let scope = event.record.scopeKey
        else { throw ExecutionFault("'\(event.element.id)' has no compensation handler") }
        // Its listeners may complete after the throw event has been terminated.
        guard
            try state.elementInstance(scope)?.state == .activated || state.region(scope)?.state == .compensating
                || rewinds.isRewinding(scope)
        else { return }
        let place = try event.instance.process.place(of: handler)
        try lifecycle.activate(lifecycle.newElement(place, scope: scope, instance: event.instance, consumedFlows: 0))
    }

    /// The next element to compensate, children before their parent; nil if there is none.
    private func nextCompensation(for thrower: ActiveElement) throws -> CompensationRecord? {
        let first: CompensationRecord?
        switch thrower.element.event {
        case .compensation(let definition) where thrower.element.kind != .boundaryEvent:
            guard let scope = try compensatedScope(of: thrower) else { return nil }
            first = try state.firstCompensation(scope: scope, elementID: definition.activityID)
            // Activities that complete while handlers run are not compensated.
            if let first, first.key > thrower.key { return nil }
        case .cancel where thrower.element.kind == .boundaryEvent:
            first = try thrower.record.waitsFor.flatMap { try state.firstCompensation(scope: $0) }
        default: return nil
        }
        guard var found = first else { return nil }
        let process = thrower.instance.process
        while try !found.hasHandler || process.compensationSubProcesses[process.place(of: found.elementID)] == nil,
            try !regions.isCommittedRegion(found, undoneIn: thrower),
            let inner = try state.firstCompensation(scope: found.elementInstanceKey)
        { found = inner }
        return found
    }

    /// An event in an event sub-process compensates the enclosing scope, or the completed sub-process that it is the
    /// handler of.
    private func compensatedScope(of thrower: ActiveElement) throws -> Key? {
        guard let scope = try compensationScope(of: thrower.record), let record = try state.elementInstance(scope)
        else { return nil }
        guard record.kind == .eventSubProcess else { return scope }
        let process = thrower.instance.process
        let around = process.model.elements[try process.place(of: record.elementID)].parent ?? 0
        if process.compensationSubProcesses[around] != nil,
            let undone = try state.firstCompensation(scope: scope, elementID: process.model.elements[around].id)
        {
            return undone.elementInstanceKey
        }
        return try compensationScope(of: record)
    }

    /// Whether an event whose handlers have all ended has more to start.
    func isCompensating(_ active: ActiveElement) throws -> Bool { try nextCompensation(for: active) != nil }

    /// Whether an event must compensate before it completes. Only the cancel event of a transaction arrives here
    /// without having done so.
    func compensatesFirst(_ active: ActiveElement) throws -> Bool {
        guard active.element.event == .cancel, try isCompensating(active) else { return false }
        enqueue(.resume(event: CompensationEvent.number, active.key))
        return true
    }
}

extension Element {
    /// Whether it is a compensation boundary event.
    var isCompensationEvent: Bool {
        if kind == .boundaryEvent, case .compensation = event { true } else { false }
    }
}
