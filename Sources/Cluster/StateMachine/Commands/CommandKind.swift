package import Basics
package import Records

/// A kind of client command. Its syntax is checked beforehand; everything that needs state is checked when it is
/// executed. One declaration gives its number, fields, routing, authorization and effect.
package protocol CommandKind: Hashable, Sendable, BinaryCodable {
    /// Never reused, because commands travel between nodes of different versions.
    static var number: UInt16 { get }
    /// Its name in messages to clients.
    static var name: String { get }
    /// The feature level that the cluster must have before it is sent or executed.
    static var since: FeatureLevel { get }

    /// The group that executes it, as long as all instances are in one.
    var group: GroupID { get }
    /// The group that executes it, where instances are in several.
    var place: CommandPlace { get }
    /// The tenant that scopes its idempotency key. A command that names its target by key does not know its tenant.
    var tenantID: String { get }
    /// The lane in which a gateway numbers it.
    var lane: RequestLane { get }
    /// What is blamed if executing it crashes the process.
    var culprit: Culprit { get }
    /// The subject under which it is quarantined after crashes; nil to use that of its target.
    var quarantineSubject: String? { get }
    /// The size of its payload, ignoring small fields.
    var byteCount: Int { get }
    /// Why it is too large to be executed at all; nil when it is not.
    var sizeRefusal: Rejection? { get }
    /// The topics that it may wait for if it finds nothing.
    var topics: [Topic] { get }
    /// The empty response of a long poll, for a caller that has stopped waiting; nil for other commands.
    var emptyAnswer: Answer? { get }
    /// For a watch, the node that has sent it; nil for other commands.
    var watcher: NodeID? { get }

    /// For a command that hands something out, its *watch*: a command that takes nothing, and finds nothing exactly
    /// when this one would. A node sends one for all its callers that wait for the same thing.
    func watch(for requester: Requester, by node: NodeID) -> Command?

    /// Whether an answer hands out as much as was asked for, so that there may be more.
    func isFilled(by answer: Answer) -> Bool

    /// Checks that an authenticated caller may do this. A kind that does not implement it is refused to everybody.
    ///
    /// - Throws: a rejection: `forbidden`, or `notFound` for a target that is missing or belongs to another tenant.
    func authorize(_ access: Access, in state: any GroupState) throws

    /// - Returns: nil if the answer comes later.
    /// - Throws: `Rejection` for the caller's mistakes; everything is rolled back then.
    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer?

    /// Rebuilds the outcome of an earlier request from its receipt and the current state.
    ///
    /// - Throws: a rejection, if that was the outcome.
    func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition
}

/// What is blamed when a command crashes the process.
package enum Culprit: Hashable, Sendable {
    case nobody
    /// The entity with this key.
    case key(ExecutionMark.Kind, Key)
    /// Exactly this command; the name says what it is about.
    case command(ExecutionMark.Kind, name: String)
    /// The entity with this name.
    case name(ExecutionMark.Kind, String)
}

extension CommandKind {
    package static var since: FeatureLevel { .floor }
    package var tenantID: String { defaultTenantID }
    package var lane: RequestLane { .commands }
    package var byteCount: Int { 0 }
    package var sizeRefusal: Rejection? { nil }
    package var topics: [Topic] { [] }
    package var emptyAnswer: Answer? { nil }
    package var watcher: NodeID? { nil }

    package func watch(for requester: Requester, by node: NodeID) -> Command? { nil }
    package func isFilled(by answer: Answer) -> Bool { false }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        throw Rejection(.forbidden, "The command '\(Self.name)' is for nodes only")
    }

    package var quarantineSubject: String? {
        if case .command = culprit { Quarantine.subject(ofCommand: CommandHash.of(Command(self))) } else { nil }
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try receipt.repetition(tenantID: tenantID)
    }
}

extension Receipt {
    /// The outcome of an earlier request, from a receipt that needs no state.
    ///
    /// - Throws: `ExecutionFault` for a receipt of a kind that only its command can read.
    package func repetition(tenantID: String) throws -> Repetition {
        if self == .done { return .answered(.done) }
        if let madeKey { return .answered(.made(key: madeKey, tenantID: tenantID)) }
        throw ExecutionFault("Expected a receipt that belongs to the command, but got \(self)")
    }
}

/// Something that requests can wait for, such as jobs of one type for one tenant.
package struct Topic: Hashable, Sendable {
    package var name: TextID
    package var tenantID: TextID

    package init(_ name: String, tenantID: String) {
        self.name = TextID(name)
        self.tenantID = TextID(tenantID)
    }
}
