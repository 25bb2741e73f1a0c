package import Records

extension EngineCommands {
    static let jobs: [any CommandKind.Type] = [
        Command.ActivateJobs.self, Command.CompleteJob.self, Command.FailJob.self, Command.ThrowJobError.self,
        Command.JobChange.self, WatchJobs.self, KeyedActivation.self, ForwardJob.self, NoteJobBeginning.self,
        NoteJobRefusal.self, DecideOutcome.self,
    ]
}

extension Command {
    package static func activateJobs(_ command: ActivateJobs) -> Command { Command(command) }

    package static func completeJob(_ key: Key, variables: VariableDocument, lease: String?) -> Command {
        Command(CompleteJob(key: key, variables: variables, lease: lease))
    }

    package static func failJob(_ key: Key, _ failure: FailJob, lease: String?) -> Command {
        Command(failure.with(key, lease))
    }

    package static func throwJobError(_ key: Key, _ error: ThrowJobError, lease: String?) -> Command {
        Command(error.with(key, lease))
    }

    package static func updateJob(_ key: Key, _ change: JobChange, lease: String?) -> Command {
        Command(change.with(key, lease))
    }

    package struct ActivateJobs: Hashable, Sendable {
        package var type: String
        package var worker: String
        /// Milliseconds a worker may take; at least 1.
        package var timeoutMilliseconds: Int64
        /// At least 1.
        package var limit: Int32
        /// The variables to fetch; empty for all visible ones.
        package var fetchVariables: [String]
        package var tenantIDs: [String]
        package var withLease: Bool
        /// The address of a runner, which also gets the jobs that were forwarded to it.
        package var runner: String?

        package init(
            type: String,
            worker: String,
            timeoutMilliseconds: Int64,
            limit: Int32,
            fetchVariables: [String] = [],
            tenantIDs: [String] = [defaultTenantID],
            withLease: Bool = false
        ) {
            self.type = type
            self.worker = worker
            self.timeoutMilliseconds = timeoutMilliseconds
            self.limit = limit
            self.fetchVariables = fetchVariables
            self.tenantIDs = tenantIDs
            self.withLease = withLease
        }
    }

    struct CompleteJob: Hashable, Sendable {
        var key = Key(0)
        var variables = VariableDocument()
        var lease: String?
    }

    package struct FailJob: JobCommand {
        var key = Key(0)
        /// The remaining retries, as reported by the worker.
        package var retries: Int32
        package var errorMessage: String
        package var retryBackOffMilliseconds: Int64
        package var variables: VariableDocument
        var lease: String?

        package init(
            retries: Int32,
            errorMessage: String = "",
            retryBackOffMilliseconds: Int64 = 0,
            variables: VariableDocument = VariableDocument()
        ) {
            self.retries = retries
            self.errorMessage = errorMessage
            self.retryBackOffMilliseconds = retryBackOffMilliseconds
            self.variables = variables
        }
    }

    package struct ThrowJobError: JobCommand {
        var key = Key(0)
        package var errorCode: String
        package var errorMessage: String
        package var variables: VariableDocument
        var lease: String?

        package init(errorCode: String, errorMessage: String = "", variables: VariableDocument = VariableDocument()) {
            self.errorCode = errorCode
            self.errorMessage = errorMessage
            self.variables = variables
        }
    }

    /// Nil fields stay unchanged.
    package struct JobChange: JobCommand {
        var key = Key(0)
        package var retries: Int32?
        package var timeoutMilliseconds: Int64?
        package var priority: Int32?
        var lease: String?

        package init(retries: Int32? = nil, timeoutMilliseconds: Int64? = nil, priority: Int32? = nil) {
            self.retries = retries
            self.timeoutMilliseconds = timeoutMilliseconds
            self.priority = priority
        }
    }
}

/// A command on one job. The lease proves that the worker holds the job.
protocol JobCommand: Hashable, Sendable {
    var key: Key { get set }
    var lease: String? { get set }
}

extension JobCommand {
    fileprivate func with(_ key: Key, _ lease: String?) -> Self {
        var command = self
        command.key = key
        command.lease = lease
        return command
    }
}

// MARK: Encoding and execution

extension Command.ActivateJobs: EngineCommand, FieldCoded {
    package static let number: UInt16 = 3
    package static let name = "ACTIVATE_JOBS"
    package static let blank = Self(type: "", worker: "", timeoutMilliseconds: 1, limit: 1, tenantIDs: [])

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("type", &type)
        try visitor.field("worker", &worker)
        try visitor.field("timeout", &timeoutMilliseconds)
        try visitor.field("maxJobsToActivate", &limit)
        try visitor.list("fetchVariable", &fetchVariables)
        try visitor.list("tenantIds", &tenantIDs)
        try visitor.field("withLease", &withLease)
        try visitor.field("runner", &runner, since: 5)
    }

    package var tenantID: String { tenantIDs.first ?? defaultTenantID }
    package var place: CommandPlace { .inTurn }
    package var lane: RequestLane { .polls }
    package var culprit: Culprit { .name(.activation, type) }
    package var quarantineSubject: String? { QuarantineSubject.text(ofActivation: type) }
    package var topics: [Topic] {
        let reserved = runner.map { address in tenantIDs.map { JobForwarding.audience($0, at: address) } } ?? []
        return (tenantIDs + reserved).map { Topic(type, tenantID: $0) }
    }
    package var emptyAnswer: Answer? { .jobsActivated([]) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.addedGroups.redirection(of: request) ?? .content(execution.jobs.activateJobs(self))
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        guard let activations = receipt.activations else {
            return try execution.receipts.repetition(receipt, tenantID: tenantID)
        }
        let jobs = try activations.compactMap { try execution.receipts.handedOut($0, self) }
        // If none of the jobs is left, another activation may find others.
        return jobs.isEmpty ? .none : .answered(.jobsActivated(jobs))
    }
}

extension Command.CompleteJob: EngineCommand, FieldCoded {
    static let number: UInt16 = 4
    static let name = "COMPLETE_JOB"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("variables", &variables)
        try visitor.field("lease", &lease)
    }

    var document: VariableDocument? { variables }
    var culprit: Culprit { .key(.job, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobs.completeJob(key, variables: variables, lease: lease)
    }
}

extension Command.FailJob: EngineCommand, FieldCoded {
    package static let number: UInt16 = 5
    package static let name = "FAIL_JOB"
    package static let blank = Self(retries: 0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("retries", &retries)
        try visitor.field("errorMessage", &errorMessage)
        try visitor.field("retryBackOff", &retryBackOffMilliseconds)
        try visitor.field("variables", &variables)
        try visitor.field("lease", &lease)
    }

    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .key(.job, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobs.failJob(key, self, lease: lease)
    }
}

extension Command.ThrowJobError: EngineCommand, FieldCoded {
    package static let number: UInt16 = 6
    package static let name = "THROW_JOB_ERROR"
    package static let blank = Self(errorCode: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("errorCode", &errorCode)
        try visitor.field("errorMessage", &errorMessage)
        try visitor.field("variables", &variables)
        try visitor.field("lease", &lease)
    }

    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .key(.job, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobs.throwJobError(key, self, lease: lease)
    }
}

extension Command.JobChange: EngineCommand, FieldCoded {
    package static let number: UInt16 = 7
    package static let name = "UPDATE_JOB"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("retries", &retries)
        try visitor.field("timeout", &timeoutMilliseconds)
        try visitor.field("priority", &priority)
        try visitor.field("lease", &lease)
    }

    package var culprit: Culprit { .key(.job, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobs.updateJob(key, self, lease: lease)
    }
}
