import Basics
package import Records
package import StateMachine

/// A dead letter: an event that a trigger has accepted, and whose run could not start.
package struct TriggerLetterRecord: Hashable, Sendable {
    /// That of its run, which a replay queues again.
    var key = Key(0)
    var scheduleKey = Key(0)
    var scheduleName = ""
    var tenantID = ""
    var processID = ""
    var runID = ""
    var cause = RunCause.webhook
    var failure = ""
    var eventTime: GroupTime = 0
    var failedAt: GroupTime = 0
    /// As in its run.
    var variables: [UInt8] = []
    var startedBy = Party()

    /// False if it only reports that a plug-in's source has lost events.
    var hasEvent: Bool { cause != .plugin || variables != Array("{\"\(Triggers.variable)\":null}".utf8) }
}

extension TriggerLetterRecord: Record {
    static let ofSchedule = Index("schedule_dead_letter_schedule", ["scheduleKey"])

    package static let table = Table(
        number: 551,
        name: "schedule_dead_letter",
        key: ["deadLetterKey"],
        indexes: [ofSchedule],
        since: 5
    )
    package static let blank = TriggerLetterRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("deadLetterKey", &key)
        try visitor.field("scheduleKey", &scheduleKey)
        try visitor.field("scheduleName", &scheduleName)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("runId", &runID)
        try visitor.field("cause", &cause)
        try visitor.field("failure", &failure)
        try visitor.field("eventDate", &eventTime)
        try visitor.field("failureDate", &failedAt)
        try visitor.text("variables", &variables)
        try startedBy.fields("startedBy", "startedByKey", &visitor)
    }
}

extension View {
    /// The dead letters of triggers, with their content.
    package static let scheduleDeadLetter = View(
        "scheduleDeadLetter",
        "dead letter",
        of: TriggerLetterRecord.table,
        [
            ViewField("deadLetterKey", .key),
            ViewField("runId", .string),
            ViewField("scheduleName", .string),
            ViewField("tenantId", .string),
            ViewField("processDefinitionId", .string),
            ViewField("cause", words: RunCause.allCases.map { ViewWord($0.word, Int64($0.rawValue)) }),
            ViewField("failure", .string),
            ViewField("eventDate", .date),
            ViewField("failureDate", .date),
            ViewField("variables", .json, in: .item),
        ],
        isAllInFirstGroup: true
    )
}

/// The run of an event could not start.
package struct TriggerLetterKept: InsertsRow {
    package static let number: UInt64 = 1_560
    package var row: TriggerLetterRecord
    package init(_ row: TriggerLetterRecord) { self.row = row }

    package var contentBytes: Int { row.variables.count }
}

/// A dead letter is a queued run again. This does not repeat the content, so one entry can replay them all.
package struct TriggerLetterReplayed: EventKind, FieldCoded {
    package static let number: UInt64 = 1_561
    package static let blank = Self()

    var key = Key(0)
    var time: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("deadLetterKey", &key)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        guard let letter = try state.rows(TriggerLetterRecord.self).get(key) else { return }
        let run = RunRecord(
            key: key,
            scheduleKey: letter.scheduleKey,
            scheduleName: letter.scheduleName,
            tenantID: letter.tenantID,
            processID: letter.processID,
            runID: letter.runID,
            cause: letter.cause,
            scheduledAt: letter.eventTime,
            lastScheduledAt: time,
            variables: letter.variables,
            startedBy: letter.startedBy
        )
        try state.rows(RunRecord.self).put(run)
        try state.rows(TriggerLetterRecord.self).remove(key)
    }
}

/// An operator has discarded a dead letter, by itself or with its schedule.
package struct TriggerLetterDiscarded: RemovesRow {
    package typealias Row = TriggerLetterRecord
    package static let number: UInt64 = 1_562
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

extension RecordStore {
    func isDeadLetter(_ run: Key) throws -> Bool { try rows(TriggerLetterRecord.self).get(run) != nil }
}
