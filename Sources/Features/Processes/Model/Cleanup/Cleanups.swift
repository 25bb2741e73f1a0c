import BPMNModel
import Records

/// Runs the `undo` and `finally` of a bundle's steps when the run itself interrupts them (docs/internals/engine.md).
struct Cleanups: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesAwaitedWork, UsesCompensations,
    UsesLifecycle, UsesTriggers, UsesUndo, UsesVariables
{
    let core: Core<Self>

    /// In a race: the flow by which the winner has arrived.
    private static let winnerVariable = "_won"
    private static let error = #"{"code":"INTERRUPTED","message":"the run has interrupted it","step":"","details":{}}"#

    /// A leader of an earlier release could not continue a cleanup.
    var areEnabled: Bool { transaction.featureLevel >= 6 }

    // MARK: Causes

    /// Whether the run itself ends an element instance, and not an operator or an event that was drawn.
    func isInterrupted(_ active: ActiveElement) throws -> Bool {
        guard areEnabled, try !undo.isAbandoned(root: active.instance.record.rootInstanceKey) else { return false }
        if let event = try interruptor(of: active), event.record.kind == .boundaryEvent { return true }
        return try isInterrupted(active.key, in: try parent(of: active))
    }

    /// Asks the scopes that are ending, from the inside out.
    ///
    /// - Parameter child: nil for a token.
    private func isInterrupted(_ child: Key?, in scope: ActiveElement?) throws -> Bool {
        guard let scope else { return false }
        if try scope.isWonRace || scope.record.interruptedBy != child && interruptor(of: scope) != nil { return true }
        return try scope.record.state == .terminating && isInterrupted(scope.key, in: try parent(of: scope))
    }

    /// What has interrupted an element instance, if that is part of a bundle or has caught an error.
    private func interruptor(of active: ActiveElement) throws -> ActiveElement? {
        guard let found = try active.record.interruptedBy.map({ try located($0) }) else { return nil }
        let isOwn =
            active.instance.process.cleanupPlan != nil
            || ([found.index] + found.element.children.filter { found.model.elements[$0].kind == .startEvent })
                .contains { if case .error? = found.model.elements[$0].event { true } else { false } }
        return isOwn ? found : nil
    }

    /// The scope around an element instance, or the element that has called it.
    func parent(of active: ActiveElement) throws -> ActiveElement? {
        try (active.record.scopeKey ?? active.instance.record.parentElementInstanceKey).map { try located($0) }
    }

    // MARK: Interrupting

    /// Terminates an element instance whose scope ends, unless it has to finish first.
    func interrupt(_ key: Key) throws {
        guard let record = try state.elementInstance(key), !record.state.isFinal else { return }
        // `terminate` lifts a quarantine, before which the instance cannot be read.
        guard record.state != .terminating, record.scopeKey != nil,
            let owner = try state.processInstance(record.processInstanceKey),
            let plan = try process(owner.definitionKey).cleanupPlan, try !undo.isAbandoned(root: owner.rootInstanceKey)
        else { return try lifecycle.terminate(key) }
        let active = try located(record)
        guard try isInterrupted(active) else { return try lifecycle.terminate(key) }
        if try state.undo(key) != nil { return }
        if active.isCleanup { return try undo.protect(active) }
        if try plan.waysToFinally.contains(active.index) || awaitedWork.awaits(active) { return }
        try end(active)
    }

    /// Terminates an element instance. If a `finally` follows it, it ends as if by an error.
    func end(_ active: ActiveElement) throws {
        guard let catcher = active.instance.process.cleanupPlan?.catchers[active.index],
            active.record.state == .activated || active.record.state == .completing
        else { return try lifecycle.terminate(active.key) }
        let error = VariableDocument([.init(name: "error", value: Array(Self.error.utf8))])
        try triggers.triggerBoundary(catcher, host: active, variables: error)
    }

    /// The elements that a token may still enter in a scope that is ending.
    func waysToFinally(in scope: Key, of instance: InstanceContext) throws -> Set<Int> {
        guard let ways = instance.process.cleanupPlan?.waysToFinally, !ways.isEmpty, areEnabled,
            try !undo.isAbandoned(root: instance.record.rootInstanceKey),
            try isInterrupted(nil, in: try located(scope))
        else { return [] }
        return ways
    }

    /// Lets a token go on to its `finally` in a scope that is ending.
    ///
    /// - Returns: false if it is on another way.
    func passes(to index: Int, in scope: Key, of instance: InstanceContext) throws -> Bool {
        guard try waysToFinally(in: scope, of: instance).contains(index) else { return false }
        let active = lifecycle.newElement(index, scope: scope, instance: instance, consumedFlows: 1)
        try lifecycle.activate(active)
        if active.isCleanup { try undo.protect(active) }
        return true
    }

    /// Interrupts all steps of a run. It is terminated after them, since a terminating root counts as canceled.
    func interruptRun(_ root: ActiveElement, after failed: ActiveElement) throws {
        try emit(ElementInterrupted(key: root.key, interruptor: root.key))
        try lifecycle.dropFlows(of: root.record, instance: root.instance)
        enqueueNext([.terminateChildren(scope: root.key)])
        try endCleanups(around: failed, inside: root.key)
    }

    // MARK: Errors in a cleanup

    /// Ends the cleanups that an error has left. They cannot finish, so nothing must wait for them.
    func endCleanups(around origin: ActiveElement, inside host: Key) throws {
        guard areEnabled, origin.instance.process.cleanupPlan != nil || origin.instance.record.parentInstanceKey != nil
        else { return }
        let path = try undo.ancestors(of: origin.key).prefix { $0 != host }
        guard try path.contains(where: { try located($0).isCleanup }) else { return }
        for key in path.reversed() {
            let active = try located(key)
            try undo.unprotect(active)
            if try isInterrupted(active) { try end(active) }
        }
    }

    /// The scope that waits for the cleanup around an element instance. No error gets past it.
    func interruptedScope(around origin: ActiveElement) throws -> Key? {
        var inner = origin
        while let scope = try parent(of: inner) {
            guard scope.record.letsGoOn(inner.key) else { return try isInterrupted(inner) ? scope.key : nil }
            inner = scope
        }
        return nil
    }

    // MARK: Undoing

    /// Notes who wins a race in which something can be undone.
    func noteArrival(at index: Int, on flow: Int32, in race: Key, of instance: InstanceContext) throws {
        guard let scope = instance.process.model.elements[index].parent,
            instance.process.cleanupPlan?.finishLines[scope] == index, instance.process.isCompensable(scope),
            areEnabled, try state.variable(Self.winnerVariable, scope: race, processInstance: instance.key) == nil
        else { return }
        let id = instance.process.model.flows[Int(flow)].id
        try variables.setLocal(Self.winnerVariable, Array("\"\(id)\"".utf8), scope: race, instance: instance.key)
    }

    /// Starts the next `undo` in a scope whose children have ended. Most scopes leave that to the handler further
    /// out, but none would come in time for a `finally`, and none reaches a call or a race's losers.
    ///
    /// - Returns: whether one was started.
    func undoesNext(in scope: ActiveElement) throws -> Bool {
        let process = scope.instance.process
        guard let plan = process.cleanupPlan, process.isCompensable(0), areEnabled else { return false }
        if scope.isWonRace {
            guard let winners = try winners(of: scope) else { return false }
            return try undoesNext(of: scope.key, in: scope, except: winners)
        }
        let isUndoing = scope.element.parent.flatMap { process.compensationSubProcesses[$0] } == scope.index
        guard scope.index == 0 || plan.catchers[scope.index] != nil || isUndoing,
            try scope.record.interruptedBy == scope.key && scope.record.state == .activated || isInterrupted(scope)
        else { return false }
        return try undoesNext(of: scope.key, in: scope, except: [])
    }

    /// The elements of the arm that has won.
    private func winners(of race: ActiveElement) throws -> Set<Int>? {
        let process = race.instance.process
        guard let line = process.cleanupPlan?.finishLines[race.index],
            let noted = try state.variable(Self.winnerVariable, scope: race.key, processInstance: race.instance.key)
        else { return nil }
        let id = String(decoding: noted.value.dropFirst().dropLast(), as: UTF8.self)
        let flow = race.model.elements[line].incoming.first { race.model.flows[$0].id == id }
        return flow.map { process.upstream(of: line, on: [Int32($0)]) }
    }

    /// Like a compensation event, this passes over completed calls, and keeps them for a later abort.
    private func undoesNext(of scope: Key, in host: ActiveElement, except kept: Set<Int>) throws -> Bool {
        let process = host.instance.process
        func isDue(_ record: CompensationRecord) throws -> Bool {
            try record.isAbortOnly != true && !kept.contains(process.place(of: record.elementID))
        }
        while var next = try state.lastCompensation(scope: scope, where: isDue) {
            if try next.hasHandler && process.compensationSubProcesses[process.place(of: next.elementID)] == nil {
                try emit(CompensationBegan(next.key))
                if try compensations.beginHandler(for: next, in: host, isAbort: true) { return true }
            } else {
                if try undoesNext(of: next.elementInstanceKey, in: host, except: []) { return true }
                try emit(CompensationBegan(next.key))
                next.isAbortOnly = true
                if try state.lastCompensation(scope: next.elementInstanceKey) != nil {
                    try emit(CompensationKept(next))
                }
            }
        }
        return false
    }
}
