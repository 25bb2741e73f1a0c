import BPMNModel

/// Opens and closes the events that an element waits for, and continues when one occurs.
struct Triggers: EnginePart, EmitsEvents, QueuesSteps, CallsBehaviors, UsesDataTypes, UsesJobs, UsesLifecycle,
    UsesRuntimeInstructions, UsesServiceNodes, UsesVariables, UsesAwaitedWork
{
    let core: Core<Self>

    /// An event happened at the element with this id, for which the element instance `key` waits.
    func trigger(_ elementID: String, host key: Key, variables: VariableDocument, part: Key) throws {
        let host = try located(key)
        try trigger(try host.instance.process.place(of: elementID), host: host, variables: variables, part: part)
    }

    /// An event happened for which `host` waits: its own, one behind an event-based gateway, a boundary event, or the
    /// start of an event sub-process inside.
    ///
    /// - Parameter part: which part of a parallel multiple event it is (`EventPartRecord.partKey`).
    func trigger(_ elementIndex: Int, host: ActiveElement, variables: VariableDocument, part: Key = Key(0)) throws {
        // A boundary event also applies to an element that an incident keeps in COMPLETING.
        guard host.record.state == .activated || host.record.state == .completing && elementIndex != host.index else {
            return
        }
        var variables = variables
        if host.model.elements[elementIndex].waitsForAll {
            let event = host.model.elements[elementIndex]
            guard let all = try gather(part, of: event, host: host.key, variables: variables) else { return }
            variables = all
        }
        if elementIndex == host.index {
            if host.serviceNode != nil { return try serviceNodes.serviceTimerFired(at: host) }
            try lifecycle.complete(host, result: variables)
        } else if host.element.kind == .eventBasedGateway {
            guard
                let flow = host.element.outgoing.first(where: { host.model.flows[$0].target == elementIndex }),
                let scope = host.record.scopeKey
            else { throw ExecutionFault("'\(host.element.id)' has no flow to its event") }
            try closeTriggers(of: host)
            try emit(ElementCompleted(key: host.key, scope: scope, time: now, takenFlows: [Int32(flow)]))
            let event = lifecycle.newElement(elementIndex, scope: scope, instance: host.instance, consumedFlows: 1)
            try lifecycle.complete(event, result: variables)
            try runtimeInstructions.followInstructions(after: host)
        } else if host.model.elements[elementIndex].kind == .startEvent {
            try startEventSubProcess(elementIndex, in: host, variables: variables)
        } else {
            try triggerBoundary(elementIndex, host: host, variables: variables)
        }
    }

    /// Continues at a boundary event. An interrupting one first terminates its host.
    func triggerBoundary(_ elementIndex: Int, host: ActiveElement, variables: VariableDocument) throws {
        guard let scope = host.record.scopeKey else {
            throw ExecutionFault("The process '\(host.element.id)' cannot have a boundary event")
        }
        var event = lifecycle.newElement(elementIndex, scope: scope, instance: host.instance, consumedFlows: 0)
        guard event.element.isInterrupting else {
            try lifecycle.complete(event, result: variables)
            return
        }
        try closeTriggers(of: host)
        // A canceled transaction is compensated after it has fully terminated.
        try lifecycle.enterActivated(&event, waitsFor: event.element.event == .cancel ? host.key : nil)
        let chain = try scopeChain(event.record)
        if event.element.outputMappings.isEmpty {
            try self.variables.deliver(variables, of: event, chain: chain[...], isEarly: true)
        } else {
            try self.variables.setAllLocal(variables, of: event)
        }
        if try host.hasUndo && awaitedWork.awaits(host, before: event.key) { return }
        try emit(ElementInterrupted(key: host.key, interruptor: event.key))
        try lifecycle.terminate(host.key)
    }
}
