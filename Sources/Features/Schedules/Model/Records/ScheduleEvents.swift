import Basics
package import Records
package import StateMachine

/// A schedule was created, or its definition changed.
package struct ScheduleSaved: ReplacesRow {
    package static let number: UInt64 = 1_500
    package var row: ScheduleRecord
    package init(_ row: ScheduleRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(ScheduleRecord.self).put(row) }
    package var due: Due? { row.progress.dueAt.map { .at($0) } }
    package var contentBytes: Int { row.definition.count }
}

/// A schedule has fired, was paused or resumed, or one of its runs has changed.
package struct ScheduleAdvanced: EventKind, FieldCoded {
    package static let number: UInt64 = 1_501
    package static let blank = Self()

    var key = Key(0)
    var progress = ScheduleProgress()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scheduleKey", &key)
        try progress.fields(&visitor)
        try progress.addedFields(&visitor)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ScheduleRecord.self).update(key) { $0.progress = progress }
    }

    package var due: Due? { progress.dueAt.map { .at($0) } }
}

package struct ScheduleRemoved: RemovesRow {
    package typealias Row = ScheduleRecord
    package static let number: UInt64 = 1_502
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A run is new, or in another state.
package struct RunSaved: ReplacesRow {
    package static let number: UInt64 = 1_510
    package var row: RunRecord
    package init(_ row: RunRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(RunRecord.self).put(row) }
    package var contentBytes: Int { row.variables.count }

    package var counter: EventCounter? {
        switch row.state {
        case .running: row.instanceKey == nil ? nil : .runsStarted
        case .failed: .runsFailed
        case .skipped: .runsSkipped
        case .queued, .completed, .canceled, .missed: nil
        }
    }
}

/// The instance of a run has begun to wait, so the run no longer counts towards the limit of its schedule.
package struct RunPlaceFreed: EventKind, FieldCoded {
    package static let number: UInt64 = 1_514
    package static let blank = Self()

    var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(RunRecord.self).update(key) { $0.holdsPlace = nil }
    }
}

/// Only in the logs of release 0.5.0, whose runs could complete with a warning.
package struct RunWarned: EventKind, FieldCoded {
    package static let number: UInt64 = 1_590
    package static let blank = Self()

    var key = Key(0)
    var reason = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runKey", &key)
        try visitor.field("reason", &reason)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(RunRecord.self).update(key) { $0.reason = reason }
    }
}

/// The message of a run has expired, and no instance has taken it. It is only counted.
package struct RunMessageExpired: EventKind, FieldCoded {
    package static let number: UInt64 = 1_515
    package static let blank = Self()

    var messageKey = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageKey", &messageKey)
    }

    package func apply(to state: any GroupState) throws {}
    package var counter: EventCounter? { .messagesExpired }
}

/// The row of a run was evicted, or was removed with its schedule.
package struct RunRemoved: RemovesRow {
    package typealias Row = RunRecord
    package static let number: UInt64 = 1_511
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A calendar was created or changed.
package struct CalendarSaved: ReplacesRow {
    package static let number: UInt64 = 1_520
    package var row: CalendarRecord
    package init(_ row: CalendarRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(CalendarRecord.self).put(row) }
    package var due: Due? { row.followedThrough.map { _ in .now } }
    package var contentBytes: Int { row.definition.count }
}

/// More schedules have applied the change of their calendar.
package struct CalendarFollowed: EventKind, FieldCoded {
    package static let number: UInt64 = 1_521
    package static let blank = Self()

    var key = Key(0)
    var through: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("calendarKey", &key)
        try visitor.field("followedThrough", &through)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(CalendarRecord.self).update(key) { $0.followedThrough = through }
    }

    package var due: Due? { through.map { _ in .now } }
}

package struct CalendarRemoved: RemovesRow {
    package typealias Row = CalendarRecord
    package static let number: UInt64 = 1_522
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

extension EventCounter {
    static let runsStarted = EventCounter(30)
    static let runsFailed = EventCounter(31)
    static let runsSkipped = EventCounter(32)
    static let messagesExpired = EventCounter(33)
}
