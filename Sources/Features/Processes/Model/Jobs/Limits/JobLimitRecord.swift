import Basics
import JSON
package import Records

extension Module {
    /// Concurrency limits and rates of job types and connections (`docs/internals/runners.md`).
    package static let jobLimits = Module(
        "job-limits",
        eventNumbers: 3_900...3_999,
        records: [
            JobLimitRecord.self, JobTicketRecord.self, JobQueueRecord.self, JobRateRecord.self, JobSweepRecord.self,
        ],
        events: [JobTicketSaved.self, JobRateSaved.self, JobsSwept.self],
        commands: [ChangeJobLimit.self, ReadJobLimits.self],
        internalCommands: [AdvanceJobLimits.self],
        answers: [JobLimitReport.self],
        link: { _, environment in environment[EngineEnvironment.self]?.hasJobLimits = true },
        runtime: { _, _ in JobLimitUpkeep() }
    )
}

/// How many jobs of one type, or with one connection, may run at once and start in a period.
package struct JobLimitRecord: Record, Hashable {
    package enum Kind: String, SpelledWord, CaseIterable {
        case jobType = "JOB_TYPE"
        case connection = "CONNECTION"
    }

    static let named = Index("job_limit_name", ["tenantId", "kind", "name"], isUnique: true)
    package static let table = Table(number: 390, name: "job_limit", key: ["limitKey"], indexes: [named], since: 3)
    package static let blank = JobLimitRecord()

    package var id = Key(0)
    package var tenantID = ""
    package var kind = Kind.jobType
    package var name = ""
    package var concurrency: Int64?
    /// Starts in any span of `period` milliseconds.
    package var rate: Int64?
    package var period: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("limitKey", &id)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("kind", &kind)
        try visitor.field("name", &name)
        try visitor.field("concurrency", &concurrency)
        try visitor.field("rate", &rate)
        try visitor.field("period", &period)
    }

    var title: String { "the limit of the \(kind == .jobType ? "job type" : "connection") '\(name)'" }
}

extension RecordStore {
    func jobLimit(_ kind: JobLimitRecord.Kind, _ name: String, tenantID: String) throws -> JobLimitRecord? {
        let values: [IndexValue] = [.text(tenantID), .text(kind.rawValue), .text(name)]
        return try rows(JobLimitRecord.self).scan(JobLimitRecord.named, values, limit: 1).first
    }

    func jobLimits(tenantID: String) throws -> [JobLimitRecord] {
        try rows(JobLimitRecord.self).scan(JobLimitRecord.named, [.text(tenantID)])
    }
}

/// The connections that a job names in its variable `with`.
package struct JobConnections {
    package let own: String?
    /// Those in the arguments `from` and `to`.
    package let source: String?
    package let target: String?
    /// Those in the `from` of each member of `lookup`.
    package let lookups: [String]

    package init(of job: JobRecord, in state: any GroupState) throws {
        let local = try state.variable("with", scope: job.elementInstanceKey, processInstance: job.processInstanceKey)
        let with = try state.serviceRequest(of: job) ?? local?.value
        own = with.flatMap(Self.connection)
        source = with.flatMap { Self.member("from", of: $0) }.flatMap(Self.connection)
        target = with.flatMap { Self.member("to", of: $0) }.flatMap(Self.connection)
        lookups = with.flatMap { Self.member("lookup", of: $0) }.map(Self.connections(ofLookups:)) ?? []
    }

    /// Whether the text has 1 to 64 letters, digits, dots, hyphens and underscores, and nothing else.
    package static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }

    private static func member(_ name: String, of object: [UInt8]) -> [UInt8]? {
        (try? JSONScanner.topLevelMembers(of: object))?.first { $0.key == name }.map { Array(object[$0.value]) }
    }

    private static func connections(ofLookups all: [UInt8]) -> [String] {
        let members = (try? JSONScanner.topLevelMembers(of: all)) ?? []
        return members.compactMap { member("from", of: Array(all[$0.value])).flatMap(connection(in:)) }
    }

    private static func connection(in arguments: [UInt8]) -> String? {
        let name = member("connection", of: arguments).flatMap { try? JSONParser.parse($0) }?.stringValue
        return name.flatMap { isName($0) ? $0 : nil }
    }
}
