package import Basics
package import Records

/// A module's declarations for a group's state machine: one entry of the catalogue.
package struct Module: Sendable {
    package let name: String
    /// The range of event numbers that is permanently reserved for the module.
    package let eventNumbers: ClosedRange<UInt64>
    package let records: [any Record.Type]
    /// The searchable views of its records.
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
        featureLevel: FeatureLevel = .floor,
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

    /// The module that every machine has: receipts, quarantines and the membership.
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

/// A module's runtime in one group, on the group's thread. It may cache what it has read from the state; its results
/// must depend on nothing else. Every method has a default, since most modules need none of them.
package protocol ModuleRuntime: AnyObject {
    // MARK: Caches

    /// An input is about to be executed.
    func begin()
    /// Whether the last input may have changed a cache, which a rollback would make wrong.
    var hasUncommitted: Bool { get }
    /// Reloads all caches from the state, dropping anything left by a rolled-back transaction.
    func reload(from state: any GroupState) throws

    // MARK: Feature level

    /// The feature level that the state has; nil for a module that does not keep it.
    func featureLevel(_ state: any GroupState) throws -> FeatureLevel?
    /// The command that raises the feature level; nil for a module that does not keep it.
    func raise(to level: FeatureLevel) -> InternalCommand?

    // MARK: Background work

    /// The commands due at `now`, at most `limit` of each kind, earliest first.
    ///
    /// - Parameter endsLeases: whether clients' expired leases may be ended. A new leader first gives them a grace
    ///   period, since they could reach no leader meanwhile.
    func due(_ state: any GroupState, now: GroupTime, limit: Int, endsLeases: Bool) throws -> [InternalCommand]
    /// When something is due next; continuations are due at once. Nil if nothing is.
    func nextDueTime(_ state: any GroupState) throws -> GroupTime?
    /// Up to `limit` stored continuations with keys greater than `after`, by key.
    func continuations(_ state: any GroupState, after: Key, limit: Int) throws -> [Continuation]
    /// The unacknowledged transfers to other groups, at most `limit` for each. They are resent until acknowledged.
    func outgoing(
        _ state: any GroupState,
        group: GroupID,
        limit: Int
    ) throws -> [(command: InternalCommand, to: GroupID)]

    // MARK: Budgets

    /// Whether a continuation creates work faster than workers take it. It is then slowed down, with the same results.
    func isAhead(_ continuation: Continuation, in state: any GroupState) throws -> Bool
    /// Whether all remaining work of a payer only serves to end it. No budget holds it back then.
    func isEnding(_ payer: Payer, in state: any GroupState) throws -> Bool
    /// The command that stops a payer whose budget is exhausted; nil if it cannot be stopped, or already is.
    func stop(_ payer: Payer, after units: Int64, in state: any GroupState) throws -> InternalCommand?

    // MARK: Quarantine

    /// Whether marks of this kind are the module's.
    func knows(_ kind: ExecutionMark.Kind) -> Bool
    /// The command that quarantines the item of one of the module's marks; nil if that is gone or already quarantined.
    func quarantine(_ mark: ExecutionMark, reason: String, in state: any GroupState) throws -> InternalCommand?
    /// What an operator can do about a quarantined item besides lifting it; nil for other modules' subjects.
    func remedy(for record: QuarantineRecord) -> String?
    /// The payer whose budget is reset when a quarantine is lifted.
    func payer(ofSubject subject: String) -> Payer?
}

/// A runtime whose background work deletes rows because of their age.
package protocol ExpiringRuntime: ModuleRuntime {
    /// While this is false, no such work may be due. Set by the machine.
    var mayExpire: Bool { get set }
}

/// A runtime whose module keeps values of instances in rows that do not move to the history with them.
package protocol InstanceDataKeeper: ModuleRuntime {
    /// Called in the instance's group when it is deleted.
    func dropData(ofRoot root: Key, in transaction: Transaction) throws
}

/// A runtime that can keep a command's answer until other groups have done their part. It then sends it as an effect.
package protocol AnswerKeeper: ModuleRuntime {
    /// For reading stored answers. Set by the machine.
    var catalogue: Catalogue? { get set }

    /// Offers the answer of the command that has just been executed.
    func withholds(_ answer: Answer, from request: RequestID, in transaction: Transaction) throws -> Bool
    /// Whether a retry has to wait too.
    func withholdsAnswer(to request: RequestID, in state: any GroupState) throws -> Bool
}

/// The rest of a chain of steps that was too long for one command.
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
