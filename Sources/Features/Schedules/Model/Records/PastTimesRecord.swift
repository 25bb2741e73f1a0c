import Basics
package import Records
package import StateMachine

/// Times of a schedule whose runs are no longer kept. Evenly spaced times that have completed share a row, which stays
/// true when the schedule gets other times.
package struct PastTimesRecord: Hashable, Sendable {
    var key = Key(0)
    var scheduleKey = Key(0)
    /// In seconds since 1970.
    var first: Int64 = 0
    var last: Int64 = 0
    /// Seconds between the times; nil for a span in which any time may have run. A schedule has at most one of those.
    var step: Int64?
    /// How many rows the schedule has had, with this one.
    var number: Int64 = 0

    func covers(_ time: Int64) -> Bool {
        first <= time && time <= last && step.map { (time - first).isMultiple(of: $0) } ?? true
    }
}

extension PastTimesRecord: Record {
    static let completed = Index("schedule_past_completed", ["scheduleKey"], where: .isPresent("step"))
    static let forgotten = Index("schedule_past_forgotten", ["scheduleKey"], where: .isAbsent("step"))

    package static let table = Table(
        number: 577,
        name: "schedule_past_times",
        key: ["timesKey"],
        indexes: [completed, forgotten],
        since: 6
    )
    package static let blank = PastTimesRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("timesKey", &key)
        try visitor.field("scheduleKey", &scheduleKey)
        try visitor.field("firstTime", &first)
        try visitor.field("lastTime", &last)
        try visitor.field("step", &step)
        try visitor.field("number", &number)
    }
}

package struct PastTimesSaved: ReplacesRow {
    package static let number: UInt64 = 1_577
    package static let since: FeatureLevel = 6
    package var row: PastTimesRecord
    package init(_ row: PastTimesRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(PastTimesRecord.self).put(row) }
}

package struct PastTimesRemoved: RemovesRow {
    package typealias Row = PastTimesRecord
    package static let number: UInt64 = 1_578
    package static let since: FeatureLevel = 6
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
