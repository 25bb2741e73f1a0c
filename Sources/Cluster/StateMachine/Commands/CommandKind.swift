package import Identifiers
package import Records

/// What a client may ask for. Syntax is checked before; everything that needs state is checked when it is executed. A
/// kind of command is one declaration: its number, its fields, where it goes and for whom, and what it does.
package protocol CommandKind: Hashable, Sendable, BinaryCodable {
    /// Given once and never again: commands travel between nodes of different versions.
    static var number: UInt16 { get }
    /// How messages to clients call it.
    static var name: String { get }
    /// The feature level that the cluster must have before it is sent or executed.
    static var since: FeatureLevel { get }

    /// The group that executes it, as long as all instances are in one.
    var group: GroupID { get }
    /// The group that executes it, where instances are in several.
    var place: CommandPlace { get }
    /// The tenant within which a client's key names the request. What is named by its key says nothing of its tenant.
    var tenantID: String { get }
    /// Among which requests a gateway numbers it.
    var lane: RequestLane { get }
    /// What is at fault should executing it end the process.
    var culprit: Culprit { get }
    /// Under which subject it is kept from being executed once it has ended processes; nil where that goes by what it
    /// is about.
    var quarantineSubject: String? { get }
    /// Bytes that it brings along, its small parts apart.
    var byteCount: Int { get }
    /// Why it is too large to be executed at all; nil when it is not.
    var sizeRefusal: Rejection? { get }
    /// What it may wait for when it comes away empty-handed.
    var topics: [Topic] { get }
    /// What a caller is told who does not wait any more, for a command that hands out nothing then; nil for others.
    var emptyAnswer: Answer? { get }
    /// For a watch, the node that has sent it; nil for other commands.
    var watcher: NodeID? { get }

    /// For a command that hands something out, its *watch*: a command that takes nothing, and comes away empty-handed
    /// exactly when this one would. A node sends it for all who wait there for the same.
    func watch(for requester: Requester, by node: NodeID) -> Command?

    /// Whether an answer hands out as much as was asked for, so that there may be more.
    func isFilled(by answer: Answer) -> Bool

    /// Checks that somebody who has logged in may do this. A kind that says nothing is refused to everybody.
    ///
    /// - Throws: a rejection: `forbidden`, or `notFound` for what is not there or belongs to another tenant.
    func authorize(_ access: Access, in state: any GroupState) throws

    /// - Returns: nil when the answer comes later.
    /// - Throws: `Rejection` for what the caller got wrong; everything is undone then.
    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer?

    /// What a request with this receipt came to, as the state shows it now.
    ///
    /// - Throws: a rejection, if it came to one.
    func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition
}

/// What is at fault when a command ends the process.
package enum Culprit: Hashable, Sendable {
    case nobody
    /// What has this key.
    case key(ExecutionMark.Kind, Key)
    /// Exactly this command; the name says what it is about.
    case command(ExecutionMark.Kind, name: String)
    /// Whatever has this name.
    case name(ExecutionMark.Kind, String)
}

extension CommandKind {
    package static var since: FeatureLevel { .first }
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
        throw Rejection(.forbidden, "Expected a command that clients may send, but '\(Self.name)' is for nodes only")
    }

    package var quarantineSubject: String? {
        if case .command = culprit { Quarantine.subject(ofCommand: CommandHash.of(Command(self))) } else { nil }
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try receipt.repetition(tenantID: tenantID)
    }
}

extension Receipt {
    /// What a request came to whose receipt says all of it.
    ///
    /// - Throws: `ExecutionFault` for a receipt of a kind that only its command can read.
    package func repetition(tenantID: String) throws -> Repetition {
        if self == .done { return .answered(.done) }
        if let madeKey { return .answered(.made(key: madeKey, tenantID: tenantID)) }
        throw ExecutionFault("Expected a receipt that belongs to the command, but got \(self)")
    }
}

/// Something that may be there or not, such as work of one type for one tenant: requests that find none may wait for
/// it.
package struct Topic: Hashable, Sendable {
    package var name: TextID
    package var tenantID: TextID

    package init(_ name: String, tenantID: String) {
        self.name = TextID(name)
        self.tenantID = TextID(tenantID)
    }
}
