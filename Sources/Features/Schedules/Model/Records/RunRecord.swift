import Basics
package import Records
package import StateMachine

package enum RunState: UInt8, NumberedWord, CaseIterable {
    case queued = 0
    case running = 1
    case completed = 2
    case canceled = 3
    /// Its instance could not be started, or has ended itself as failed.
    case failed = 4
    /// Left out on purpose.
    case skipped = 5
    /// Not fired in time.
    case missed = 6

    var isOver: Bool { self != .queued && self != .running }

    /// Its name in the API.
    package var word: String { "\(self)".uppercased() }
}

package enum RunCause: UInt8, NumberedWord, CaseIterable {
    case time = 0
    case catchUp = 1
    case backfill = 2
    case manual = 3
    case webhook = 4
    case after = 5
    case message = 6
    case file = 7
    case object = 8
    case database = 9
    case mailbox = 10
    case event = 11
    case plugin = 12

    var isEvent: Bool { rawValue >= Self.webhook.rawValue }
    /// Whether the source of such events can be told to try again.
    var canWait: Bool { self != .after && self != .message && self != .object }

    var word: String { self == .catchUp ? "CATCH_UP" : "\(self)".uppercased() }
}

/// One run of a schedule, or several instants in a row that were left out for the same reason.
package struct RunRecord: Hashable, Sendable {
    var key = Key(0)
    var scheduleKey = Key(0)
    var scheduleName = ""
    var tenantID = ""
    var processID = ""
    /// The schedule's name, and what the run is for. It is the business id of the instance.
    var runID = ""
    var cause = RunCause.time
    var state = RunState.queued
    var reason: String?
    var scheduledAt: GroupTime = 0
    /// How many instants the row stands for, and the last of them.
    var count: Int64 = 1
    var lastScheduledAt: GroupTime = 0
    var instanceKey: Key?
    var startedAt: GroupTime?
    var endedAt: GroupTime?
    /// A JSON object with variables of its own, until it has started; else empty.
    var variables: [UInt8] = []
    /// True from its start until its instance first waits, if its schedule `freesPlaces`.
    var holdsPlace: Bool?
    /// The requester of its instance.
    var startedBy = Party()
}

extension RunRecord: Record {
    static let identified = Index("schedule_run_id", ["scheduleKey", "runId"])
    /// For searches.
    static let named = Index("schedule_run_name", ["scheduleName"])
    static let queued = Index("schedule_run_queued", ["scheduleKey"], where: .equals("state", 0))
    static let running = Index("schedule_run_running", ["scheduleKey"], where: .equals("state", 1))
    static let over = Index("schedule_run_over", ["scheduleKey"], where: .isPresent("endDate"))
    static let ofInstance = Index("schedule_run_instance", ["processInstanceKey"], where: .equals("state", 1))
    /// For the alarm.
    static let lost = Index("schedule_run_lost", ["endDate"], where: .isOneOf("state", [4, 6]))
    /// No query needs it, but the catalogue only grows.
    static let explained = Index("schedule_run_reason", ["state"], where: .isPresent("reason"))

    package static let table = Table(
        number: 152,
        name: "schedule_run",
        key: ["runKey"],
        indexes: [identified, named, queued, running, over, ofInstance, lost, explained]
    )
    package static let blank = RunRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runKey", &key)
        try visitor.field("scheduleKey", &scheduleKey)
        try visitor.field("scheduleName", &scheduleName)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("runId", &runID)
        try visitor.field("cause", &cause)
        try visitor.field("state", &state)
        try visitor.field("reason", &reason)
        try visitor.field("scheduledDate", &scheduledAt)
        try visitor.field("count", &count)
        try visitor.field("lastScheduledDate", &lastScheduledAt)
        try visitor.field("processInstanceKey", &instanceKey)
        try visitor.field("startDate", &startedAt)
        try visitor.field("endDate", &endedAt)
        try visitor.text("variables", &variables)
        try visitor.field("holdsPlace", &holdsPlace, since: 5)
        try startedBy.fields("startedBy", "startedByKey", &visitor)
    }
}

extension View {
    /// Runs of schedules, and instants that were skipped or missed.
    package static let scheduleRun = View(
        "scheduleRun",
        "schedule run",
        of: RunRecord.table,
        [
            ViewField("runKey", .key),
            ViewField("runId", .string),
            ViewField("scheduleName", .string),
            ViewField("tenantId", .string),
            ViewField("processDefinitionId", .string),
            ViewField("cause", words: RunCause.allCases.map { ViewWord($0.word, Int64($0.rawValue)) }),
            ViewField("state", words: RunState.allCases.map { ViewWord($0.word, Int64($0.rawValue)) }),
            ViewField("reason", .string, isNullable: true),
            ViewField("scheduledDate", .date),
            ViewField("count", .integer),
            ViewField("lastScheduledDate", .date),
            ViewField("processInstanceKey", .key, isNullable: true),
            ViewField("startDate", .date, isNullable: true),
            ViewField("endDate", .date, isNullable: true),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    /// The runs of a schedule in one of the indexes that begin with it, the oldest first.
    func runs(_ index: Index, of schedule: Key, limit: Int = .max) throws -> [RunRecord] {
        try rows(RunRecord.self).scan(index, [.key(schedule)], limit: limit)
    }
}
