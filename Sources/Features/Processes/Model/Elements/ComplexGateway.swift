import BPMNModel
import FEEL
import Records

/// Fires as soon as its activation condition holds, then waits for the remaining tokens that can reach it, and resets
/// (BPMN 2.0.2, clause 13.4.5). Both times it takes the flows whose condition holds. Unconditional flows and the
/// default flow are taken only the first time. Without an activation condition it only splits, once for each token.
struct ComplexGatewayBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        let resetting = try active.record.scopeKey.flatMap { scope in
            try execution.state.complexGateways(scope: scope).first { $0.resetKey == active.key }
        }
        guard let resetting else {
            let flows = try execution.lifecycle.takenFlows(
                active,
                overlay: ComplexGatewayBehavior.state(isWaitingForStart: true)
            )
            return try execution.lifecycle.leave(active, flows: flows)
        }
        let overlay = ComplexGatewayBehavior.state(isWaitingForStart: false)
        let flows = try active.element.outgoing.filter { index in
            let flow = active.model.flows[index]
            return try flow.condition != nil
                && execution.lifecycle.holds(flow, active: active, chain: chain, overlay: overlay)
        }
        try execution.emit(ComplexGatewayReset(resetting.key))
        try execution.lifecycle.leave(active, flows: flows)
    }

    /// The variables that the conditions of its flows can read.
    private static func state(isWaitingForStart: Bool) -> [TextID: FEELValue] {
        [TextID("waitingForStart"): .boolean(isWaitingForStart)]
    }
}

extension Joins {
    /// Fires a complex gateway that waits for its start and whose condition holds.
    ///
    /// - Returns: whether there was one.
    func activateComplexGateway(
        among gateways: [Int],
        _ activations: [ComplexGatewayRecord],
        in scope: ActiveElement
    ) throws -> Bool {
        for index in gateways where scope.model.elements[index].kind == .complexGateway {
            guard !activations.contains(where: { $0.gateway == Int32(index) }) else { continue }
            let waiting = try state.takenFlows(scope: scope.key, gateway: Int32(index))
            guard !waiting.isEmpty else { continue }
            let gateway = lifecycle.newElement(index, scope: scope.key, instance: scope.instance, consumedFlows: 0)
            let count = waiting.reduce(0) { $0 + Int64($1.count) }
            guard try mayStart(gateway, count: count, in: scope.record) else { continue }
            let flows = waiting.map(\.flow)
            try emit(FlowsJoined(scope: scope.key, gateway: Int32(index), flows: flows))
            try emit(
                ComplexGatewayActivated(
                    ComplexGatewayRecord(key: newKey(), scopeKey: scope.key, gateway: Int32(index), flows: flows)
                )
            )
            try lifecycle.activate(gateway)
            enqueue(.childEnded(scope: scope.key))
            return true
        }
        return false
    }

    private func mayStart(_ gateway: ActiveElement, count: Int64, in scope: ElementInstanceRecord) throws -> Bool {
        guard let condition = gateway.element.activationCondition else { return false }
        do {
            let value = try expressions.evaluate(
                condition,
                in: gateway,
                chain: try scopeChain(gateway.record),
                overlay: [TextID("activationCount"): .number(Decimal(count))]
            )
            if case .boolean(true) = value { return true }
            try expressions.noteErrorsOfCondition(at: gateway)
        } catch let failure as StepFailure {
            // The gateway has no instance yet, so the scope gets the incident. Resolving it evaluates the condition
            // again.
            if scope.incidentKey == nil { try incidents.raise(failure, at: scope, job: nil) }
        }
        return false
    }

    /// No more tokens can arrive: consumes the late ones and resets the gateway.
    func reset(_ activation: ComplexGatewayRecord, in scope: ActiveElement) throws {
        let index = Int(activation.gateway)
        let late = try state.takenFlows(scope: scope.key, gateway: activation.gateway).map(\.flow)
            .filter { !activation.flows.contains($0) }
        if !late.isEmpty { try emit(FlowsJoined(scope: scope.key, gateway: activation.gateway, flows: late)) }
        guard scope.model.elements[index].outgoing.contains(where: { scope.model.flows[$0].condition != nil }) else {
            return try emit(ComplexGatewayReset(activation.key))
        }
        let gateway = lifecycle.newElement(index, scope: scope.key, instance: scope.instance, consumedFlows: 0)
        var resetting = activation
        resetting.resetKey = gateway.key
        try emit(ComplexGatewayResetting(resetting))
        try lifecycle.activate(gateway)
    }
}
