package import Records

extension EngineEvents {
    static let timers: [any EventKind.Type] = [TimerScheduled.self, TimerRemoved.self]

    static let messages: [any EventKind.Type] = [
        SubscriptionOpened.self, SubscriptionClosed.self, MessagePublished.self, MessageCorrelated.self,
        MessageRemoved.self, SubscriptionCorrelated.self,
    ]
}

package struct TimerScheduled: InsertsRow {
    package static let number: UInt64 = 150
    package var row: TimerRecord
    package init(_ row: TimerRecord) { self.row = row }

    package var due: Due? { .at(row.dueAt) }
}

package struct TimerRemoved: EventKind, FieldCoded {
    package static let number: UInt64 = 151
    package static let blank = Self()

    package var key = Key(0)
    package var isTriggered = false

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("timerKey", &key)
        try visitor.field("isTriggered", &isTriggered)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(TimerRecord.self).remove(key)
    }

    package var counter: EventCounter? { isTriggered ? .timersTriggered : nil }
}

/// A message was correlated. The row is kept for searches.
package struct SubscriptionCorrelated: InsertsRow {
    package static let number: UInt64 = 460
    package var row: CorrelatedSubscriptionRecord
    /// Who sent the message. It is not encoded: only the leader needs it, for the event's note.
    package var sender: String?
    package init(_ row: CorrelatedSubscriptionRecord) { self.row = row }
    package static func == (left: Self, right: Self) -> Bool { left.row == right.row }
    package func hash(into hasher: inout Hasher) { hasher.combine(row) }
}

package struct SubscriptionOpened: InsertsRow {
    package static let number: UInt64 = 160
    package var row: SubscriptionRecord
    package init(_ row: SubscriptionRecord) { self.row = row }
}

package struct SubscriptionClosed: RemovesRow {
    package typealias Row = SubscriptionRecord
    package static let number: UInt64 = 161
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct MessagePublished: InsertsRow {
    package static let number: UInt64 = 170
    package var row: MessageRecord
    package init(_ row: MessageRecord) { self.row = row }

    package var due: Due? { .at(row.expiresAt) }
    package var counter: EventCounter? { .messagesPublished }
}

package struct MessageCorrelated: EventKind, FieldCoded {
    package static let number: UInt64 = 171
    package static let blank = Self()

    package var key = Key(0)
    package var processID = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageKey", &key)
        try visitor.field("processDefinitionId", &processID)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(MessageRecord.self).update(key) { message in
            guard !message.correlatedProcessIDs.contains(where: { $0.hasSameBytes(as: processID) }) else { return }
            message.correlatedProcessIDs.append(processID)
        }
    }
}

package struct MessageRemoved: RemovesRow {
    package typealias Row = MessageRecord
    package static let number: UInt64 = 172
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
