import BPMNModel

/// Activates, completes and terminates element instances, and moves tokens between them.
struct Lifecycle: EnginePart, EmitsEvents, QueuesSteps, CallsBehaviors, UsesAdHocSubProcesses, UsesCompensations,
    UsesConditions, UsesDataTypes, UsesExecutionListeners, UsesExpressions, UsesIncidents, UsesInstanceAuthorization,
    UsesJoins, UsesLoops, UsesMappings, UsesMessageWaits, UsesPlacements, UsesRegions, UsesRemoteStarts, UsesRewinds,
    UsesRuntimeInstructions, UsesServiceNodes, UsesSlots, UsesSuspensions, UsesTriggers, UsesUndo, UsesUndoLog,
    UsesUserTasks, UsesVariables, UsesAwaitedWork, UsesCleanups, UsesOutputCollections, UsesDataSubjects
{
    let core: Core<Self>

    /// Enters an element on a flow.
    func enter(element index: Int, flow: Int32?, scope: Key) throws {
        guard let scopeRecord = try state.elementInstance(scope) else {
            throw ExecutionFault("Scope \(scope) is missing from the state")
        }
        let instance = try instance(scopeRecord.processInstanceKey)
        if scopeRecord.state == .activating { return try hold(element: index, flow: flow, scope: scopeRecord) }
        // No element is entered in a scope that an event sub-process has interrupted.
        if !scopeRecord.letsInsideGoOn {
            if try cleanups.passes(to: index, in: scope, of: instance) { return }
            try emit(FlowsDropped(scope: scope, count: 1))
            enqueue(.childEnded(scope: scope))
            return
        }
        guard try !isBeingEnded(instance.record) || isInHandler(scopeRecord, of: instance) else {
            if try state.elementInstance(instance.key)?.state != .terminating { enqueue(.terminate(instance.key)) }
            // Keep the flow, or the scope might complete first. It is dropped when the scope is terminated.
            return enqueue(.enter(element: Int32(index), flow: flow, scope: scope))
        }
        guard !instance.isSuspended else {
            return hold(.enter(element: Int32(index), flow: flow, scope: scope), of: instance)
        }
        if scopeRecord.kind == .adHocSubProcessInnerInstance, let flow, instance.process.isSharedJoin(index) {
            return try adHocSubProcesses.handOver(flow: flow, to: index, from: scopeRecord)
        }
        let element = instance.element(index)
        if element.kind == .exclusiveGateway, let flow {
            try cleanups.noteArrival(at: index, on: flow, in: scope, of: instance)
        }
        if element.kind == .parallelGateway && element.incoming.count > 1, let flow {
            try joins.arrive(at: index, flow: flow, scope: scopeRecord, instance: instance)
            return
        }
        let synchronizing = instance.process.synchronizingGateways[element.parent ?? 0]
        if let flow, synchronizing?.contains(index) ?? false {
            return try joins.arrive(atSynchronizing: index, flow: flow, scope: scopeRecord)
        }
        let quantity = element.startQuantity
        if let flow, quantity > 1, try !joins.gather(flow: flow, at: index, scope: scopeRecord, quantity: quantity) {
            return
        }
        if scopeRecord.kind == .adHocSubProcess {
            return try adHocSubProcesses.enterAdHoc(
                element: index,
                scope: scopeRecord,
                instance: instance,
                consumedFlows: 1
            )
        }
        let active = newElement(index, scope: scope, instance: instance, consumedFlows: 1)
        try activate(active)
        // The token may no longer be able to reach a join that waits for it.
        if synchronizing != nil { enqueue(.childEnded(scope: scope)) }
    }

    /// Whether the instance's caller or root is terminating, so that it will be terminated too. Without this check, a
    /// tree could grow faster than it is terminated.
    private func isBeingEnded(_ record: ProcessInstanceRecord) throws -> Bool {
        guard let caller = record.parentElementInstanceKey else { return false }
        return try undo.isAbandoned(root: record.rootInstanceKey)
            || state.elementInstance(caller)?.state == .terminating
    }

    /// Whether a scope belongs to a compensation handler that runs although its called instance is being ended.
    private func isInHandler(_ scope: ElementInstanceRecord, of instance: InstanceContext) throws -> Bool {
        try !undo.isAbandoned(root: instance.record.rootInstanceKey)
            && scopeChain(scope).contains(where: undo.isUndoing)
    }

    /// An element instance that is not yet in the state.
    func newElement(_ index: Int, scope: Key, instance: InstanceContext, consumedFlows: Int32) -> ActiveElement {
        let element = instance.element(index)
        let record = ElementInstanceRecord(
            key: newKey(),
            processInstanceKey: instance.key,
            elementID: element.id,
            name: element.name,
            kind: element.loop == nil ? element.kind : .multiInstanceBody,
            scopeKey: scope,
            state: .activating,
            startedAt: now,
            activeChildren: 0
        )
        return ActiveElement(
            record: record,
            index: index,
            instance: instance,
            isNew: true,
            consumedFlows: consumedFlows
        )
    }

    /// Discards the pending tokens in a scope.
    func dropFlows(of scope: ElementInstanceRecord, instance: InstanceContext) throws {
        let pending = dropPendingEntries(
            into: scope.key,
            except: try cleanups.waysToFinally(in: scope.key, of: instance)
        )
        if pending > 0 { try emit(FlowsDropped(scope: scope.key, count: pending)) }
        let scopeIndex = instance.process.model.index(of: scope.elementID) ?? 0
        if instance.process.synchronizingGateways[scopeIndex] != nil {
            for gateway in try state.complexGateways(scope: scope.key) { try emit(ComplexGatewayReset(gateway.key)) }
        }
        guard scope.state == .activating || instance.process.joiningGateways[scopeIndex] != nil else { return }
        for waiting in try state.takenFlows(scope: scope.key) {
            let flows = Array(repeating: waiting.flow, count: Int(waiting.count))
            try emit(FlowsJoined(scope: scope.key, gateway: waiting.gateway, flows: flows))
        }
    }

    /// Runs an activation: input mappings, then what the element's kind does. A failure becomes an incident and the
    /// element stays ACTIVATING.
    func activate(_ active: ActiveElement) throws {
        if environment.trappingElementIDs.contains(active.element.id) {
            fatalError("element '\(active.element.id)' is set to trap the process")
        }
        do {
            guard try regions.locksEntry(of: active) else { return }
            let chain = try scopeChain(active.record)
            if active.element.listeners.isEmpty {
                try mappings.applyInputMappings(active, chain: chain)
            } else {
                let event: Listener.Event = active.record.kind == .multiInstanceBody ? .beforeAll : .start
                let isReady = try executionListeners.passListeners(event, of: active, chain: chain) {
                    try mappings.applyInputMappings(active, chain: chain)
                }
                guard isReady else { return }
            }
            try dataTypes.checkTypes(inNew: active)
            try ElementBehaviors.behavior(of: active.element.kind).activate(active, chain: chain, in: execution)
        } catch let failure as StepFailure {
            try enterActivating(active)
            try incidents.raise(failure, at: active.record, job: nil)
        }
    }

    /// Leaves an element ACTIVATING when its own work does not start in the same step.
    func enterActivating(_ active: ActiveElement, waitsFor target: Key? = nil) throws {
        guard active.isNew else {
            if target != nil { try emit(ElementWaits(key: active.key, target: target)) }
            return
        }
        var record = active.record
        record.state = .activating
        record.waitsFor = target
        try emit(ElementEntered(record: record, consumedFlows: active.consumedFlows, takenFlows: []))
    }

    func resumeActivation(_ key: Key) throws {
        guard let record = try state.elementInstance(key), record.state == .activating, record.incidentKey == nil
        else { return }
        let active = try located(record)
        guard !active.instance.isSuspended else { return hold(.activate(key), of: active.instance) }
        if try placements.beginsWithPlaced(active) { return }
        try activate(active)
    }

    /// Marks the element ACTIVATED, waiting for `target`.
    func enterActivated(_ active: inout ActiveElement, waitsFor target: Key? = nil) throws {
        active.record.state = .activated
        active.record.waitsFor = target
        if active.isNew {
            try emit(ElementEntered(record: active.record, consumedFlows: active.consumedFlows, takenFlows: []))
            active.isNew = false
        } else {
            try emit(ElementChanged(key: active.key, state: .activated))
            if target != nil { try emit(ElementWaits(key: active.key, target: target)) }
        }
        switch active.record.kind {
        case .userTask, .receiveTask, .intermediateCatchEvent, .eventBasedGateway:
            try remoteStarts.reportWait(in: active.instance.record)
        default: break
        }
    }
}
