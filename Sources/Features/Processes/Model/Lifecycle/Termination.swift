import BPMNModel

extension ElementInstanceRecord {
    /// Whether its children may continue: it is not ending, and no event sub-process has interrupted it. Otherwise its
    /// remaining children must not end or interrupt anything else.
    var letsInsideGoOn: Bool { state == .activated && interruptedBy == nil }

    /// The same for one child, which may be the interrupting event sub-process.
    func letsGoOn(_ inner: Key) -> Bool { letsInsideGoOn || state == .activated && interruptedBy == inner }
}

extension Lifecycle {
    /// Terminates an element instance and its contents, in several steps if there are many.
    ///
    /// - Parameter compensates: for a root instance, whether it waits for compensation handlers.
    func terminate(_ key: Key, compensates: Bool = false) throws {
        guard let record = try state.elementInstance(key), !record.state.isFinal else { return }
        try liftQuarantine(ofInstance: record.processInstanceKey)
        var active = try located(record)
        try authorization.authorizeEnd(ofCallsIn: record, root: active.instance.record.rootInstanceKey)
        if record.key == active.instance.record.rootInstanceKey, !compensates {
            try regions.abandonRegions(underRoot: key)
        }
        if try undo.spares(active) { return }
        try awaitedWork.giveUp(active)
        if active.instance.isSuspended, record.scopeKey == nil {
            try suspensions.endSuspension(of: active.instance, beforeEnd: try !cleanups.isInterrupted(active))
            active = try located(record)
        }
        try regions.keepFinishedWork(of: active)
        if active.element.kind.traits.hasChildren || record.activeChildren > 0 { return try terminateScope(active) }
        if active.element.kind == .callActivity || active.element.isServiceNode { return try terminateCall(active) }
        if active.element.kind == .userTask, try userTasks.asksBeforeCanceling(active) { return }
        try finishTermination(active)
    }

    private func terminateScope(_ active: ActiveElement) throws {
        if active.regionDefinition != nil, try state.region(active.key)?.state == .compensating { return }
        if active.record.state != .terminating {
            try emit(ElementChanged(key: active.key, state: .terminating))
            try triggers.closeTriggers(of: active)
            // Terminating the children may take long. Meanwhile no worker should work for the scope.
            try dropWork(of: active.record)
        }
        try dropFlows(of: active.record, instance: active.instance)
        try enqueueTermination(ofChildrenOf: active.record)
    }

    /// Ends everything inside a scope that completes because of a terminate end event, or everything but the event
    /// sub-process that interrupts it.
    ///
    /// - Parameter last: the last child that an earlier step handled; then the scope may be terminating itself.
    func terminateChildren(of scope: Key, after last: Key? = nil) throws {
        guard let record = try state.elementInstance(scope) else { return }
        let interruptor = record.state == .activated ? record.interruptedBy : nil
        let goesOn = last != nil && record.state == .terminating
        guard record.state == .completing || interruptor != nil || goesOn else { return }
        try enqueueTermination(ofChildrenOf: record, except: interruptor, after: last)
    }

    /// Terminates one page of children. The next step continues after them, so children that listeners delay are not
    /// read again.
    private func enqueueTermination(
        ofChildrenOf scope: ElementInstanceRecord,
        except kept: Key? = nil,
        after last: Key? = nil
    ) throws {
        let limit = environment.limits.childrenPerStep
        let page = try state.activeChildren(scope: scope.key, after: last, limit: limit)
        // A child that is terminating needs no further step, even if a listener delays it.
        for child in page where child.key != kept && child.state != .terminating { enqueue(.terminate(child.key)) }
        if page.count == limit, let last = page.last {
            enqueue(.terminateFurther(scope: scope.key, after: last.key))
        } else if !page.contains(where: { $0.key != kept }) {
            enqueue(.childEnded(scope: scope.key))
        }
    }

    private func terminateCall(_ active: ActiveElement) throws {
        guard let called = active.record.waitsFor, let instance = try state.processInstance(called),
            instance.state == .active
        else {
            try finishTermination(active)
            return
        }
        if active.record.state != .terminating {
            try emit(ElementChanged(key: active.key, state: .terminating))
            try triggers.closeTriggers(of: active)
        }
        enqueue(.terminate(called))
    }

    /// Marks the element TERMINATED, and continues with the event that interrupted it.
    func finishTermination(_ active: ActiveElement) throws {
        guard let record = try state.elementInstance(active.key), !record.state.isFinal else { return }
        guard try loops.dropLoop(record), try regions.finishesAbort(of: active) else { return }
        if active.element.kind.traits.hasChildren, try cleanups.undoesNext(in: try located(record)) { return }
        if record.scopeKey == nil {
            let process = try located(record)
            if try undo.continues(in: process) { return }
            guard try undo.isUndoInstance(record.key) || executionListeners.passCancelListeners(of: process) else {
                return
            }
        }
        try undo.unprotect(active)
        try triggers.closeTriggers(of: active)
        try cancelWork(of: record)
        try serviceNodes.cancelBinding(of: active)
        if let incident = record.incidentKey {
            try emit(IncidentResolved(key: incident, elementInstance: record.key))
        }
        try emit(ElementTerminated(key: record.key, scope: record.scopeKey, time: now))
        try regions.releaseVariables(of: active)
        try compensations.keepForCancellation(active)
        try runtimeInstructions.followInstructions(after: active)
        guard let scope = record.scopeKey else {
            try emit(InstanceEnded(key: record.key, state: .terminated, time: now))
            if let request = active.instance.record.awaitingRequest {
                release(.answer(request, .rejected(.terminated(record.key))))
            }
            try instanceEnded(active.instance.record)
            return
        }
        if let next = record.interruptedBy { enqueue(.complete(next)) }
        // Also after an interrupting event, which may have been terminated with the scope.
        enqueue(.childEnded(scope: scope))
        try rewinds.continueRewinds(in: scope)
    }

    /// Cancels the job or user task of an element instance that stays active, and resolves its incident.
    func dropWork(of record: ElementInstanceRecord) throws {
        try cancelWork(of: record)
        if let incident = try state.elementInstance(record.key)?.incidentKey {
            try emit(IncidentResolved(key: incident, elementInstance: record.key))
        }
    }

    /// Cancels the job or user task of an element instance.
    private func cancelWork(of record: ElementInstanceRecord) throws {
        guard let target = record.waitsFor else { return }
        if let job = try state.job(target) {
            switch job.state {
            case .completed, .canceled: break
            default: try emit(JobEnded(key: job.key, state: .canceled, time: now))
            }
        }
        if record.kind == .userTask, var task = try state.userTask(target), !task.state.isFinal {
            try userTasks.dropTaskChange(at: record)
            task.state = .canceled
            task.completedAt = now
            try emit(UserTaskChanged(task))
        }
    }

    /// Whether an enclosing scope is ending, so that the element instance will end too.
    ///
    /// - Parameter chain: its key and those of the scopes around it, innermost first.
    func isEnding(_ chain: [Key]) throws -> Bool {
        for (inner, scope) in zip(chain, chain.dropFirst()) {
            guard let record = try state.elementInstance(scope) else { return true }
            // A compensating element ends only after its handlers.
            if !record.letsGoOn(inner) { return try !undo.isUndoing(scope) && state.undo(inner) == nil }
            if record.kind == .boundaryEvent || record.kind == .eventSubProcess, try undo.isUndoing(scope) {
                return false
            }
        }
        return false
    }
}
