import BPMNModel

/// Takes all flows whose condition holds, else the default flow. With several incoming flows, it first waits for all
/// tokens that can still arrive.
struct InclusiveGatewayBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        try execution.lifecycle.leave(active, flows: try execution.lifecycle.takenFlows(active))
    }
}

/// A gateway that is waiting for more tokens.
private struct WaitingGateway {
    let index: Int
    /// The incoming flows on which no further token is expected.
    let arrived: [Int32]
    /// The elements from which a token that it must wait for can still arrive.
    let upstream: Set<Int>
    /// Whether an incoming flow still lacks a token.
    let isIncomplete: Bool
    /// For a complex gateway: the record of its activation.
    let activation: ComplexGatewayRecord?
}

extension Joins {
    /// A token reached a synchronizing gateway, which is re-evaluated whenever something in its scope moves or ends.
    func arrive(atSynchronizing index: Int, flow: Int32, scope: ElementInstanceRecord) throws {
        try emit(
            FlowArrived(
                TakenFlowRecord(
                    scopeKey: scope.key,
                    processInstanceKey: scope.processInstanceKey,
                    gateway: Int32(index),
                    flow: flow,
                    count: 1
                )
            )
        )
        enqueue(.childEnded(scope: scope.key))
    }

    /// Fires or resets a gateway that no more tokens can reach: each incoming flow has a token, or no active element in
    /// the scope leads to one that has none. It consumes one token per flow, and a second token on a flow waits for the
    /// next firing.
    ///
    /// - Returns: whether there was such a gateway.
    func passSynchronizingGateway(in scope: ActiveElement) throws -> Bool {
        guard let gateways = scope.instance.process.synchronizingGateways[scope.index] else { return false }
        let activations = try state.complexGateways(scope: scope.key)
        if try activateComplexGateway(among: gateways, activations, in: scope) { return true }
        var waiting = try gateways.compactMap { try waitingGateway($0, activations, in: scope) }
        guard !waiting.isEmpty else { return false }
        try removeAwaiting(&waiting, in: scope)
        guard let next = first(of: waiting, in: scope) else { return false }
        if let activation = next.activation {
            try reset(activation, in: scope)
        } else {
            try emit(FlowsJoined(scope: scope.key, gateway: Int32(next.index), flows: next.arrived))
            try lifecycle.activate(
                lifecycle.newElement(next.index, scope: scope.key, instance: scope.instance, consumedFlows: 0)
            )
        }
        enqueue(.childEnded(scope: scope.key))
        return true
    }

    /// A gateway waits for those upstream of it. In a cycle, it does not wait for a token that could also arrive on a
    /// flow that already has one (BPMN 2.0.2, clause 13.4.3), so an inner block's join fires before the outer block's.
    private func first(of waiting: [WaitingGateway], in scope: ActiveElement) -> WaitingGateway? {
        let first = waiting.first { gateway in
            !waiting.contains { $0.index != gateway.index && gateway.upstream.contains($0.index) }
        }
        if let first { return first }
        // A gateway downstream of the cycle waits for all of it.
        let circle = waiting.filter { gateway in
            waiting.allSatisfy { !gateway.upstream.contains($0.index) || $0.upstream.contains(gateway.index) }
        }
        let process = scope.instance.process
        let next = circle.first { gateway in
            !circle.contains { other in
                other.index != gateway.index && gateway.upstream.contains(other.index)
                    && !process.upstream(of: gateway.index, on: gateway.arrived).contains(other.index)
            }
        }
        return next ?? circle.first ?? waiting.first
    }

    private func waitingGateway(
        _ index: Int,
        _ activations: [ComplexGatewayRecord],
        in scope: ActiveElement
    ) throws -> WaitingGateway? {
        var arrived = try state.takenFlows(scope: scope.key, gateway: Int32(index)).map(\.flow)
        let element = scope.model.elements[index]
        var activation: ComplexGatewayRecord?
        if element.kind == .complexGateway {
            guard let known = activations.first(where: { $0.gateway == Int32(index) }), known.resetKey == nil else {
                return nil
            }
            activation = known
            arrived = Set(arrived + known.flows).sorted()
        }
        guard !arrived.isEmpty else { return nil }
        let missing = element.incoming.map { Int32($0) }.filter { !arrived.contains($0) }
        return WaitingGateway(
            index: index,
            arrived: arrived,
            upstream: scope.instance.process.upstream(of: index, on: missing),
            isIncomplete: !missing.isEmpty,
            activation: activation
        )
    }

    /// Removes the gateways that a token can still reach.
    private func removeAwaiting(_ waiting: inout [WaitingGateway], in scope: ActiveElement) throws {
        let pageLimit = 100
        var count: Int32 = 0
        var last: Key?
        while waiting.contains(where: \.isIncomplete) {
            let page = try state.activeChildren(scope: scope.key, after: last, limit: pageLimit)
            for child in page {
                if child.kind == .adHocSubProcessInnerInstance {
                    let occupied = try adHocSubProcesses.occupiedElements(in: child, of: scope.instance)
                    waiting.removeAll { gateway in
                        occupied.map { !gateway.upstream.isDisjoint(with: $0) } ?? gateway.isIncomplete
                    }
                    continue
                }
                let index = try scope.instance.process.place(of: child.elementID)
                waiting.removeAll { $0.upstream.contains(index) }
            }
            // The scan is charged to the instance's budget.
            charge(expressionSteps: page.count)
            count += Int32(page.count)
            last = page.last?.key
            guard page.count == pageLimit else { break }
        }
        // A token in transit could be anywhere, so check again when it arrives.
        if let record = try state.elementInstance(scope.key), record.activeChildren > count {
            waiting.removeAll(where: \.isIncomplete)
        }
    }
}
