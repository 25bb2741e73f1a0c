import Basics
package import Records
package import StateMachine

/// The deadlines of a schedule that has `expect`, in a form that the alarms read without its definition or calendar.
package struct ExpectationRecord: Hashable, Sendable {
    /// The schedule's.
    var key = Key(0)
    /// Its last success, or when one was first expected.
    var awaitedSince: GroupTime = 0
    var successDueAt: GroupTime?
    /// In milliseconds.
    var finishWithin: Int64?
}

extension ExpectationRecord: Record {
    package static let table = Table(number: 550, name: "schedule_expectation", key: ["scheduleKey"], since: 4)
    package static let blank = ExpectationRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scheduleKey", &key)
        try visitor.field("awaitedSince", &awaitedSince)
        try visitor.field("successDueAt", &successDueAt)
        try visitor.field("finishWithin", &finishWithin)
    }
}

/// A run has succeeded, or the definition or the calendar has changed.
package struct ExpectationSaved: ReplacesRow {
    package static let number: UInt64 = 1_550
    package var row: ExpectationRecord
    package init(_ row: ExpectationRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(ExpectationRecord.self).put(row) }
}

/// The schedule expects nothing any more, or is gone.
package struct ExpectationRemoved: RemovesRow {
    package typealias Row = ExpectationRecord
    package static let number: UInt64 = 1_551
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
