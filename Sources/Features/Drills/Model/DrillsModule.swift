package import Basics
package import Records
package import StateMachine

extension Module {
    /// The drills of this cluster. The first group of instances has them, because group 0 cannot be searched.
    package static let drills = Module(
        "drills",
        eventNumbers: 5_200...5_299,
        records: [DrillRow.self],
        views: [.drill, .drillReport],
        events: [DrillBegun.self, DrillChanged.self, DrillForgotten.self],
        commands: [BeginDrill.self, RenewDrill.self, EndDrill.self, CloseDrill.self]
    )
}

struct DrillBegun: InsertsRow {
    static let number: UInt64 = 5_200
    var row: DrillRow
    init(_ row: DrillRow) { self.row = row }
}

struct DrillChanged: ReplacesRow {
    static let number: UInt64 = 5_201
    var row: DrillRow
    init(_ row: DrillRow) { self.row = row }
}

struct DrillForgotten: RemovesRow {
    typealias Row = DrillRow
    static let number: UInt64 = 5_202
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// What all commands about drills share.
package protocol DrillCommand: CommandKind, FieldCoded {}

extension DrillCommand {
    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "a drill") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard access.isAdministrator else { throw access.refusal("the role 'admin'") }
    }

    func drill(_ key: Key, in transaction: Transaction) throws -> DrillRow {
        guard let row = try transaction.state.rows(DrillRow.self).get(key) else {
            throw Rejection(.notFound, "There is no drill \(key)")
        }
        return row
    }
}

/// Records a drill as running. Only one runs at a time.
package struct BeginDrill: DrillCommand {
    package static let number: UInt16 = 5_200
    package static let name = "BEGIN_DRILL"
    package static let blank = Self(scenario: "", runID: "", username: nil, clusterID: "", version: "", lease: 0)
    /// How many drills the cluster keeps.
    package static let reportLimit = 500

    private var scenario: String
    private var runID: String
    private var username: String?
    private var clusterID: String
    private var version: String
    /// In milliseconds.
    private var lease: Int64

    package init(scenario: String, runID: String, username: String?, clusterID: String, version: String, lease: Int64) {
        self.scenario = scenario
        self.runID = runID
        self.username = username
        self.clusterID = clusterID
        self.version = version
        self.lease = lease
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scenario", &scenario)
        try visitor.field("runId", &runID)
        try visitor.field("username", &username)
        try visitor.field("clusterId", &clusterID)
        try visitor.field("version", &version)
        try visitor.field("lease", &lease)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = try transaction.state.rows(DrillRow.self).scan(limit: Self.reportLimit)
        if let same = rows.first(where: { $0.runID == runID }) { return .made(key: same.id, tenantID: tenantID) }
        if let other = rows.first(where: { $0.state == .running && $0.leaseEndsAt > transaction.now }) {
            let what = RestartPlan.Purpose(rawValue: other.scenario).map { "A cluster \($0)" }
            let name = what ?? "Drill \(other.id) (\(other.scenario))"
            throw Rejection(.invalidState, "\(name) is running. Wait until it has ended")
        }
        if let other = rows.first(where: { $0.state == .running || $0.homeSites != nil }) {
            throw Rejection(.resourceExhausted, "The cluster is still undoing drill \(other.id). Try again later")
        }
        if rows.count >= Self.reportLimit { try transaction.emit(DrillForgotten(rows[0].id)) }
        var row = DrillRow(id: transaction.newKey(), scenario: scenario, runID: runID, username: username)
        row.clusterID = clusterID
        row.version = version
        row.startedAt = transaction.now
        row.leaseEndsAt = transaction.now.later(by: lease)
        try transaction.emit(DrillBegun(row))
        return .made(key: row.id, tenantID: tenantID)
    }
}

/// Confirms that a drill is running, and extends its lease.
package struct RenewDrill: DrillCommand {
    package static let number: UInt16 = 5_201
    package static let name = "RENEW_DRILL"
    package static let blank = Self(Key(0), lease: 0)

    private var key: Key
    /// In milliseconds.
    private var lease: Int64
    private var homeSites: String?

    /// - Parameter homeSites: before a switch-over. The first that a drill names stay.
    package init(_ key: Key, lease: Int64, homeSites: String? = nil) {
        self.key = key
        self.lease = lease
        self.homeSites = homeSites
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("drillKey", &key)
        try visitor.field("lease", &lease)
        try visitor.field("homeSites", &homeSites)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try drill(key, in: transaction)
        guard row.state == .running else {
            throw Rejection(.invalidState, "Drill \(key) has ended as \(row.state.word). Begin another")
        }
        row.leaseEndsAt = max(row.leaseEndsAt, transaction.now.later(by: lease))
        row.homeSites = row.homeSites ?? homeSites
        try transaction.emit(DrillChanged(row))
        return .done
    }
}

/// Stores a drill's report, which never changes afterwards, or gives up a drill whose lease has run out.
package struct EndDrill: DrillCommand {
    package static let number: UInt16 = 5_202
    package static let name = "END_DRILL"
    package static let blank = Self(Key(0), as: .abandoned)

    private var key: Key
    private var state: DrillState
    package var longestPauseMilliseconds: Int64?
    package var lost: Int64?
    package var doubled: Int64?
    package var report: String?

    package init(_ key: Key, as state: DrillState) {
        self.key = key
        self.state = state
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("drillKey", &key)
        try visitor.field("state", &state)
        try visitor.field("longestPauseMilliseconds", &longestPauseMilliseconds)
        try visitor.field("lost", &lost)
        try visitor.field("doubled", &doubled)
        try visitor.field("report", &report)
    }

    package var byteCount: Int { report?.utf8.count ?? 0 }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try drill(key, in: transaction)
        if row.state == state, row.report == report { return .done }
        guard row.state == .running || row.state == .abandoned else {
            throw Rejection(.invalidState, "Drill \(key) has its report already, and that cannot be changed")
        }
        guard state != .abandoned || row.leaseEndsAt <= transaction.now else {
            throw Rejection(.invalidState, "Drill \(key) is still running")
        }
        // A late report is kept, but cannot make a success of a drill that the cluster had given up.
        if row.state == .running {
            row.state = state
            row.endedAt = transaction.now
        } else if let stored = row.report {
            guard stored == report else { throw Rejection(.invalidState, "Drill \(key) has its report already") }
        }
        row.longestPauseMilliseconds = longestPauseMilliseconds
        row.lost = lost
        row.doubled = doubled
        row.report = report
        try transaction.emit(DrillChanged(row))
        return .done
    }
}

/// Notes that nothing is left to do about a drill that has ended.
package struct CloseDrill: DrillCommand {
    package static let number: UInt16 = 5_203
    package static let name = "CLOSE_DRILL"
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("drillKey", &key)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try drill(key, in: transaction)
        guard row.state != .running else { throw Rejection(.invalidState, "Drill \(key) is still running") }
        row.isOpen = false
        row.homeSites = nil
        try transaction.emit(DrillChanged(row))
        return .done
    }
}
