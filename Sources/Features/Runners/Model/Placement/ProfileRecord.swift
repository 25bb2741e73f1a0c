package import Basics
package import Records
package import StateMachine

/// A runner's profile. Unlike its row in the list of runners it outlasts the process, so a restart is not taken for a
/// loss.
struct ProfileRecord: Record, Hashable {
    static let byAddress = Index("runner_profile_address", ["address"])
    static let bySilence = Index("runner_profile_seen", ["seenAt"])
    static let table = Table(
        number: 331,
        name: "runner_profile",
        key: ["profileKey"],
        indexes: [byAddress, bySilence],
        since: 5
    )
    static let blank = ProfileRecord()

    /// In milliseconds: how old `seenAt` may get before it is written again.
    static let resolution: Int64 = 30_000
    /// The silence after which a runner is avoided, and after which it is lost.
    static let doubtTime: Int64 = 45_000
    static let lossTime: Int64 = 90_000

    var id = Key(0)
    var address = ""
    /// Those whose jobs it takes.
    var tenantIDs: [String] = []
    /// A `RunnerProfile` in JSON.
    var profile: [UInt8] = []
    var hasEnded = false
    var seenAt: GroupTime = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("profileKey", &id)
        try visitor.field("address", &address)
        try visitor.list("tenantIds", &tenantIDs)
        try visitor.text("profile", &profile)
        try visitor.field("hasEnded", &hasEnded)
        try visitor.field("seenAt", &seenAt)
    }

    /// If no runner has been heard, the cluster itself may have been down. Those that were there get their time anew.
    static func forgiveOutage(in transaction: Transaction) throws {
        let rows = transaction.state.rows(ProfileRecord.self)
        guard let last = try rows.scan(bySilence, isReversed: true, limit: 1).first?.seenAt,
            last.later(by: doubtTime) <= transaction.now
        else { return }
        for var row in try rows.scan(bySilence) where row.seenAt.later(by: lossTime) > last {
            row.seenAt = transaction.now
            row.hasEnded = true
            try transaction.emit(ProfileSaved(row))
        }
    }
}

extension View {
    package static let runnerProfile = View(
        "runnerProfile",
        "runner profile",
        of: ProfileRecord.table,
        [
            ViewField("profileKey", .key), ViewField("profile", .json), ViewField("hasEnded", .boolean),
            ViewField("seenAt", .date),
        ],
        isAllInFirstGroup: true
    )
}

extension RunnerProfile {
    /// The stamps that a row of `View.runnerProfile` has left on a disk.
    package static func stamps(on disk: String, of row: ViewRow, now: GroupTime) -> [(name: String, isRunning: Bool)] {
        let view = View.runnerProfile
        let silence = now.rawValue - (row.integer("seenAt", of: view) ?? 0)
        let isRunning = row.integer("hasEnded", of: view) == 0 && silence < ProfileRecord.doubtTime
        let disks = RunnerProfile(json: Array(row.text("profile", of: view).utf8))?.disks ?? []
        return disks.filter { $0.id == disk }.compactMap(\.stamp).map { ($0, isRunning) }
    }
}

struct ProfileSaved: ReplacesRow {
    static let number: UInt64 = 1_692
    var row: ProfileRecord
    init(_ row: ProfileRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(ProfileRecord.self).put(row) }
}

struct ProfileRemoved: RemovesRow {
    typealias Row = ProfileRecord
    static let number: UInt64 = 1_693
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// A node reports a runner's profile, with the tenants that it has checked. Most reports write nothing to the log.
package struct ReportProfile: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_302
    package static let name = "REPORT_RUNNER_PROFILE"
    package static let blank = Self([], tenantIDs: [], isEnding: false)

    private static let rowLimit = 1_000
    private static let keptTime: Int64 = 7 * 86_400_000

    private var profile: [UInt8]
    private var tenantIDs: [String]
    private var isEnding: Bool

    package init(_ profile: [UInt8], tenantIDs: [String], isEnding: Bool) {
        self.profile = profile
        self.tenantIDs = tenantIDs
        self.isEnding = isEnding
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.text("profile", &profile)
        try visitor.list("tenantIds", &tenantIDs)
        try visitor.field("isEnding", &isEnding)
    }

    package var group: GroupID { 1 }
    package var lane: RequestLane { .local }
    package var culprit: Culprit { .command(.command, name: "the profile of a runner") }
    package var byteCount: Int { profile.count }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let address = RunnerProfile(json: profile)?.address else {
            throw Rejection(
                .invalidArgument,
                "A profile needs a 'host', and an 'address' of 1 to 64 bytes without spaces"
            )
        }
        try ProfileRecord.forgiveOutage(in: transaction)
        let rows = transaction.state.rows(ProfileRecord.self)
        let known = try rows.scan(ProfileRecord.byAddress, [.text(address)]).first { $0.tenantIDs == tenantIDs }
        if known == nil { try makeRoom(in: transaction) }
        var row = known ?? ProfileRecord(id: transaction.newKey(), address: address, tenantIDs: tenantIDs)
        row.profile = profile
        row.hasEnded = isEnding
        guard row != known || row.seenAt.later(by: ProfileRecord.resolution) <= transaction.now else { return .done }
        row.seenAt = transaction.now
        try transaction.emit(ProfileSaved(row))
        return .done
    }

    private func makeRoom(in transaction: Transaction) throws {
        let all = try transaction.state.rows(ProfileRecord.self).scan(ProfileRecord.bySilence)
        let keptTime = all.count < Self.rowLimit ? Self.keptTime : ProfileRecord.lossTime
        let old = all.prefix { $0.seenAt.later(by: keptTime) <= transaction.now }
        guard all.count - old.count < Self.rowLimit else {
            throw Rejection(.resourceExhausted, "At most \(Self.rowLimit) different runners can use local folders")
        }
        for row in old { try transaction.emit(ProfileRemoved(row.id)) }
    }
}
