package import Basics
package import Records

/// Creates, replaces or removes a limit. It responds when every group has the change.
package struct ChangeJobLimit: EngineCommand, FieldCoded {
    package static let number: UInt16 = 3_900
    package static let name = "CHANGE_JOB_LIMIT"
    package static let blank = Self(.blank)
    private static let limitsPerTenant = 500

    private var limit: JobLimitRecord

    /// - Parameter limit: without a concurrency and a rate, it is removed.
    package init(_ limit: JobLimitRecord) { self.limit = limit }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try limit.fields(&visitor)
    }

    package var group: GroupID { EngineGroups.cluster }
    package var tenantID: String { limit.tenantID }
    package var culprit: Culprit { .command(.command, name: "the change of \(limit.title)") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.ChangeSetting(action: .update, setting: .limit(limit)).authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        let isKnown = try execution.state.jobLimit(limit.kind, limit.name, tenantID: tenantID) != nil
        let action: Command.ChangeSetting.Action =
            limit.concurrency == nil && limit.rate == nil ? .delete : isKnown ? .update : .create
        if action == .create, try execution.state.jobLimits(tenantID: tenantID).count >= Self.limitsPerTenant {
            throw Rejection(.invalidState, "A tenant has at most \(Self.limitsPerTenant) job limits. Remove one first")
        }
        return try Command.ChangeSetting(action: action, setting: .limit(limit)).execute(in: execution, as: request)
    }
}

/// Reports a tenant's limits, or those that keep one job waiting. It changes nothing, and only nodes send it.
package struct ReadJobLimits: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_901
    package static let name = "READ_JOB_LIMITS"
    package static let blank = Self(tenantID: "", job: nil)

    package private(set) var tenantID: String
    private var job: Key?

    package init(tenantID: String, job: Key?) { (self.tenantID, self.job) = (tenantID, job) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tenantId", &tenantID)
        try visitor.field("jobKey", &job)
    }

    package var group: GroupID { EngineGroups.instances }
    package var place: CommandPlace { .group(group) }
    package var culprit: Culprit { .command(.command, name: "a question about job limits") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let (state, now) = (transaction.state, transaction.now)
        let usage = try JobLimitUsage(try state.jobQueues(tenantID: tenantID), in: state, now: now)
        guard let job else {
            let all = try state.jobLimits(tenantID: tenantID)
            return .content(
                JobLimitReport(items: try all.map { try usage.statuses[$0.id] ?? .init($0, in: state, now: now) })
            )
        }
        let ticket = try state.rows(JobTicketRecord.self).get(job)
        let limits = ticket.flatMap { $0.state == .waiting ? usage.statuses(of: $0.queue) : nil } ?? []
        return .content(JobLimitReport(items: limits.filter { $0.room <= 0 }))
    }
}

package struct JobLimitStatus: Hashable, Sendable, FieldCoded {
    package static let blank = Self()

    package var limit = JobLimitRecord.blank
    package var waiting: Int64 = 0
    /// Both include the jobs that are offered to workers.
    package var running: Int64 = 0
    package var recentStarts: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try limit.fields(&visitor)
        try visitor.field("waiting", &waiting)
        try visitor.field("running", &running)
        try visitor.field("recentStarts", &recentStarts)
    }

    /// How many more jobs may start now.
    package var room: Int64 { min((limit.concurrency ?? .max) - running, (limit.rate ?? .max) - recentStarts) }
}

extension JobLimitStatus {
    init(_ limit: JobLimitRecord, in state: any GroupState, now: GroupTime) throws {
        self.init(limit: limit, recentStarts: try state.rows(JobRateRecord.self).get(limit.id)?.starts(at: now) ?? 0)
    }
}

package struct JobLimitReport: AnswerKind, FieldCoded {
    package static let number: UInt16 = 3_900
    package static let blank = Self()

    package var items: [JobLimitStatus] = []
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("items", &items)
    }
}

/// Does what is due: ends offers and periods, and continues a sweep.
struct AdvanceJobLimits: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 3_900
    static let source = InternalCommandSource.state
    static let blank = Self(time: 0)

    var time: GroupTime

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("time", &time)
    }

    var mark: ExecutionMark { ExecutionMark(kind: .upkeep, id: 0, name: "advancing job limits") }

    func execute(in execution: Execution) throws {
        try execution.jobTickets.advance()
        try execution.jobAdmission.advance()
    }
}

final class JobLimitUpkeep: ModuleRuntime {
    func due(_ state: any GroupState, now: GroupTime, limit: Int, endsLeases: Bool) throws -> [InternalCommand] {
        guard let time = try nextDueTime(state), time <= now else { return [] }
        return [InternalCommand(AdvanceJobLimits(time: time))]
    }

    func nextDueTime(_ state: any GroupState) throws -> GroupTime? {
        let offer = try state.rows(JobTicketRecord.self).scan(JobTicketRecord.expiring, limit: 1).compactMap(
            \.expiresAt
        )
        let rate = try state.rows(JobRateRecord.self).scan(JobRateRecord.due, limit: 1).map(\.dueAt)
        let sweep = try state.rows(JobSweepRecord.self).scan(limit: 1).map { _ in GroupTime(0) }
        // While that is quarantined it would be due for ever.
        guard let time = (offer + rate + sweep).min(),
            try state.quarantine(subject: Quarantine.subject(ofUpkeep: AdvanceJobLimits.blank.mark)) == nil
        else { return nil }
        return time
    }
}
