import Basics
package import Records

/// One attempt at a job that is under a limit. The job's group and group 1 each have a copy.
package struct JobTicketRecord: Record, Hashable {
    enum State: UInt8, NumberedWord {
        /// The job is kept from workers.
        case waiting = 0
        /// Group 1 has set room aside, and a worker may activate the job.
        case offered = 1
        case running = 2
        /// Never stored: it removes the ticket.
        case ended = 3
    }

    static let waiting = Index(
        "job_ticket_waiting",
        ["queue", .descending("priority"), "createdAt"],
        where: .equals("state", 0)
    )
    static let expiring = Index("job_ticket_expiring", ["expiresAt"], where: .isPresent("expiresAt"))
    package static let table = Table(
        number: 391,
        name: "job_ticket",
        key: ["jobKey"],
        indexes: [waiting, expiring],
        since: 3
    )
    package static let blank = JobTicketRecord()

    /// The job's key.
    package var id = Key(0)
    /// Tells the tickets of one job apart, so that a late offer cannot admit a later one.
    var serial = Key(0)
    var queue = ""
    var priority: Int32 = 0
    /// When the job was created. A retry keeps its place.
    var createdAt: GroupTime = 0
    var state = State.waiting
    /// When an offer that no worker has taken goes back. Set only in the job's group.
    var expiresAt: GroupTime?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &id)
        try visitor.field("serial", &serial)
        try visitor.field("queue", &queue)
        try visitor.field("priority", &priority)
        try visitor.field("createdAt", &createdAt)
        try visitor.field("state", &state)
        try visitor.field("expiresAt", &expiresAt)
    }

    func precedes(_ other: Self) -> Bool { (other.priority, createdAt, id) < (priority, other.createdAt, other.id) }

    /// Whether group 1 may admit more jobs for an activation once it knows of this.
    func mayAdmit(for command: Command.ActivateJobs) -> Bool {
        let queue = JobQueueRecord(named: queue)
        guard state != .running, command.tenantIDs.contains(queue.tenantID) else { return false }
        return queue.type.hasSameBytes(as: command.type) || state == .ended && queue.mayShareLimits
    }
}

/// Counts the tickets of one tenant, job type and set of connections. All of them are under the same limits, so only
/// the first that waits needs to be looked at.
struct JobQueueRecord: Record, Hashable {
    static let tenant = Index("job_queue_tenant", ["tenantId"])
    static let table = Table(number: 392, name: "job_queue", key: ["queue"], indexes: [tenant], since: 3)
    static let blank = JobQueueRecord()

    /// `TENANT|CONNECTION,CONNECTION|TYPE`. Only the type may contain these separators.
    private(set) var name = ""
    private(set) var tenantID = ""
    var waiting: Int64 = 0
    var offered: Int64 = 0
    var running: Int64 = 0

    var id: TextID { TextID(name) }
    var type: String { part(2) }
    /// Whether jobs of other types may be under one of its limits.
    var mayShareLimits: Bool { !part(1).isEmpty || type.hasPrefix("thalweg:") }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("queue", &name)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("waiting", &waiting)
        try visitor.field("offered", &offered)
        try visitor.field("running", &running)
    }
}

extension JobQueueRecord {
    init(named name: String) {
        self.name = name
        tenantID = part(0)
    }

    init(of job: JobRecord, _ connections: JobConnections) {
        let names = Set(
            [connections.own, connections.source, connections.target].compactMap { $0 } + connections.lookups
        ).sorted()
        self.init(named: "\(job.tenantID)|\(names.joined(separator: ","))|\(job.type)")
    }

    /// The limits that its jobs are under. That of a built-in job covers all its labels.
    func limits(in state: any GroupState) throws -> [JobLimitRecord] {
        let unlabelled = type.hasPrefix("thalweg:") && type.contains("@") ? [String(type.prefix { $0 != "@" })] : []
        return try ([type] + unlabelled).compactMap { try state.jobLimit(.jobType, $0, tenantID: tenantID) }
            + part(1).split(separator: ",").compactMap {
                try state.jobLimit(.connection, String($0), tenantID: tenantID)
            }
    }

    private func part(_ place: Int) -> String {
        let parts = name.utf8.split(separator: UInt8(ascii: "|"), maxSplits: 2, omittingEmptySubsequences: false)
        return parts.dropFirst(place).first.map { String(decoding: $0, as: UTF8.self) } ?? ""
    }
}

/// Adds, changes or removes a ticket. It also counts it in its queue, and holds or releases the job if that is here.
struct JobTicketSaved: ReplacesRow {
    static let number: UInt64 = 3_900
    var row: JobTicketRecord

    init(_ row: JobTicketRecord) { self.row = row }

    var due: Due? { row.expiresAt.map { .at($0) } }

    func apply(to state: any GroupState) throws {
        let tickets = state.rows(JobTicketRecord.self)
        if let old = try tickets.get(row.id) { try count(old, by: -1, in: state) }
        guard row.state != .ended else { return try tickets.remove(row.id) }
        try tickets.put(row)
        try count(row, by: 1, in: state)
        try state.rows(JobRecord.self).update(row.id) { job in
            if row.state == .waiting, job.state == .activatable { job.state = .held }
            if row.state == .offered, job.state == .held { job.state = .activatable }
        }
    }

    private func count(_ ticket: JobTicketRecord, by change: Int64, in state: any GroupState) throws {
        let queues = state.rows(JobQueueRecord.self)
        var queue = try queues.get(TextID(ticket.queue)) ?? JobQueueRecord(named: ticket.queue)
        switch ticket.state {
        case .waiting: queue.waiting += change
        case .offered: queue.offered += change
        case .running, .ended: queue.running += change
        }
        if queue.waiting + queue.offered + queue.running > 0 {
            try queues.put(queue)
        } else {
            try queues.remove(queue.id)
        }
    }
}

/// The starts that still count against a limit's rate, in group 1.
struct JobRateRecord: Record, Hashable {
    static let due = Index("job_rate_due", ["dueAt"])
    static let table = Table(number: 393, name: "job_rate", key: ["limitKey"], indexes: [due], since: 3)
    static let blank = JobRateRecord()
    /// Starts are counted in buckets of this fraction of the period, which keeps the row small at any rate.
    private static let buckets: Int64 = 50

    var id = Key(0)
    var tenantID = ""
    /// When each bucket stops counting, and its starts.
    var ends: [GroupTime] = []
    var counts: [Int64] = []
    var dueAt: GroupTime = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("limitKey", &id)
        try visitor.field("tenantId", &tenantID)
        try visitor.packed("ends", &ends)
        try visitor.packed("counts", &counts)
        try visitor.field("dueAt", &dueAt)
    }

    func starts(at now: GroupTime) -> Int64 { zip(ends, counts).reduce(0) { $0 + ($1.0 > now ? $1.1 : 0) } }

    /// Rounds up, so a start never counts for less than the period.
    mutating func add(_ starts: Int64, at now: GroupTime, period: Int64) {
        let width = max(1, period / Self.buckets)
        let end = GroupTime((now.rawValue + period) / width * width + width)
        if ends.last == end {
            counts[counts.count - 1] += starts
        } else {
            (ends, counts) = (ends + [end], counts + [starts])
        }
        forget(through: now)
    }

    /// Takes each start to be as late as its bucket allows, so that the new rate is never exceeded.
    mutating func changePeriod(from old: Int64, to new: Int64, at now: GroupTime) {
        ends = ends.map { GroupTime(min($0.rawValue - old, now.rawValue) + new) }
        forget(through: now)
    }

    mutating func forget(through now: GroupTime) {
        let kept = zip(ends, counts).filter { $0.0 > now }
        (ends, counts) = (kept.map(\.0), kept.map(\.1))
        dueAt = ends.min() ?? 0
    }
}

/// Replaces the row, or removes it when no start counts any more.
struct JobRateSaved: ReplacesRow {
    static let number: UInt64 = 3_901
    var row: JobRateRecord

    init(_ row: JobRateRecord) { self.row = row }

    var due: Due? { row.ends.isEmpty ? nil : .at(row.dueAt) }

    func apply(to state: any GroupState) throws {
        let rates = state.rows(JobRateRecord.self)
        if row.ends.isEmpty { try rates.remove(row.id) } else { try rates.put(row) }
    }
}

/// How far a group has got with giving tickets to the jobs that are older than a limit. There is at most one row.
struct JobSweepRecord: Record, Hashable {
    static let table = Table(number: 394, name: "job_sweep", key: ["sweepKey"], since: 3)
    static let blank = JobSweepRecord()

    var id = Key(1)
    /// Nil when the sweep has ended.
    var lastJob: Key?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("sweepKey", &id)
        try visitor.field("lastJobKey", &lastJob)
    }
}

struct JobsSwept: ReplacesRow {
    static let number: UInt64 = 3_902
    var row: JobSweepRecord

    init(_ row: JobSweepRecord) { self.row = row }

    var due: Due? { row.lastJob == nil ? nil : .now }

    func apply(to state: any GroupState) throws {
        let sweeps = state.rows(JobSweepRecord.self)
        if row.lastJob == nil { try sweeps.remove(row.id) } else { try sweeps.put(row) }
    }
}
