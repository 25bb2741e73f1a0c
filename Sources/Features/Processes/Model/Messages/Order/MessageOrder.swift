import Basics
import Records

/// What one execution has to do so that messages behave as with one group (`docs/internals/groups.md`). It exists only
/// where there are several groups, so one group does none of this.
final class MessageOrder {
    /// The trees whose lookups or postponed input have changed, in the order of the first change.
    private(set) var trees: [Key] = []
    /// Whether a tree has an open lookup, where that has been read.
    var isWaiting: [Key: Bool] = [:]
    /// Trees whose steps run although they wait.
    var exempt: Set<Key> = []
    /// By tree: the steps and jobs that are postponed, and not stored yet.
    var steps: [Key: [Step]] = [:]
    var jobs: [Key: [Key]] = [:]
    /// By tree: the lookup that has just been answered.
    var answered: [Key: MessageLookupRecord] = [:]
    /// Published messages that instances of this group have taken.
    var taken: [(delivery: MessageDeliveryRecord, instance: Key)] = []
    /// Turns of queues, and trees with postponed events. Each goes on when all earlier steps are done.
    var turns: [Key] = []
    /// Whether steps are stored instead of run, because they would be refused or have crashed the server.
    var isCareful = false
    /// The place of the first event that has not been searched for new jobs.
    var firstUnreadEvent: Int

    /// The replies to this execution's own input.
    var replies: [Reply] = []
    /// Messages that have joined or left a queue.
    var messages: [Key] = []
    /// Transfers that are acknowledged only when they have had all their effects.
    var sent: [Unsettled] = []
    var acknowledged: [Unsettled] = []

    init(firstEvent: Int) { firstUnreadEvent = firstEvent }

    func note(tree root: Key) { if !trees.contains(root) { trees.append(root) } }
    func note(message key: Key) { if key != Key(0), !messages.contains(key) { messages.append(key) } }

    func takeTrees() -> [Key] { exchange(&trees, with: []) }

    var isSettled: Bool {
        trees.isEmpty && taken.isEmpty && replies.isEmpty && messages.isEmpty && sent.isEmpty && acknowledged.isEmpty
    }
}

extension Engine: AnswerKeeper {
    package func withholds(_ answer: Answer, from request: RequestID, in transaction: Transaction) throws -> Bool {
        guard !unsettled.isEmpty else { return false }
        let deadline = transaction.now + environment.limits.replyPatience
        return try Execution(transaction).replies.hold(Reply(answer, to: request), for: unsettled, until: deadline)
    }

    package func withholdsAnswer(to request: RequestID, in state: any GroupState) throws -> Bool {
        try slots.contents(of: state).table != nil && state.isDeferred(.answer(request, []))
    }

    /// When the first deferred reply is overdue, or the first missed message is no longer kept.
    func nextOverdueTime(_ state: any GroupState) throws -> GroupTime? {
        guard try slots.contents(of: state).table != nil else { return nil }
        let reply = try state.rows(DeferredReplyRecord.self).scan(DeferredReplyRecord.deadline, limit: 1).first
        let missed = try state.rows(MissedMessageRecord.self).scan(limit: 1).first
        return [reply?.deadline, missed.map { $0.publishedAt + MessageLookups.missedLifetime }].compactMap { $0 }.min()
    }
}

/// Sends the replies that have waited long enough for another group, and removes old missed messages.
struct EndOverdueWaits: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 4_900
    static let source = InternalCommandSource.state
    static let blank = Self()
    private static let rowsAtOnce = 256

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}

    var mark: ExecutionMark { ExecutionMark(kind: .upkeep, id: 0, name: "ending waits for other groups") }

    func execute(in execution: Execution) throws {
        try execution.replies.sendOverdue(limit: Self.rowsAtOnce)
        try execution.messageLookups.removeMissed(limit: Self.rowsAtOnce)
    }
}
