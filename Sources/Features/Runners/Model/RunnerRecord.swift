package import Basics
package import Records
package import StateMachine

/// A runner process, as it has described itself. Jobs never depend on this row.
package struct RunnerRecord: Hashable, Sendable {
    package var key = Key(0)
    /// Random, and known only to the runner, so that no other can speak for it.
    package var token = ""
    /// The worker's name in its jobs.
    package var name = ""
    /// A JSON object: its labels, job types and what it allows.
    package var settings: [UInt8] = []
    package var isPaused = false
    package var startedAt: GroupTime = 0
    package var seenAt: GroupTime = 0
}

extension RunnerRecord: Record {
    static let byToken = Index("runner_token", ["token"], isUnique: true)
    static let byName = Index("runner_name", ["name"])
    static let bySilence = Index("runner_seen", ["seenAt"])
    package static let table = Table(
        number: 330,
        name: "runner",
        key: ["runnerKey"],
        indexes: [byToken, byName, bySilence],
        since: 2
    )
    package static let blank = RunnerRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runnerKey", &key)
        try visitor.field("token", &token)
        try visitor.field("name", &name)
        try visitor.text("settings", &settings)
        try visitor.field("isPaused", &isPaused)
        try visitor.field("startedAt", &startedAt)
        try visitor.field("seenAt", &seenAt)
    }
}

extension View {
    package static let runner = View(
        "runner",
        "runner",
        of: RunnerRecord.table,
        [
            ViewField("runnerKey", .key), ViewField("name", .string), ViewField("settings", .json, in: .item),
            ViewField("isPaused", .boolean), ViewField("startedAt", .date), ViewField("seenAt", .date),
        ],
        isAllInFirstGroup: true
    )
}

struct RunnerSaved: ReplacesRow {
    static let number: UInt64 = 1_690
    var row: RunnerRecord
    init(_ row: RunnerRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(RunnerRecord.self).put(row) }
}

struct RunnerRemoved: RemovesRow {
    typealias Row = RunnerRecord
    static let number: UInt64 = 1_691
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// A runner's heartbeat, or its notice of shutdown. Most heartbeats write nothing to the log.
///
/// The result is `.made` if the runner is paused, and `.done` otherwise.
package struct ReportRunner: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_300
    package static let name = "REPORT_RUNNER"
    package static let blank = Self(token: "", runner: "", settings: [], isEnding: false)

    private static let runnerLimit = 1_000
    /// In milliseconds: how old `seenAt` may get, and how long a silent runner is listed.
    private static let seenResolution: Int64 = 30_000
    private static let keptTime: Int64 = 86_400_000
    /// After so long a runner counts as silent, and gives up its row if there is no other.
    private static let silentTime: Int64 = 90_000

    private var token: String
    private var runner: String
    private var settings: [UInt8]
    private var isEnding: Bool

    package init(token: String, runner: String, settings: [UInt8], isEnding: Bool) {
        (self.token, self.runner, self.settings, self.isEnding) = (token, runner, settings, isEnding)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("token", &token)
        try visitor.field("name", &runner)
        try visitor.text("settings", &settings)
        try visitor.field("isEnding", &isEnding)
    }

    package var group: GroupID { 1 }
    package var lane: RequestLane { .local }
    package var culprit: Culprit { .command(.command, name: "the heartbeat of a runner") }
    package var byteCount: Int { settings.count }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard access.allowsSome(.work) else { throw access.refusal("the role 'worker'") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = transaction.state.rows(RunnerRecord.self)
        let known = try rows.scan(RunnerRecord.byToken, [.text(token)], limit: 1).first
        if isEnding {
            if let known { try transaction.emit(RunnerRemoved(known.key)) }
            return .done
        }
        var row = try known ?? newRow(in: transaction)
        if known == nil || row.settings != settings || row.seenAt.later(by: Self.seenResolution) <= transaction.now {
            if ListedRunner(row.settings).process?.restartKey != ListedRunner(settings).process?.restartKey {
                row.startedAt = transaction.now
            }
            row.settings = settings
            row.seenAt = transaction.now
            try transaction.emit(RunnerSaved(row))
            for old in try rows.scan(RunnerRecord.bySilence, limit: 10)
            where old.seenAt.later(by: Self.keptTime) <= transaction.now {
                try transaction.emit(RunnerRemoved(old.key))
            }
        }
        return row.isPaused ? .made(key: row.key, tenantID: "") : .done
    }

    private func newRow(in transaction: Transaction) throws -> RunnerRecord {
        let all = try transaction.state.rows(RunnerRecord.self).scan(RunnerRecord.bySilence, limit: Self.runnerLimit)
        if all.count == Self.runnerLimit {
            guard all[0].seenAt.later(by: Self.silentTime) <= transaction.now else {
                throw Rejection(.invalidState, "At most \(Self.runnerLimit) runners are listed. This one still works")
            }
            try transaction.emit(RunnerRemoved(all[0].key))
        }
        return RunnerRecord(key: transaction.newKey(), token: token, name: runner, startedAt: transaction.now)
    }
}

/// Pauses or resumes the runners with a name.
package struct PauseRunner: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_301
    package static let name = "PAUSE_RUNNER"
    package static let blank = Self("", isPaused: false)

    private var runner: String
    private var isPaused: Bool

    package init(_ runner: String, isPaused: Bool) { (self.runner, self.isPaused) = (runner, isPaused) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &runner)
        try visitor.field("isPaused", &isPaused)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the pause of a runner") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateSystem)
        try access.require(tenant: defaultTenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = try transaction.state.rows(RunnerRecord.self).scan(RunnerRecord.byName, [.text(runner)])
        guard !rows.isEmpty else {
            throw Rejection(.notFound, "No runner named '\(runner)' exists. List them with 'thalweg runners'")
        }
        for var row in rows where row.isPaused != isPaused {
            row.isPaused = isPaused
            try transaction.emit(RunnerSaved(row))
        }
        return .done
    }
}
