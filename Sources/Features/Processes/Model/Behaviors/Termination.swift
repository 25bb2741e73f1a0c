import BPMNModel

extension ElementInstanceRecord {
    /// Whether what is inside goes on: it is not being ended, and no event sub-process has taken over. What has not
    /// ended yet where nothing goes on must not end or interrupt anything else.
    var letsInsideGoOn: Bool { state == .activated && interruptedBy == nil }

    /// The same for one thing inside, which may be the event sub-process that has taken over.
    func letsGoOn(_ inner: Key) -> Bool { letsInsideGoOn || state == .activated && interruptedBy == inner }
}

extension Lifecycle {
    /// Ends an element instance and all it contains. What is too much for one step goes on in the next.
    func terminate(_ key: Key) throws {
        guard let record = try state.elementInstance(key), !record.state.isFinal else { return }
        try liftQuarantine(ofInstance: record.processInstanceKey)
        var active = try located(record)
        try authorization.authorizeEnd(ofCallsIn: record, root: active.instance.record.rootInstanceKey)
        if record.key == active.instance.record.rootInstanceKey { try regions.abandonRegions(underRoot: key) }
        if active.instance.isSuspended, record.scopeKey == nil {
            try suspensions.endSuspension(of: active.instance, beforeEnd: true)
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
            // It may take long until all inside has ended: meanwhile nobody is to work for it.
            try dropWork(of: active.record)
        }
        try dropFlows(of: active.record, instance: active.instance)
        try enqueueTermination(ofChildrenOf: active.record)
    }

    /// Ends everything inside a scope that completes because of a terminate end event, or everything but the event
    /// sub-process that interrupts it.
    ///
    /// - Parameter last: the child up to which all have been told; then the scope may be terminating itself.
    func terminateChildren(of scope: Key, after last: Key? = nil) throws {
        guard let record = try state.elementInstance(scope) else { return }
        let interruptor = record.state == .activated ? record.interruptedBy : nil
        let goesOn = last != nil && record.state == .terminating
        guard record.state == .completing || interruptor != nil || goesOn else { return }
        try enqueueTermination(ofChildrenOf: record, except: interruptor, after: last)
    }

    /// Has as many children end as one step may look at. The next step goes on behind them: those that listeners hold
    /// up stay, and are not looked at again.
    private func enqueueTermination(
        ofChildrenOf scope: ElementInstanceRecord,
        except kept: Key? = nil,
        after last: Key? = nil
    ) throws {
        let limit = environment.limits.childrenPerStep
        let page = try state.activeChildren(scope: scope.key, after: last, limit: limit)
        // What is terminating already is on its way, or somebody who listens holds it up.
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

    /// Marks the element TERMINATED and goes on with what interrupted it.
    func finishTermination(_ active: ActiveElement) throws {
        guard let record = try state.elementInstance(active.key), !record.state.isFinal else { return }
        guard try loops.dropLoop(record), try regions.finishesAbort(of: active) else { return }
        if record.scopeKey == nil, try !executionListeners.passCancelListeners(of: try located(record)) { return }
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
        // Also when an event goes on: it may have been terminated with the scope.
        enqueue(.childEnded(scope: scope))
        try rewinds.continueRewinds(in: scope)
    }

    /// Takes back what an element instance waits for while it goes on itself, and what was wrong with that.
    func dropWork(of record: ElementInstanceRecord) throws {
        try cancelWork(of: record)
        if let incident = try state.elementInstance(record.key)?.incidentKey {
            try emit(IncidentResolved(key: incident, elementInstance: record.key))
        }
    }

    /// Takes back the job or user task of an element instance.
    private func cancelWork(of record: ElementInstanceRecord) throws {
        guard let target = record.waitsFor else { return }
        if let job = try state.job(target) {
            switch job.state {
            case .completed, .canceled: break
            default: try emit(JobEnded(key: job.key, state: .canceled, time: now))
            }
        } else if var task = try state.userTask(target), !task.state.isFinal {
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
        let ending = try zip(chain, chain.dropFirst()).first { inner, scope in
            try !(state.elementInstance(scope)?.letsGoOn(inner) ?? false)
        }
        // A region ends only after its compensation handlers.
        return try ending.map { try state.region($0.1)?.state != .compensating } ?? false
    }
}
