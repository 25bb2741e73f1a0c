import Basics
package import Records
package import StateMachine

/// The place of a run among those with the same name, path or message key. It has a row of its own, because that of
/// the run can be large.
package struct TurnRecord: Hashable, Sendable {
    enum Stage: UInt8, NumberedWord {
        /// It is queued, and the next of its key.
        case ready = 0
        /// It is queued behind another.
        case behind = 1
        case running = 2
        /// It is a dead letter or may be run again, and holds up nothing.
        case kept = 3
    }

    /// That of its run.
    var key = Key(0)
    var scheduleKey = Key(0)
    /// A hash of the name, path or message key.
    var orderKey = ""
    var stage = Stage.ready
}

extension TurnRecord: Record {
    static let ofKey = Index("schedule_turn_key", ["scheduleKey", "orderKey", "stage"])
    static let ready = Index("schedule_turn_ready", ["scheduleKey"], where: .equals("stage", 0))

    package static let table = Table(
        number: 558,
        name: "schedule_turn",
        key: ["runKey"],
        indexes: [ofKey, ready],
        since: 6
    )
    package static let blank = TurnRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runKey", &key)
        try visitor.field("scheduleKey", &scheduleKey)
        try visitor.field("orderKey", &orderKey)
        try visitor.field("stage", &stage)
    }
}

/// A run has got a place among those of its key, or another one.
package struct TurnSaved: ReplacesRow {
    package static let number: UInt64 = 1_585
    package static let since: FeatureLevel = 6
    package var row: TurnRecord
    package init(_ row: TurnRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(TurnRecord.self).put(row) }
}

/// A run holds up no other any more.
package struct TurnRemoved: RemovesRow {
    package typealias Row = TurnRecord
    package static let number: UInt64 = 1_586
    package static let since: FeatureLevel = 6
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
