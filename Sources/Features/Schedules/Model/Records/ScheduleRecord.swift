import Basics
package import Records
package import StateMachine

package enum ScheduleState: UInt8, NumberedWord {
    case active = 0
    case paused = 1
    /// It has no further instant.
    case finished = 2
    /// Its instants cannot be worked out, as when its zone is gone. It is tried again every minute.
    /// Or the watch of its trigger has been down for a minute, or its events wait for a process that can be started.
    case broken = 3
    /// Its trigger was saved, and no runner listens for it yet.
    case starting = 4
}

/// The part of a schedule's row that changes as it fires.
struct ScheduleProgress: Hashable, Sendable {
    var state = ScheduleState.active
    /// Why it is paused or broken.
    var reason: String?
    /// All instants up to this one, in seconds since 1970, are dealt with.
    var settled: Int64 = 0
    /// When its next instant is to be dealt with.
    var wakesAt: GroupTime?
    var nextRunAt: GroupTime?
    /// When there is anything to do for it.
    var dueAt: GroupTime?
    /// How many rows of runs it has of each kind.
    var queued: Int64 = 0
    var running: Int64 = 0
    var over: Int64 = 0
    /// Its newest row, to which a skipped instant may be added.
    var lastRun: Key?
    /// Whether the running runs must be cancelled for the queued one.
    var mustCancel = false
    /// How many of its running runs have `RunRecord.holdsPlace`; nil for none.
    var placesHeld: Int64?
    /// Nil for none.
    var deadLetters: Int64?
    /// How many of them are messages that nobody has taken; nil for none.
    var untakenMessages: Int64?
    /// Why the first event in its queue cannot start, and so holds up the others.
    var obstacle: String?
    /// True once it is deleted. It then takes no events, and stays until those that it has accepted have started.
    var isRemoved: Bool?
    /// How many of its queued runs wait for another of their key; nil for none.
    var behind: Int64?
    /// The folder that a node watches for it.
    var folder: String?
    /// When that report lapses. Without a folder: when it counts as broken.
    var folderDueAt: GroupTime?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("state", &state)
        try visitor.field("reason", &reason)
        try visitor.field("settled", &settled)
        try visitor.field("wakesAt", &wakesAt)
        try visitor.field("nextRunDate", &nextRunAt)
        try visitor.field("dueAt", &dueAt)
        try visitor.field("queuedRuns", &queued)
        try visitor.field("runningRuns", &running)
        try visitor.field("endedRuns", &over)
        try visitor.field("lastRunKey", &lastRun)
        try visitor.field("mustCancel", &mustCancel)
    }

    /// These come last in whatever contains a progress.
    mutating func addedFields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("placesHeld", &placesHeld, since: 5)
        try visitor.field("deadLetters", &deadLetters, since: 5)
        try visitor.field("obstacle", &obstacle, since: 5)
        try visitor.field("isRemoved", &isRemoved, since: 5)
        try visitor.field("runsBehind", &behind, since: 6)
        try visitor.field("folder", &folder, since: 6)
        try visitor.field("folderDueAt", &folderDueAt, since: 6)
        try visitor.field("untakenMessages", &untakenMessages, since: 6)
    }
}

extension Optional where Wrapped == Int64 {
    /// Changes a count that is nil instead of 0, as an added field must be by default.
    mutating func adjust(by change: Int64) {
        let sum: Int64 = (self ?? 0) + change
        self = sum == 0 ? nil : sum
    }
}

/// Something that starts instances of a process by itself.
package struct ScheduleRecord: Hashable, Sendable {
    var key = Key(0)
    package var name = ""
    package var tenantID = ""
    /// JSON. The fields down to `limits` repeat what of it is looked up, or needed without reading it.
    var definition: [UInt8] = []
    var processID = ""
    var summary = ""
    var calendar: String?
    var limits = RunLimits()
    var changedAt: GroupTime = 0
    var progress = ScheduleProgress()
    /// What it waits for (`Trigger.source`); nil if it goes by time.
    var source: String?
    /// The key with which its webhook is signed; empty while it has none.
    package var secret: [UInt8] = []
}

extension ScheduleRecord: Record {
    static let named = Index("schedule_name", ["name", "tenantId"])
    static let due = Index("schedule_due", ["dueAt"], where: .isPresent("dueAt"))
    static let ofCalendar = Index("schedule_calendar_name", ["calendar", "tenantId"], where: .isPresent("calendar"))
    static let ofSource = Index("schedule_source", ["source", "tenantId"], where: .isPresent("source"))
    static let ofProcess = Index("schedule_process", ["processDefinitionId", "tenantId"])
    static let broken = Index("schedule_broken", ["state"], where: .equals("state", 3))

    package static let table = Table(
        number: 150,
        name: "schedule",
        key: ["scheduleKey"],
        indexes: [named, due, ofCalendar, ofSource, broken, ofProcess]
    )
    package static let blank = ScheduleRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scheduleKey", &key)
        try visitor.field("name", &name)
        try visitor.field("tenantId", &tenantID)
        try visitor.text("definition", &definition)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("summary", &summary)
        try visitor.field("calendar", &calendar)
        try limits.fields(&visitor)
        try visitor.field("changeDate", &changedAt)
        try progress.fields(&visitor)
        try visitor.field("source", &source)
        try visitor.blob("secret", &secret)
        try progress.addedFields(&visitor)
    }
}

extension View {
    /// Schedules, with their definitions.
    package static let schedule = View(
        "schedule",
        "schedule",
        of: ScheduleRecord.table,
        [
            ViewField("scheduleKey", .key),
            ViewField("name", .string),
            ViewField("tenantId", .string),
            ViewField("processDefinitionId", .string),
            ViewField("summary", .string),
            ViewField("source", .string, isNullable: true),
            ViewField("calendar", .string, isNullable: true),
            ViewField(
                "state",
                words: [
                    ViewWord("ACTIVE", 0), ViewWord("PAUSED", 1), ViewWord("FINISHED", 2), ViewWord("BROKEN", 3),
                    ViewWord("STARTING", 4),
                ]
            ),
            ViewField("reason", .string, isNullable: true),
            ViewField("nextRunDate", .date, isNullable: true),
            ViewField("queuedRuns", .integer),
            ViewField("runningRuns", .integer),
            ViewField("changeDate", .date),
            ViewField("definition", .json, in: .item),
            ViewField("deadLetters", .integer, isAdded: true),
            ViewField("folder", .string, isAdded: true),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func schedule(_ name: String, tenantID: String) throws -> ScheduleRecord? {
        try rows(ScheduleRecord.self).scan(ScheduleRecord.named, [.text(name), .text(tenantID)], limit: 1).first
    }

    /// - Throws: a rejection if there is none.
    func existingSchedule(_ name: String, tenantID: String) throws -> ScheduleRecord {
        if let found = try schedule(name, tenantID: tenantID) { return found }
        throw Rejection(.notFound, "There is no schedule '\(name.prefix(80))' in tenant '\(tenantID)'")
    }

    func schedules(waitingFor source: String, tenantID: String) throws -> [ScheduleRecord] {
        let values: [IndexValue] = [.text(source), .text(tenantID)]
        return try rows(ScheduleRecord.self).scan(ScheduleRecord.ofSource, values, limit: Triggers.fanOut)
    }

    func schedules(following calendar: CalendarRecord, after key: Key?, limit: Int) throws -> [ScheduleRecord] {
        let values: [IndexValue] = [.text(calendar.name), .text(calendar.tenantID)]
        return try rows(ScheduleRecord.self).scan(ScheduleRecord.ofCalendar, values, after: key, limit: limit)
    }
}
