package import Basics
import Records

/// A node's long poll for available jobs. It activates and changes nothing (`docs/internals/runners.md`).
struct WatchJobs: Hashable, Sendable {
    var type = ""
    var tenantIDs: [String] = []
    /// The bits of the id of the node that asks.
    var node: Int64 = 0
    var runner: String?

    /// The equivalent activation, with the same jobs and permissions.
    private var activation: Command.ActivateJobs {
        var activation = Command.ActivateJobs(
            type: type,
            worker: "",
            timeoutMilliseconds: 1,
            limit: 1,
            tenantIDs: tenantIDs
        )
        activation.runner = runner
        return activation
    }
}

extension WatchJobs: EngineCommand, FieldCoded {
    static let number: UInt16 = 92
    static let name = "WATCH_JOBS"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("type", &type)
        try visitor.list("tenantIds", &tenantIDs)
        try visitor.field("node", &node)
        try visitor.field("runner", &runner, since: 5)
    }

    /// It leaves no receipt, so it writes nothing to the log and does not hold back the receipts of activations.
    var lane: RequestLane { .local }
    var culprit: Culprit { activation.culprit }
    var quarantineSubject: String? { activation.quarantineSubject }
    var topics: [Topic] { activation.topics }
    var emptyAnswer: Answer? { activation.emptyAnswer }
    var watcher: NodeID? { NodeID(UInt64(bitPattern: node)) }

    func authorize(_ access: Access, in state: any GroupState) throws { try activation.authorize(access) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        guard try execution.jobs.activatableJobs(activation, limit: 1).isEmpty else { return .done }
        if try execution.jobTickets.isInUse(), try !execution.jobAdmission.admissible(for: activation, limit: 1).isEmpty
        {
            return .done
        }
        execution.transaction.foundNoWork = true
        return emptyAnswer
    }
}

extension Command.ActivateJobs {
    /// All callers who may take every job that they request share one watch.
    package func watch(for requester: Requester, by node: NodeID) -> Command? {
        let watch = WatchJobs(type: type, tenantIDs: tenantIDs, node: Int64(bitPattern: node.rawValue), runner: runner)
        guard let access = requester.access else { return Command(watch) }
        let mayHaveAll = processIDs(for: access) == nil && (try? authorize(access)) != nil
        return mayHaveAll ? Command(watch) : Command(watch, by: requester)
    }

    package func isFilled(by answer: Answer) -> Bool { (answer.activatedJobs?.count ?? 0) >= Int(limit) }
}
