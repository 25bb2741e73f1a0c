package import Records

/// Events of message delivery to instances in other groups.
extension EngineEvents {
    static let deliveries: [any EventKind.Type] = [
        RemoteSubscriptionOpened.self, RemoteSubscriptionClosed.self, MessageSent.self, MessageArrived.self,
        MessageReturned.self, KeptMessagesWanted.self,
    ]
}

package struct RemoteSubscriptionOpened: InsertsRow {
    package static let number: UInt64 = 470
    package var row: RemoteSubscriptionRecord
    package init(_ row: RemoteSubscriptionRecord) { self.row = row }
}

package struct RemoteSubscriptionClosed: RemovesRow {
    package typealias Row = RemoteSubscriptionRecord
    package static let number: UInt64 = 471
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A message is in transit, or another row has joined its queue.
package struct MessageSent: InsertsRow {
    package static let number: UInt64 = 472
    package var row: MessageDeliveryRecord
    package init(_ row: MessageDeliveryRecord) { self.row = row }
}

/// The other group has reported whether it had a subscriber, or another row has left its queue.
package struct MessageArrived: RemovesRow {
    package typealias Row = MessageDeliveryRecord
    package static let number: UInt64 = 473
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A subscription wants buffered messages, and must wait for the head of the queue.
package struct KeptMessagesWanted: EventKind, FieldCoded {
    package static let number: UInt64 = 484
    package static let blank = Self()

    package var key = Key(0)

    package init(key: Key = Key(0)) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageDeliveryKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(MessageDeliveryRecord.self).update(key) { $0.keptAfter = Key(0) }
    }
}

/// No instance of a process has taken a buffered message, so the next subscription may have it.
package struct MessageReturned: EventKind, FieldCoded {
    package static let number: UInt64 = 474
    package static let blank = Self()

    package var key = Key(0)
    package var processID = ""

    package init(key: Key = Key(0), processID: String = "") {
        self.key = key
        self.processID = processID
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageKey", &key)
        try visitor.field("processDefinitionId", &processID)
    }

    package func apply(to state: any GroupState) throws {
        _ = try state.rows(MessageRecord.self).update(key) { message in
            message.correlatedProcessIDs.removeAll { $0.hasSameBytes(as: processID) }
        }
    }
}
