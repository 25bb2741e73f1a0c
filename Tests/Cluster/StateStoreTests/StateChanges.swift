import Basics
import Records
import StateStore

@testable import ProcessEngine

/// Changes of rows as events make them, by name.
extension SQLiteState {
    func update<Element: Record>(_ row: Element) throws { try rows(Element.self).update(row.id) { $0 = row } }

    func endProcessInstance(_ key: Key, state: InstanceState, at time: GroupTime) throws {
        try rows(ProcessInstanceRecord.self).update(key) { instance in
            instance.state = state
            instance.endedAt = time
        }
    }

    func setElementState(_ key: Key, _ state: ElementState, endedAt: GroupTime?) throws {
        try rows(ElementInstanceRecord.self).update(key) { element in
            element.state = state
            element.endedAt = endedAt
        }
    }

    func setElementInterrupted(_ key: Key, by: Key) throws {
        try rows(ElementInstanceRecord.self).update(key) { $0.interruptedBy = by }
    }

    func setElementWaitsFor(_ key: Key, _ target: Key?) throws {
        try rows(ElementInstanceRecord.self).update(key) { $0.waitsFor = target }
    }

    func setElementIncident(_ key: Key, _ incident: Key?) throws {
        try rows(ElementInstanceRecord.self).update(key) { $0.incidentKey = incident }
    }

    func addActiveChildren(_ scope: Key, _ change: Int32) throws {
        try rows(ElementInstanceRecord.self).update(scope) { $0.activeChildren += change }
    }

    func addTakenFlow(_ record: TakenFlowRecord) throws { try FlowArrived(record).apply(to: self) }

    func removeTakenFlow(scope: Key, gateway: Int32, flow: Int32) throws {
        try FlowsJoined(scope: scope, gateway: gateway, flows: [flow]).apply(to: self)
    }

    func setVariable(_ key: Key, value: [UInt8]) throws {
        try rows(VariableRecord.self).update(key) { $0.value = value }
    }

    func setJobActivated(_ key: Key, worker: String, deadline: GroupTime, at time: GroupTime) throws {
        try JobActivated(key: key, worker: worker, deadline: deadline, time: time).apply(to: self)
    }

    func setJobEnded(_ key: Key, state: JobState, at time: GroupTime) throws {
        try JobEnded(key: key, state: state, time: time).apply(to: self)
    }

    func setMessageCorrelated(_ key: Key, processID: String) throws {
        try MessageCorrelated(key: key, processID: processID).apply(to: self)
    }

    func resolveIncident(_ key: Key) throws { try rows(IncidentRecord.self).update(key) { $0.isResolved = true } }

    func removeStartSubscription(_ key: Key) throws { try rows(StartSubscriptionRecord.self).remove(key) }
    func removeTimer(_ key: Key) throws { try rows(TimerRecord.self).remove(key) }
    func removeSubscription(_ key: Key) throws { try rows(SubscriptionRecord.self).remove(key) }
    func removeMessage(_ key: Key) throws { try rows(MessageRecord.self).remove(key) }
    func removeContinuation(_ key: Key) throws { try rows(ContinuationRecord.self).remove(key) }
    func removeQuarantine(subject: String) throws { try rows(QuarantineRecord.self).remove(TextID(subject)) }

    func insert(_ record: QuarantineRecord) throws { try rows(QuarantineRecord.self).put(record) }

    /// Queues a transfer.
    func insert(_ record: OutboxRecord) throws { try TransferQueued(record).apply(to: self) }

    func removeOutbox(targetGroup: GroupID, sequence: Int64) throws {
        try rows(OutboxRecord.self).remove(.init(targetGroup: targetGroup, sequence: sequence))
    }

    func setReceived(sourceGroup: GroupID, sequence: Int64) throws {
        try TransferReceived(sourceGroup: sourceGroup, sequence: sequence).apply(to: self)
    }
}
