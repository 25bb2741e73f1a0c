import Basics
import ProcessEngine
import Records

/// Applies the events of format 1 to today's state.
///
/// Fields are only ever added at the end, so an event of format 1 is the first fields of today's event with the same
/// number. The counts in this file describe format 1 and never change.
struct LegacyEvents {
    let state: any GroupState
    var receipts = LegacyReceipts()

    /// Applies the payload of one log entry, and advances the position's time and key counter.
    mutating func apply(batch payload: [UInt8], at position: inout StatePosition) throws {
        var reader = ByteReader(payload)
        guard try reader.byte() == 1 else { throw DecodingFailure("The old log has a batch whose version is not 1") }
        position.time = max(position.time, try reader.groupTime())
        position.keyCounter = try reader.int64()
        _ = (try reader.byte(), try reader.unsigned(), try reader.unsigned())  // The leader's digest.
        while !reader.isAtEnd {
            let number = try reader.unsigned()
            if let event = try Self.event(number, &reader) {
                try event.apply(to: state)
            } else {
                try applyChangedEvent(number, &reader)
            }
        }
    }

    /// Reads an event whose meaning is the same today; nil for any other.
    private static func event(_ number: UInt64, _ reader: inout ByteReader) throws -> (any EventKind)? {
        switch number {
        case 1: DefinitionAdded(try reader.first(11))
        case 2: ResourceAdded(try reader.first(3))
        case 3: StartSubscriptionOpened(try reader.first(6))
        case 4: StartSubscriptionClosed(try reader.key())
        case 10: InstanceCreated(try reader.first(15))
        case 11: try reader.first(3) as InstanceEnded
        case 21: try reader.first(2) as ElementChanged
        case 23: try reader.first(3) as ElementTerminated
        case 24: try reader.first(2) as ElementInterrupted
        case 25: try reader.first(2) as ElementWaits
        case 26: FlowArrived(try reader.first(5))
        case 27: try reader.first(3) as FlowsJoined
        case 28: try reader.first(1) as ElementFlowStarted
        case 29: try reader.first(2) as FlowsDropped
        case 30: VariableCreated(try reader.first(5))
        case 31: try reader.first(2) as VariableUpdated
        case 40: IncidentCreated(try reader.first(10))
        case 41: try reader.first(2) as IncidentResolved
        case 100: JobCreated(try reader.first(19))
        case 101: try reader.first(4) as JobActivated
        case 102: try reader.first(3) as JobEnded
        case 103: JobChanged(try reader.first(19))
        case 110: UserTaskCreated(try reader.first(17))
        case 111: UserTaskChanged(try reader.first(17))
        case 150: TimerScheduled(try reader.first(9))
        case 151: try reader.first(2) as TimerRemoved
        case 160: SubscriptionOpened(try reader.first(9))
        case 161: SubscriptionClosed(try reader.key())
        case 170: MessagePublished(try reader.first(8))
        case 171: try reader.first(2) as MessageCorrelated
        case 172: MessageRemoved(try reader.key())
        case 201: ContinuationRemoved(try reader.key())
        case 221: try reader.first(2) as TransferAcknowledged
        case 222: try reader.first(2) as TransferReceived
        default: nil
        }
    }

    private mutating func applyChangedEvent(_ number: UInt64, _ reader: inout ByteReader) throws {
        switch number {
        case 20:
            var event = ElementEntered.blank
            event.record = try reader.first(13)
            (event.consumedFlows, event.takenFlows) = (try reader.int32(), try reader.list { try $0.int32() })
            try event.apply(to: state)
            try forgetTakenFlows(of: event.record.key)
        case 22:
            let event: ElementCompleted = try reader.first(4)
            try event.apply(to: state)
            try forgetTakenFlows(of: event.key)
        case 200: try addContinuation(try reader.key(), instance: try reader.key(), steps: &reader)
        case 210: try receipts.readAnswered(&reader)
        case 211: try receipts.readForgotten(&reader)
        case 220:
            let record = try Self.outboxRecord(to: try reader.group(), sequence: try reader.int64(), content: &reader)
            _ = (try reader.optionalString(), try LegacyReceipts.receipt(&reader))
            try TransferQueued(record).apply(to: state)
        case 230:
            try addQuarantine(try reader.string(), incident: try reader.optionalKey(), at: try reader.groupTime())
        case 231: try state.rows(QuarantineRecord.self).remove(TextID(try reader.string()))
        default: throw DecodingFailure("The old log has the unknown event \(number)")
        }
    }

    /// A saved state of format 1 lacks them, and a node that replays an entry must get the same rows as one that had
    /// saved it.
    private func forgetTakenFlows(of element: Key) throws {
        try state.rows(ElementInstanceRecord.self).update(element) { $0.takenFlows = FlowPlaces() }
    }

    // MARK: Rows whose form has changed

    /// The row names the instance for now. `GroupImport` replaces it with the root once the log is applied.
    func addContinuation(_ key: Key, instance: Key, steps reader: inout ByteReader) throws {
        var record = ContinuationRecord.blank
        (record.key, record.rootInstanceKey) = (key, instance)
        record.steps = try reader.list { reader in
            // Step 5 offered buffered messages to a subscription. Today the message event, kind 1, resumes.
            var ahead = reader
            guard try ahead.byte() == 5 else { return try Step(from: &reader) }
            try reader.skip(1)
            return .resume(event: 1, try reader.key())
        }
        try state.insert(record)
    }

    func addQuarantine(_ subject: String, incident: Key?, at time: GroupTime) throws {
        let reason = "It ended the server twice."
        try state.rows(QuarantineRecord.self).put(
            QuarantineRecord(subject: subject, title: subject, reason: reason, incidentKey: incident, at: time)
        )
    }

    static func outboxRecord(to group: GroupID, sequence: Int64, content: inout ByteReader) throws -> OutboxRecord {
        guard try content.byte() == 0 else {
            throw DecodingFailure("The old log has a transfer that is not a deployment")
        }
        var record = OutboxRecord.blank
        (record.targetGroup, record.sequence) = (group, sequence)
        record.content = .definitions(
            try content.list { try $0.first(11) },
            resources: try content.list { try $0.first(3) }
        )
        return record
    }
}

extension ByteReader {
    /// Reads the first fields of a value. The others keep their defaults.
    fileprivate mutating func first<Value: FieldCoded>(_ count: Int) throws -> Value {
        var fields = FirstFields(reader: self, remaining: count)
        var value = Value.blank
        try value.fields(&fields)
        self = fields.reader
        return value
    }
}

private struct FirstFields: FieldVisitor {
    typealias Failure = any Error

    var reader: ByteReader
    var remaining: Int

    private mutating func isPresent() -> Bool {
        remaining -= 1
        return remaining >= 0
    }

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) throws {
        guard isPresent() else { return }
        // Dropped, as in `LegacyDatabase`.
        if name == "awaitingRequest" { _ = try reader.optionalString() } else { value = try Value(from: &reader) }
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) throws { try blob(name, &bytes) }

    mutating func blob(_ name: String, _ bytes: inout [UInt8]) throws {
        if isPresent() { bytes = try reader.byteArray() }
    }

    mutating func list(_ name: String, _ texts: inout [String]) throws {
        if isPresent() { texts = try reader.strings() }
    }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) throws {
        if isPresent() { values = try reader.list { try Value(from: &$0) } }
    }
}
