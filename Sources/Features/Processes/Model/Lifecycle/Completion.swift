import BPMNModel
import FEEL
import Records

extension Lifecycle {
    /// Completes an element instance that is in the state; its result, if any, is in its scope already.
    func complete(_ key: Key) throws {
        guard let record = try state.elementInstance(key), !record.state.isFinal, record.state != .terminating else {
            return
        }
        let active = try located(record)
        guard !active.instance.isSuspended else { return hold(.complete(key), of: active.instance) }
        try complete(active)
    }

    /// Completes an element with a result. With output mappings the result stays local and only mapped values
    /// propagate. Without them all of it propagates.
    func complete(_ active: ActiveElement, result: VariableDocument) throws {
        try undoLog.noteResult(result, of: active)
        if let name = active.element.resultVariable {
            try variables.setLocal(name, VariableConversion.object(result), of: active)
        } else if !result.isEmpty {
            let chain = try scopeChain(active.record)
            if active.element.outputMappings.isEmpty {
                let own = try outputCollections.withoutCopies(result, chain: chain, instance: active.instance.key)
                try variables.deliver(own, of: active, chain: chain[...])
            } else {
                try variables.setAllLocal(result, of: active)
            }
        }
        // A job or user task is done, but a buffered message may yet interrupt its element.
        if order != nil, active.record.waitsFor != nil, !active.isNew,
            try messageWaits.holdsSteps(ofTree: active.instance.record.rootInstanceKey)
        {
            return enqueue(.complete(active.key))
        }
        try complete(active)
    }

    /// Output mappings, then leaving by all outgoing flows. A failure becomes an incident in COMPLETING.
    func complete(_ active: ActiveElement) throws {
        let flows: [Int]
        let pass: LoopPass?
        do {
            guard try !compensations.compensatesFirst(active), try regions.locksExit(of: active),
                try loops.endsLoop(active)
            else { return }
            try dataTypes.deliverHeldResults(of: active)
            if active.element.listeners.isEmpty {
                try mappings.applyOutputMappings(of: active)
            } else {
                guard try !awaitsProcess(active) else { return }
                let chain = try scopeChain(active.record)
                let isReady = try executionListeners.passListeners(.end, of: active, chain: chain) {
                    if !active.record.awaitsProcess { try mappings.applyOutputMappings(of: active) }
                }
                guard isReady else { return }
            }
            let quantity = Int(active.element.completionQuantity)
            let taken = try rewinds.isRepetition(active) ? [] : takenFlows(active)
            flows = quantity == 1 ? taken : taken.flatMap { repeatElement($0, count: quantity) }
            pass = try loops.loopPass(of: active) ?? adHocSubProcesses.adHocPass(of: active)
        } catch let failure as StepFailure {
            try enterCompleting(active)
            try incidents.raise(failure, at: active.record, job: nil)
            return
        }
        if try conditions.isInterruptedByOutputs(active) { return }
        if let pass { try loops.note(pass) }
        // Such an event completes after its handler instead of before it.
        let isHandlerScope = try active.element.isCompensationEvent && undo.isUndoing(active.key)
        try leave(active, flows: flows)
        if active.element.kind == .endEvent, active.element.event?.endsScope ?? false {
            try active.element.eventBehavior?.endScope(of: active, in: execution)
        }
        if active.element.isCompensationEvent, !isHandlerScope { try compensations.beginCompensation(behind: active) }
        // An event that the loop has thrown may have ended it already.
        if let pass, pass.isLast, try pass.events.isEmpty || state.elementInstance(pass.loop)?.state == .activated {
            try loops.stopLoop(after: pass)
        }
        if let job = pass?.nextJob { try adHocSubProcesses.askAgain(job) }
    }

    /// Marks an element COMPLETING when it is not left in the same step. From then on, only its boundary events can be
    /// triggered; the element and its children receive no events.
    func enterCompleting(_ active: ActiveElement, waitsFor target: Key? = nil) throws {
        if active.isNew {
            var record = active.record
            record.state = .completing
            record.waitsFor = target
            return try emit(ElementEntered(record: record, consumedFlows: active.consumedFlows, takenFlows: []))
        }
        if active.record.state != .completing {
            try emit(ElementChanged(key: active.key, state: .completing))
            let border = active.element.boundaryEvents
            let awaited = active.instance.process.awaitedEvents(of: active.index, as: active.record.kind)
            try triggers.closeTriggers(awaited.filter { !border.contains($0) }, of: active)
        }
        if target != nil { try emit(ElementWaits(key: active.key, target: target)) }
    }

    /// All flows without a condition, those whose condition holds, and the default flow if no condition does, in the
    /// order of the file.
    ///
    /// - Parameter overlay: variables that only the conditions see.
    func takenFlows(_ active: ActiveElement, overlay: [TextID: FEELValue] = [:]) throws -> [Int] {
        let outgoing = active.element.outgoing
        if outgoing.count == 1, active.model.flows[outgoing[0]].condition == nil { return outgoing }
        let conditional = outgoing.filter {
            $0 != active.element.defaultFlow && active.model.flows[$0].condition != nil
        }
        var holding: [Int] = []
        if !conditional.isEmpty {
            let chain = try scopeChain(active.record)
            holding = try conditional.filter {
                try holds(active.model.flows[$0], active: active, chain: chain, overlay: overlay)
            }
        }
        let taken = outgoing.filter {
            $0 == active.element.defaultFlow
                ? holding.isEmpty : active.model.flows[$0].condition == nil || holding.contains($0)
        }
        if taken.isEmpty, !outgoing.isEmpty {
            throw expressions.noFlow(outOf: active)
        }
        return taken
    }

    /// Whether a flow's condition holds; a flow without one always does.
    func holds(
        _ flow: SequenceFlow,
        active: ActiveElement,
        chain: [Key],
        overlay: [TextID: FEELValue] = [:]
    ) throws -> Bool {
        guard let condition = flow.condition else { return true }
        switch try expressions.evaluate(condition, in: active, chain: chain, overlay: overlay) {
        case .boolean(let value): return value
        case let other:
            throw StepFailure(
                type: .extractValue,
                message: "The condition of flow '\(flow.id)' must be a BOOLEAN, but is \(expressions.describe(other))"
            )
        }
    }

    /// Marks the element COMPLETED and takes the flows.
    func leave(_ active: ActiveElement, flows: [Int]) throws {
        if !active.isNew { try triggers.closeTriggers(of: active) }
        // Leaving an element resolves its incident.
        if active.record.incidentKey != nil, let incident = try state.elementInstance(active.key)?.incidentKey {
            try emit(IncidentResolved(key: incident, elementInstance: active.key))
        }
        let flows = try awaitedWork.endsLate(active) ? [] : flows
        let taken = flows.map { Int32($0) }
        if active.isNew {
            var record = active.record
            record.state = .completed
            record.endedAt = now
            try emit(ElementEntered(record: record, consumedFlows: active.consumedFlows, takenFlows: taken))
        } else {
            try emit(ElementCompleted(key: active.key, scope: active.record.scopeKey, time: now, takenFlows: taken))
        }
        try regions.releaseVariables(of: active)
        if active.record.scopeKey != nil { try undo.unprotect(active) }
        try compensations.keepForCompensation(active)
        try runtimeInstructions.followInstructions(after: active)
        guard let scope = active.record.scopeKey else {
            try instanceCompleted(active)
            return
        }
        for flow in flows {
            let target = active.model.flows[flow].target
            enqueue(.enter(element: Int32(target), flow: Int32(flow), scope: scope))
        }
        if flows.isEmpty { enqueue(.childEnded(scope: scope)) }
    }

    /// Handles the end of a child: a join may now proceed, and after the last child the scope ends too.
    func childEnded(_ scope: Key) throws {
        guard let record = try state.elementInstance(scope) else { return }
        switch record.state {
        case .activated where record.interruptedBy == scope:
            // A run that has failed.
            if record.activeChildren <= 0, try !cleanups.undoesNext(in: try located(record)) { try terminate(scope) }
        case .activated: try childEnded(inActivated: record)
        case .terminating where record.activeChildren <= 0: try finishTermination(try located(record))
        case .completing where record.activeChildren <= 0:
            // A terminate end event ended the other children. With an incident, an operator must resolve it first.
            guard record.incidentKey == nil else { return }
            let active = try located(record)
            guard !active.instance.isSuspended else { return hold(.childEnded(scope: scope), of: active.instance) }
            if try active.isWonRace && cleanups.undoesNext(in: active) { return }
            try complete(active)
        case .activating: try rewinds.continueRewind(at: record)
        case .completing, .terminating, .completed, .terminated: return
        }
    }

    private func childEnded(inActivated scope: ElementInstanceRecord) throws {
        if let next = scope.interruptedBy, scope.activeChildren == 1 {
            // Everything that the event sub-process interrupted has terminated.
            return enqueue(.activate(next))
        }
        let active = try located(scope)
        let hasWaitingGateways = active.instance.process.synchronizingGateways[active.index] != nil
        let isInTurns = scope.kind == .adHocSubProcess && active.element.adHoc?.isSequential ?? false
        let isBounded = scope.kind == .multiInstanceBody && active.element.loop?.concurrency != nil
        guard scope.activeChildren <= 0 || hasWaitingGateways || isInTurns || isBounded else { return }
        guard !active.instance.isSuspended else { return hold(.childEnded(scope: scope.key), of: active.instance) }
        if scope.kind == .serviceTask { return try serviceNodes.providerWasUndone(at: active) }
        if hasWaitingGateways, scope.kind == .adHocSubProcessInnerInstance, let outer = scope.scopeKey,
            !active.instance.process.sharedJoins(in: active.index).isEmpty
        {
            // A join of the ad-hoc sub-process may have been waiting for a token that moved here.
            enqueue(.childEnded(scope: outer))
        }
        if isBounded, try loops.continuesLoop(active) { return }
        if isInTurns, try adHocSubProcesses.beginNextInTurn(of: active) { return }
        if try joins.passSynchronizingGateway(in: active) { return }
        guard scope.activeChildren <= 0 else { return }
        if try loops.continuesLoop(active) || adHocSubProcesses.awaitsActivation(active)
            || compensations.isCompensating(active)
        {
            return
        }
        // Once its completion condition has held, an ad-hoc sub-process does not wait for missing tokens.
        let isClosed = try scope.kind == .adHocSubProcess && state.loop(scope.key)?.count != .max
        for gateway in isClosed ? [] : active.instance.process.joiningGateways[active.index] ?? [] {
            guard try state.takenFlows(scope: scope.key, gateway: Int32(gateway)).isEmpty else { return }
        }
        try complete(active)
    }

    private func instanceCompleted(_ active: ActiveElement) throws {
        let instance = active.instance.record
        try emit(InstanceEnded(key: instance.key, state: .completed, time: now))
        if let request = instance.awaitingRequest {
            let variables = try self.variables.shownVariables(of: instance.key, only: instance.awaitedVariables)
            release(.answer(request, .instanceCreated(created(active.instance, variables: variables))))
        }
        try instanceEnded(instance)
    }

    /// Runs after an instance has completed or was terminated.
    func instanceEnded(_ instance: ProcessInstanceRecord) throws {
        try dataSubjects.noteAtEnd(of: instance.key)
        if instance.parentInstanceKey != nil { enqueue(.calledInstanceEnded(instance: instance.key)) }
        if !instance.tags.isEmpty, instance.parentInstanceKey == nil { try remoteStarts.reportEnd(of: instance) }
        try slots.releaseLocks(of: instance)
    }

    func created(_ instance: InstanceContext, variables: VariableDocument?) -> Answer.InstanceCreated {
        let definition = instance.process.definition
        return Answer.InstanceCreated(
            processInstanceKey: instance.key,
            definitionKey: definition.key,
            processID: definition.processID,
            version: definition.version,
            tenantID: definition.tenantID,
            tags: instance.record.tags,
            businessID: instance.record.businessID,
            variables: variables
        )
    }
}
