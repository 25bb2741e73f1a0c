import BPMNModel
import Records
import StateStore

@testable import ProcessEngine

/// Whether everything that is active waits for something that may happen.
extension EngineHarness {
    /// Element instances that nothing can move any more. Asked when no chain is left to go on.
    func stuckElements() throws -> [String] {
        guard try state.continuations(after: Key(0), limit: 1).isEmpty else { return [] }
        let active = try StateDump.elementInstances(state).filter { !$0.state.isFinal }
        let interruptors = Set(active.compactMap(\.interruptedBy))
        return try active.filter { try !waits($0, interruptors) }.map { element in
            "'\(element.elementID)' (\(element.kind), \(element.state)) of \(element.processInstanceKey) waits for nothing"
        }
    }

    private func waits(_ element: ElementInstanceRecord, _ interruptors: Set<Key>) throws -> Bool {
        // What is inside is asked itself.
        if element.activeChildren > 0 || element.incidentKey != nil { return true }
        // It goes on when what it has interrupted has ended, and so does the event inside that started it.
        if interruptors.contains(element.key) || element.scopeKey.map(interruptors.contains) ?? false { return true }
        if try state.processInstance(element.processInstanceKey)?.suspendedAt != nil { return true }
        // What was placed in a scope that has not begun begins with it.
        if element.state == .activating || element.kind == .startEvent, let scope = element.scopeKey,
            try state.elementInstance(scope)?.state == .activating
        {
            return true
        }
        if try state.isWaitingForLock(element.key) { return true }
        // A step that is rewound to starts when what it follows has ended and is undone.
        if try state.rows(ReentryRecord.self).get(element.key)?.isRepetition == false { return true }
        if let target = element.waitsFor {
            if let job = try state.job(target), job.state != .completed, job.state != .canceled { return true }
            if let task = try state.userTask(target), !task.state.isFinal { return true }
            if let called = try state.processInstance(target), called.state == .active { return true }
        }
        switch element.kind {
        case .intermediateCatchEvent, .receiveTask, .eventBasedGateway: return try hasTrigger(element)
        case .adHocSubProcess: return element.state == .activated
        // A gateway inside waits for a flow that was taken back.
        default: return try !state.takenFlows(scope: element.key).isEmpty
        }
    }

    private func hasTrigger(_ element: ElementInstanceRecord) throws -> Bool {
        let key = element.key
        return try !state.timers(elementInstance: key).isEmpty || !state.subscriptions(elementInstance: key).isEmpty
            || !state.signalSubscriptions(elementInstance: key).isEmpty
            || state.conditionSubscriptions(processInstance: element.processInstanceKey)
                .contains { $0.elementInstanceKey == key }
    }
}
