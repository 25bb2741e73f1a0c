import Basics
import RaftCore
import StateMachine

/// A batch while it is being executed.
struct BatchInProgress {
    let state: any TransactionalState
    /// The node's time. The group's time is in `position`.
    let time: WallTime
    let clock: ClockStanding
    var position: StatePosition
    var events = EventSummary()
    var eventBytes: [UInt8] = []
    var outcome = BatchOutcome()
    /// The items dequeued for it.
    var items: [CommandQueue.Item] = []
    /// In units of `WorkBudget`, excluding bytes, which have their own limit.
    var work: Int64 = 0
    /// The part of `work` that no client requested.
    var backgroundWork: Int64 = 0

    mutating func note(_ result: ProcessingResult, bytes: Int) {
        work += Int64(result.work)
        outcome.allowances += result.allowances
        guard let payer = result.payer else { return }
        backgroundWork += Int64(result.work)
        if result.isFree { return }
        outcome.charges.append((payer, WorkBudget.cost(work: result.work, bytes: bytes)))
    }

    /// All client requests in it.
    var taken: [RequestID] {
        items.compactMap { if case .client(let request) = $0 { request.request.id } else { nil } }
    }
}

/// A batch that was executed and waits for its entry to be committed.
struct OpenBatch {
    var entry: EntryID
    var position: StatePosition
    var events: EventSummary
    /// The size of its entry.
    var byteCount: Int
    var outcome: BatchOutcome
    /// All client requests in it.
    var taken: [RequestID]
    /// When it was proposed.
    var time: WallTime
    /// The transfers to send once it is committed, as of the state right after this batch.
    var outgoing: [(command: InternalCommand, to: GroupID)] = []
    /// The digest, if this is a check entry between batches. It then has no events.
    var check: StateCheck?
}

/// What is released when a batch is committed.
struct BatchOutcome {
    var answers: [(RequestID, RequestOutcome)] = []
    /// The work to charge to budgets.
    var charges: [(payer: Payer, cost: Int64)] = []
    var allowances: [WorkAllowance] = []
    /// Responses to repeated requests.
    var repeats: [(RequestID, Answer)] = []
    /// Requests that wait for the end of an instance.
    var awaited: [(RequestID, instance: Key)] = []
    /// Requests that were executed before.
    var known: Set<RequestID> = []
    var parked: [ParkedRequests.Entry] = []
    var effects: [Effect] = []
    /// The topics of new work for which a long poll was woken before the commit.
    var offered: [Topic] = []
    var commands = 0
    var rejections = 0

    /// Adds the outcome of a later batch without events, which may depend on this one.
    mutating func add(_ other: BatchOutcome) {
        answers += other.answers
        charges += other.charges
        allowances += other.allowances
        repeats += other.repeats
        awaited += other.awaited
        known.formUnion(other.known)
        parked += other.parked
        effects += other.effects
        offered += other.offered
    }
}
