import BPMNModel

/// The process itself. An instance is active immediately, unless it has event sub-processes or start listeners. It is
/// then activated like any other scope, and tokens that arrived in the meantime continue afterwards.
struct ProcessBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        var active = active
        let triggers = try execution.triggers.prepareTriggers(active.attachedEvents, for: active, chain: chain)
        try execution.lifecycle.enterActivated(&active)
        try execution.triggers.openTriggers(triggers, for: active)
        for waiting in try execution.state.takenFlows(scope: active.key) {
            try execution.lifecycle.release(waiting)
        }
        try execution.placements.activatePlaced(in: active.key, of: active.key)
        execution.enqueue(.childEnded(scope: active.key))
    }
}

extension ElementInstanceRecord {
    /// Whether it is a start event that has applied its mappings and waits for its process to be activated. Start
    /// events of event sub-processes never wait.
    var awaitsProcess: Bool { kind == .startEvent && state == .activated && scopeKey == processInstanceKey }
}

extension Lifecycle {
    private static let noFlow: Int32 = -1

    /// Whether a start event with listeners must wait for its process to be activated. Its mappings are applied first,
    /// because the activation may need them.
    func awaitsProcess(_ active: ActiveElement) throws -> Bool {
        guard active.element.kind == .startEvent, active.record.scopeKey == active.instance.key,
            try state.elementInstance(active.instance.key)?.state == .activating
        else { return false }
        guard !active.record.awaitsProcess else { return true }
        try mappings.applyOutputMappings(of: active)
        var active = active
        try enterActivated(&active)
        return true
    }

    /// Holds a token until its scope is activated, which an incident or a listener has delayed.
    func hold(element index: Int, flow: Int32?, scope: ElementInstanceRecord) throws {
        try emit(
            FlowArrived(
                TakenFlowRecord(
                    scopeKey: scope.key,
                    processInstanceKey: scope.processInstanceKey,
                    gateway: Int32(index),
                    flow: flow ?? Self.noFlow,
                    count: 1
                )
            )
        )
    }

    func release(_ waiting: TakenFlowRecord) throws {
        let flow = waiting.flow == Self.noFlow ? nil : waiting.flow
        for _ in 0..<waiting.count {
            try emit(FlowsJoined(scope: waiting.scopeKey, gateway: waiting.gateway, flows: [waiting.flow]))
            try emit(ElementFlowStarted(key: waiting.scopeKey))
            enqueue(.enter(element: waiting.gateway, flow: flow, scope: waiting.scopeKey))
        }
    }
}
