import BPMNModel
import Basics
import Records

/// Runs the handlers of an abort: that of a region, of a canceled instance, or of a provider that is given up
/// (docs/internals/engine.md).
struct Undo: EnginePart, EmitsEvents, QueuesSteps, UsesCompensations, UsesInstances, UsesLifecycle, UsesRegions,
    UsesUndoLog, UsesVariables
{
    let core: Core<Self>

    // MARK: Starting handlers

    /// Starts the handler of the last completed activity of a scope, or those of all, inside `host`.
    ///
    /// - Parameter before: records from this key on are dropped.
    /// - Returns: whether any was started.
    func beginHandlers(of scope: Key, before: Key, in host: ActiveElement, all: Bool) throws -> Bool {
        var hasBegun = false
        while all || !hasBegun, var next = try state.lastCompensation(scope: scope) {
            guard next.key < before else {
                try emit(CompensationBegan(next.key))
                continue
            }
            while try !isUndoneAsWhole(next, in: host),
                let inner = try state.lastCompensation(scope: next.elementInstanceKey)
            { next = inner }
            try emit(CompensationBegan(next.key))
            if try isLeftToItsParts(next, in: host) { next.hasHandler = false }
            guard try compensations.beginHandler(for: next, in: host, isAbort: true) else { continue }
            count(furtherSteps: 1)
            hasBegun = true
        }
        return hasBegun
    }

    /// Whether a completed scope's own handler is responsible for compensating its children.
    private func isUndoneAsWhole(_ completed: CompensationRecord, in host: ActiveElement) throws -> Bool {
        if try regions.isCommittedRegion(completed, undoneIn: host) { return true }
        let place = try host.instance.process.place(of: completed.elementID)
        guard completed.hasHandler, try !isLeftToItsParts(completed, in: host) else { return false }
        return place == host.index || host.instance.process.compensationSubProcesses[place] != nil
    }

    /// An abort undoes a loop iteration by iteration. In a bundle it ignores the event sub-processes that the compiler
    /// adds to order the handlers, because they would not reach called bundles.
    private func isLeftToItsParts(_ completed: CompensationRecord, in host: ActiveElement) throws -> Bool {
        guard completed.hasHandler else { return false }
        let process = host.instance.process
        if process.model.isBundle {
            return process.compensationSubProcesses[try process.place(of: completed.elementID)] != nil
        }
        return try state.elementInstance(completed.elementInstanceKey)?.kind == .multiInstanceBody
            && undoLog.hasCurrentRules(host.instance)
    }

    /// Starts a handler inside its compensation boundary event, whose scope has the values of the completion.
    func beginHandler(behind index: Int, undoing completed: Key, in host: ActiveElement) throws {
        guard case .compensation(let definition) = host.model.elements[index].event, let id = definition.handlerID
        else { throw ExecutionFault("The compensation event '\(host.model.elements[index].id)' has no handler") }
        let instance = host.instance
        var event = lifecycle.newElement(index, scope: host.key, instance: instance, consumedFlows: 0)
        try lifecycle.enterActivated(&event)
        try protect(event)
        try variables.createAll(
            try undoLog.values(of: completed, seenIn: host),
            scope: event.key,
            instance: instance.key
        )
        let place = try instance.process.place(of: id)
        try lifecycle.activate(lifecycle.newElement(place, scope: event.key, instance: instance, consumedFlows: 0))
    }

    /// The same for an iteration of a loop. A handler for the whole loop undoes the other iterations with it.
    func beginHandler(
        behind index: Int,
        undoingIteration iteration: CompensationRecord,
        at place: Int,
        in host: ActiveElement
    ) throws {
        guard host.instance.process.undoesWholeLoop(place) else {
            return try beginHandler(behind: index, undoing: iteration.elementInstanceKey, in: host)
        }
        for other in try state.compensations(scope: iteration.scopeKey) where other.hasHandler {
            try emit(CompensationBegan(other.key))
        }
        try beginHandler(behind: index, undoing: iteration.scopeKey, in: host)
    }

    /// Undoes an ended instance that an element has called. A new instance of the same definition runs the handlers,
    /// with the variables that the first ended with, and is then terminated.
    ///
    /// - Returns: false if nothing is left to undo.
    func beginUndoing(called key: Key, by place: Int, in host: ActiveElement) throws -> Bool {
        guard try state.lastCompensation(scope: key) != nil, let ended = try state.processInstance(key) else {
            return false
        }
        var caller = lifecycle.newElement(place, scope: host.key, instance: host.instance, consumedFlows: 0)
        caller.record.kind = host.model.elements[place].kind
        var record = host.instance.record.child(newKey(), of: ended.definitionKey, calledBy: caller.key, at: now)
        record.sensitivePlaces = ended.sensitivePlaces
        try lifecycle.enterActivating(caller, waitsFor: record.key)
        try emit(ElementChanged(key: caller.key, state: .terminating))
        _ = try instances.beginInstance(record, process: try process(ended.definitionKey), flows: 0)
        try emit(ElementChanged(key: record.key, state: .terminating))
        let values = try variables.visibleVariables(chain: [key], instance: key, only: [])
        try variables.createAll(values, scope: record.key, instance: record.key)
        try emit(
            UndoNoted(UndoRecord(key: record.key, rootInstanceKey: record.rootInstanceKey, undoneInstanceKey: key))
        )
        enqueue(.childEnded(scope: record.key))
        return true
    }

    // MARK: Process instances

    /// Cancels a root instance, which ends once its completed work is undone.
    func cancel(_ key: Key) throws {
        guard try state.undo(key) == nil else { return }
        guard try state.elementInstance(key)?.state != .terminating else {
            throw Rejection(.invalidState, "Process instance \(key) is being canceled without compensation already")
        }
        try emit(UndoNoted(UndoRecord(key: key, rootInstanceKey: key, undoneInstanceKey: key)))
        try lifecycle.terminate(key, compensates: true)
    }

    /// Starts the next handler of a terminating process instance in which everything has ended.
    ///
    /// - Returns: whether one was started.
    func continues(in process: ActiveElement) throws -> Bool {
        guard var undo = try state.undo(process.key), let undone = undo.undoneInstanceKey else { return false }
        let before = undo.undoesBefore ?? newKey()
        if undo.undoesBefore == nil {
            undo.undoesBefore = before
            try emit(UndoNoted(undo))
        }
        if try beginHandlers(of: undone, before: before, in: process, all: false) { return true }
        for left in try state.compensations(scope: process.key) { try emit(CompensationBegan(left.key)) }
        return false
    }

    /// Whether a process instance exists only to undo another.
    func isUndoInstance(_ key: Key) throws -> Bool { try state.undo(key).map { $0.undoneInstanceKey != key } ?? false }

    /// Whether a root instance is being canceled without compensation.
    func isAbandoned(root: Key) throws -> Bool {
        try state.elementInstance(root)?.state == .terminating && state.undo(root) == nil
    }

    // MARK: Protection

    /// Makes terminations wait for the scope of a handler, because its work is undone only once.
    func protect(_ scope: ActiveElement) throws {
        try emit(UndoNoted(UndoRecord(key: scope.key, rootInstanceKey: scope.instance.record.rootInstanceKey)))
    }

    /// Whether a termination has to leave an element instance running.
    func spares(_ active: ActiveElement) throws -> Bool {
        // A cancellation with compensation also waits for the handlers that compensation events have started.
        if active.isHandler, try state.undo(active.instance.record.rootInstanceKey) != nil,
            try active.record.scopeKey.flatMap({ try state.elementInstance($0) })?.state == .terminating
        {
            try protect(active)
        }
        guard active.mayUndo, let undo = try state.undo(active.key),
            undo.undoneInstanceKey == nil || active.record.state == .terminating
        else { return false }
        // In a region that now aborts, a handler no longer needs the locks that it waits for.
        var open = [active.key]
        while active.instance.process.regions != nil, let scope = open.popLast() {
            for child in try state.activeChildren(scope: scope, after: nil, limit: .max) {
                open.append(child.key)
                guard try state.isWaitingForLock(child.key), child.state != .terminating else { continue }
                enqueue(child.state == .activating ? .activate(child.key) : .complete(child.key))
            }
        }
        return true
    }

    /// An element instance has ended, or an error is leaving it.
    func unprotect(_ active: ActiveElement) throws {
        if active.mayUndo, try state.undo(active.key) != nil { try emit(UndoEnded(active.key)) }
    }

    /// Terminates the handlers inside an element instance, including those of the instances that it has called.
    func abandon(in scope: Key, root: Key) throws {
        for undo in try state.rows(UndoRecord.self).scan(UndoRecord.root, [.key(root)])
        where try scope == root || ancestors(of: undo.key).contains(scope) {
            try emit(UndoEnded(undo.key))
            if undo.key != root { enqueue(.terminate(undo.key)) }
        }
    }

    /// An element instance and those around it, across calls, innermost first.
    func ancestors(of key: Key) throws -> [Key] {
        var keys: [Key] = []
        var next: Key? = key
        while let record = try next.flatMap({ try state.elementInstance($0) }) {
            keys.append(record.key)
            next = try record.scopeKey ?? state.processInstance(record.key)?.parentElementInstanceKey
        }
        return keys
    }

    /// Whether an element instance hosts handlers that are running.
    func isUndoing(_ key: Key) throws -> Bool {
        try state.region(key)?.state == .compensating
            || state.undo(key).map { $0.undoneInstanceKey == nil || $0.undoesBefore != nil } ?? false
    }
}

extension ActiveElement {
    /// Whether its kind can have an `UndoRecord`.
    fileprivate var mayUndo: Bool {
        switch record.kind {
        case .boundaryEvent, .eventSubProcess: instance.process.isCompensable(0)
        case .process: true
        default: isHandler
        }
    }

    /// Whether it is a compensation handler or a compensation event sub-process.
    fileprivate var isHandler: Bool {
        guard instance.process.isCompensable(0) else { return false }
        let parent = model.elements[index].parent
        return model.elements[index].isForCompensation
            || parent.flatMap { instance.process.compensationSubProcesses[$0] } == index
    }
}

extension ProcessInstanceRecord {
    /// A new instance that an element instance of this one calls.
    func child(_ key: Key, of definition: Key, calledBy caller: Key, at time: GroupTime) -> ProcessInstanceRecord {
        ProcessInstanceRecord(
            key: key,
            definitionKey: definition,
            parentInstanceKey: self.key,
            parentElementInstanceKey: caller,
            rootInstanceKey: rootInstanceKey,
            startedAt: time,
            tenantID: tenantID,
            tags: tags,
            depth: depth + 1,
            startedBy: startedBy
        )
    }
}
