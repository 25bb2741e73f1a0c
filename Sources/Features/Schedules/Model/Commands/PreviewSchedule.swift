package import Basics
package import Records
package import StateMachine

/// Computes the next runs of a saved or unsaved schedule. It changes nothing; it is a command so that the result comes
/// from the clock and the time zones of the leader, which fires.
package struct PreviewSchedule: ScheduleCommand {
    package static let number: UInt16 = 187
    package static let name = "PREVIEW_SCHEDULE"
    package static let blank = Self(ScheduleAddress(), definition: [], from: nil, count: 0)
    /// The maximum number of instants in one result.
    package static let countLimit: Int64 = 500

    package var target: ScheduleAddress
    private var definition: [UInt8]
    private var from: String?
    private var count: Int64

    /// - Parameters:
    ///   - definition: empty for that of the schedule which is named.
    ///   - from: nil for now.
    package init(_ target: ScheduleAddress, definition: [UInt8], from: String?, count: Int64) {
        (self.target, self.definition, self.from, self.count) = (target, definition, from, count)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.text("definition", &definition)
        try visitor.field("from", &from)
        try visitor.field("count", &count)
    }

    package var byteCount: Int { definition.count }
    package var sizeRefusal: Rejection? { refusal(of: definition, over: ScheduleDefinition.byteLimit, "a definition") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        if definition.isEmpty { try require(.readInstance, of: access, in: state) }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let wanted = try ScheduleDefinition(definition.isEmpty ? schedule(in: transaction).row.definition : definition)
        guard let timing = wanted.timing else { throw Rejection.needsTimes }
        let timetable = try transaction.runtime(Scheduler.self).timetable(
            timing,
            tenantID: tenantID,
            in: transaction.state
        )
        let delay = wanted.delay(of: target.name, tenantID: tenantID)
        let start = try from.map { try timetable.instant($0, named: "from") - 1 } ?? transaction.now.seconds - delay
        let found = timetable.occurrences(after: start, through: .max, limit: Int(min(count, Self.countLimit))).found
        transaction.work += found.count / 2
        let items = found.map { occurrence in
            SchedulePreview.Item(
                time: GroupTime(seconds: occurrence.time),
                localTime: timetable.zone.text(of: occurrence.time),
                startsAt: occurrence.skipReason == nil ? GroupTime(seconds: occurrence.time + delay) : nil,
                reason: occurrence.skipReason ?? occurrence.note
            )
        }
        return .content(SchedulePreview(items: items))
    }
}

/// The next instants of a schedule.
package struct SchedulePreview: AnswerKind, FieldCoded {
    /// One instant.
    package struct Item: Hashable, Sendable, FieldCoded {
        package static let blank = Self(time: 0, localTime: "")

        package var time: GroupTime
        /// On the clock of the zone, with its offset.
        package var localTime: String
        /// With the jitter; nil if it is skipped.
        package var startsAt: GroupTime?
        /// Why it is skipped or moved.
        package var reason: String?

        package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
            try visitor.field("scheduledDate", &time)
            try visitor.field("localDate", &localTime)
            try visitor.field("startDate", &startsAt)
            try visitor.field("reason", &reason)
        }
    }

    package static let number: UInt16 = 181
    package static let blank = Self(items: [])

    package var items: [Item]
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("items", &items)
    }
}
