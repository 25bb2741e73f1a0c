package import Identifiers
package import Records

/// What a module brings to the state machine of a group: a row of the catalogue.
package struct Module: Sendable {
    package let name: String
    /// Kinds of events that are the module's, for ever.
    package let eventNumbers: ClosedRange<UInt64>
    package let records: [any Record.Type]
    /// What of them can be searched.
    package let views: [View]
    package let events: [any EventKind.Type]
    package let commands: [any CommandKind.Type]
    package let internalCommands: [any InternalCommandKind.Type]
    package let answers: [any AnswerKind.Type]
    package let metrics: [EventMetric]
    package let migrations: [Migration]
    /// The newest feature level that its code asks for and no declaration shows, such as that of a changed rule.
    package let featureLevel: FeatureLevel
    /// Adds what other modules' runtimes in a group need from this one, before any runtime is made.
    package let link: @Sendable (GroupID, inout ModuleEnvironment) -> Void
    /// Makes the module's runtime for a group; nil where its events and commands need none.
    package let runtime: @Sendable (GroupID, ModuleEnvironment) -> (any ModuleRuntime)?

    package init(
        _ name: String,
        eventNumbers: ClosedRange<UInt64>,
        records: [any Record.Type] = [],
        views: [View] = [],
        events: [any EventKind.Type] = [],
        commands: [any CommandKind.Type] = [],
        internalCommands: [any InternalCommandKind.Type] = [],
        answers: [any AnswerKind.Type] = [],
        metrics: [EventMetric] = [],
        migrations: [Migration] = [],
        featureLevel: FeatureLevel = .first,
        link: @escaping @Sendable (GroupID, inout ModuleEnvironment) -> Void = { _, _ in },
        runtime: @escaping @Sendable (GroupID, ModuleEnvironment) -> (any ModuleRuntime)? = { _, _ in nil }
    ) {
        self.name = name
        self.eventNumbers = eventNumbers
        self.records = records
        self.views = views
        self.events = events
        self.commands = commands
        self.internalCommands = internalCommands
        self.answers = answers
        self.metrics = metrics
        self.migrations = migrations
        self.featureLevel = featureLevel
        self.link = link
        self.runtime = runtime
    }

    /// What every machine has: receipts of requests, what is put aside, and who its members are.
    static let common = Module(
        "common",
        eventNumbers: 210...239,
        records: [
            ClientReceiptRecord.self, SubmissionReceiptRecord.self, GatewayRecord.self, QuarantineRecord.self,
            MembershipRecord.self,
        ],
        events: [
            RequestAnswered.self, RequestsForgotten.self, SubmissionsClosed.self, CommandExecuted.self,
            Quarantined.self, QuarantineLifted.self,
        ],
        internalCommands: [ForgetRequests.self, CloseSubmissions.self, PutAside.self]
    )
}

/// A module at work in one group, on the thread of the group. It may keep what it has read from the state; what it says
/// depends on nothing else. Everything has a default, for most modules need none of it.
package protocol ModuleRuntime: AnyObject {
    // MARK: Memory

    /// An input is about to be executed.
    func begin()
    /// Whether the last input may have left something in memory that a rollback makes wrong.
    var hasUncommitted: Bool { get }
    /// Forgets what may have come from a transaction that was rolled back, and reads again what is kept in memory.
    func reload(from state: any GroupState) throws

    // MARK: Feature level

    /// The feature level that the state has; nil for a module that does not keep it, and before it was ever raised.
    func featureLevel(_ state: any GroupState) throws -> FeatureLevel?
    /// What raises the feature level; nil for a module that does not keep it.
    func raise(to level: FeatureLevel) -> InternalCommand?

    // MARK: What happens by itself

    /// What is due at `now`, at most `limit` of each kind, the earliest first.
    ///
    /// - Parameter endsLeases: whether what was lent to clients may be taken back. A new leader gives them time first,
    ///   for they could reach nobody meanwhile.
    func due(_ state: any GroupState, now: GroupTime, limit: Int, endsLeases: Bool) throws -> [InternalCommand]
    /// When something is due next, chains that go on included: these are due at once. Nil when nothing is.
    func nextDueTime(_ state: any GroupState) throws -> GroupTime?
    /// Chains that were cut and go on, by key, at most `limit`, with keys greater than `after`.
    func continuations(_ state: any GroupState, after: Key, limit: Int) throws -> [Continuation]
    /// What is for other groups and was not acknowledged, at most `limit` for each: sent again and again.
    func outgoing(
        _ state: any GroupState,
        group: GroupID,
        limit: Int
    ) throws -> [(command: InternalCommand, to: GroupID)]

    // MARK: Budgets

    /// Whether a chain makes work faster than others take it. It then goes on slowly; what it does stays the same.
    func isAhead(_ continuation: Continuation, in state: any GroupState) throws -> Bool
    /// Whether all that is still to be done for a payer ends it: then no budget holds it back.
    func isEnding(_ payer: Payer, in state: any GroupState) throws -> Bool
    /// What stops a payer that has used up its whole budget; nil for one that cannot be stopped, or is.
    func stop(_ payer: Payer, after units: Int64, in state: any GroupState) throws -> InternalCommand?

    // MARK: Quarantine

    /// Whether marks of this kind are the module's.
    func knows(_ kind: ExecutionMark.Kind) -> Bool
    /// What keeps from being executed again what a mark of the module names; nil when that is gone, or put aside
    /// already.
    func quarantine(_ mark: ExecutionMark, reason: String, in state: any GroupState) throws -> InternalCommand?
    /// What people can do about something that is put aside, beside lifting it; nil for subjects of others.
    func remedy(for record: QuarantineRecord) -> String?
    /// Whose budget begins anew when a quarantine is lifted.
    func payer(ofSubject subject: String) -> Payer?
}

/// A chain that was too long for one command and goes on.
package struct Continuation: Hashable, Sendable {
    package var key: Key
    package var payer: Payer
    package var command: InternalCommand

    package init(key: Key, payer: Payer, command: InternalCommand) {
        self.key = key
        self.payer = payer
        self.command = command
    }
}

extension ModuleRuntime {
    package func begin() {}
    package var hasUncommitted: Bool { false }
    package func reload(from state: any GroupState) throws {}
    package func featureLevel(_ state: any GroupState) throws -> FeatureLevel? { nil }
    package func raise(to level: FeatureLevel) -> InternalCommand? { nil }

    package func due(_ state: any GroupState, now: GroupTime, limit: Int, endsLeases: Bool) throws -> [InternalCommand]
    {
        []
    }
    package func nextDueTime(_ state: any GroupState) throws -> GroupTime? { nil }
    package func continuations(_ state: any GroupState, after: Key, limit: Int) throws -> [Continuation] { [] }

    package func outgoing(
        _ state: any GroupState,
        group: GroupID,
        limit: Int
    ) throws -> [(command: InternalCommand, to: GroupID)] { [] }

    package func isAhead(_ continuation: Continuation, in state: any GroupState) throws -> Bool { false }
    package func isEnding(_ payer: Payer, in state: any GroupState) throws -> Bool { false }
    package func stop(_ payer: Payer, after units: Int64, in state: any GroupState) throws -> InternalCommand? { nil }
    package func knows(_ kind: ExecutionMark.Kind) -> Bool { false }

    package func quarantine(
        _ mark: ExecutionMark,
        reason: String,
        in state: any GroupState
    ) throws -> InternalCommand? { nil }

    package func remedy(for record: QuarantineRecord) -> String? { nil }
    package func payer(ofSubject subject: String) -> Payer? { nil }
}
