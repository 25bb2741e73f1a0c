package import Records

extension EngineEvents {
    static let signals: [any EventKind.Type] = [
        SignalSubscriptionOpened.self, SignalSubscriptionClosed.self, SignalBroadcast.self, SignalReached.self,
        SignalDelivered.self, SignalKept.self,
    ]
}

package struct SignalSubscriptionOpened: InsertsRow {
    package static let number: UInt64 = 180
    package var row: SignalSubscriptionRecord
    package init(_ row: SignalSubscriptionRecord) { self.row = row }
}

package struct SignalSubscriptionClosed: RemovesRow {
    package typealias Row = SignalSubscriptionRecord
    package static let number: UInt64 = 181
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct SignalBroadcast: InsertsRow {
    package static let number: UInt64 = 182
    package var row: SignalRecord
    package init(_ row: SignalRecord) { self.row = row }

    package var contentBytes: Int { row.variables.byteCount }
    package var counter: EventCounter? { .signalsBroadcast }
}

/// All subscriptions up to this key have been triggered; others wait for a later step.
package struct SignalReached: EventKind, FieldCoded {
    package static let number: UInt64 = 183
    package static let blank = Self()

    package var key = Key(0)
    package var subscription = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("signalKey", &key)
        try visitor.field("signalSubscriptionKey", &subscription)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(SignalRecord.self).update(key) { $0.reached = subscription }
    }
}

package struct SignalDelivered: RemovesRow {
    package typealias Row = SignalRecord
    package static let number: UInt64 = 184
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A signal waits for the suspended instance whose subscription it has reached.
package struct SignalKept: InsertsRow {
    package static let number: UInt64 = 548
    package var row: SignalRecord
    package init(_ row: SignalRecord) { self.row = row }

    package var contentBytes: Int { row.variables.byteCount }
}
