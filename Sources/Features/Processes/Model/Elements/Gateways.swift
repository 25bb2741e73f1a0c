import BPMNModel

/// Takes the first flow whose condition holds, in the order of the file, else the default flow.
struct ExclusiveGatewayBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        try execution.lifecycle.leave(active, flows: try chosenFlow(active, chain: chain, in: execution))
    }

    private func chosenFlow(_ active: ActiveElement, chain: [Key], in execution: Execution) throws -> [Int] {
        let outgoing = active.element.outgoing
        if outgoing.count == 1, active.model.flows[outgoing[0]].condition == nil { return outgoing }
        for index in outgoing where index != active.element.defaultFlow {
            let flow = active.model.flows[index]
            if flow.condition != nil, try execution.lifecycle.holds(flow, active: active, chain: chain) {
                return [index]
            }
        }
        if let fallback = active.element.defaultFlow { return [fallback] }
        if outgoing.isEmpty { return [] }
        throw execution.expressions.noFlow(outOf: active)
    }
}

/// Takes all flows. With several incoming flows, it first waits for a token on each.
struct ParallelGatewayBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        try execution.lifecycle.leave(active, flows: active.element.outgoing)
    }
}

/// Waits for the first of several events.
struct EventBasedGatewayBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        var active = active
        let events = active.element.outgoing.map { active.model.flows[$0].target }
        let triggers = try execution.triggers.prepareTriggers(events, for: active, chain: chain)
        try execution.lifecycle.enterActivated(&active)
        try execution.triggers.openTriggers(triggers, for: active)
    }
}

/// Collects tokens at parallel, inclusive and complex gateways.
struct Joins: EnginePart, EmitsEvents, QueuesSteps, UsesAdHocSubProcesses, UsesExpressions, UsesIncidents, UsesLifecycle
{
    let core: Core<Self>

    /// A token reached an activity that needs several (BPMN 2.0.2, clause 10.3, `startQuantity`).
    ///
    /// - Returns: whether enough have arrived; the waiting ones are then consumed.
    func gather(flow: Int32, at index: Int, scope: ElementInstanceRecord, quantity: Int32) throws -> Bool {
        let waiting = try state.takenFlows(scope: scope.key, gateway: Int32(index))
            .flatMap { Array(repeating: $0.flow, count: Int($0.count)) }
        guard waiting.count + 1 >= Int(quantity) else {
            try lifecycle.hold(element: index, flow: flow, scope: scope)
            enqueue(.childEnded(scope: scope.key))
            return false
        }
        try emit(FlowsJoined(scope: scope.key, gateway: Int32(index), flows: waiting))
        return true
    }

    /// A token reached a join. It fires once each incoming flow has a token, and surplus tokens keep waiting.
    func arrive(at index: Int, flow: Int32, scope: ElementInstanceRecord, instance: InstanceContext) throws {
        let element = instance.element(index)
        let waiting = try state.takenFlows(scope: scope.key, gateway: Int32(index)).map(\.flow)
        let missing = element.incoming.filter { $0 != Int(flow) && !waiting.contains(Int32($0)) }
        guard missing.isEmpty else {
            try emit(
                FlowArrived(
                    TakenFlowRecord(
                        scopeKey: scope.key,
                        processInstanceKey: instance.key,
                        gateway: Int32(index),
                        flow: flow,
                        count: 1
                    )
                )
            )
            enqueue(.childEnded(scope: scope.key))
            return
        }
        // The token that just arrived was never stored. One token of each other flow is consumed.
        let joined = element.incoming.map { Int32($0) }.filter { $0 != flow }
        try emit(FlowsJoined(scope: scope.key, gateway: Int32(index), flows: joined))
        try lifecycle.activate(lifecycle.newElement(index, scope: scope.key, instance: instance, consumedFlows: 1))
    }
}
