import Basics
import StateMachine

/// A leader's background work: due timers and stored continuations, within their payers' budgets.
struct BackgroundWork {
    enum NextDue {
        case unknown
        case never
        case at(GroupTime)
    }

    private let machine: GroupMachine
    private let limits: ReplicaLimits
    /// When the next timer or continuation is due.
    private(set) var nextDue = NextDue.unknown
    /// Scheduled commands that cannot be executed now.
    private var suspended: Set<InternalCommand> = []
    /// The recent background work of each payer.
    private var budget: WorkBudget
    /// Where the last round-robin scan of continuations ended.
    private var cursor = Key(0)
    /// The next turn of continuations that are ahead of their workers.
    private var nextTurnAhead: GroupTime = 0
    /// The first such continuations that the last scan skipped.
    private var heldBack: [Continuation] = []
    /// Until when expired leases of clients are not ended.
    private var graceEnd: GroupTime = .min

    init(machine: GroupMachine, limits: ReplicaLimits) {
        self.machine = machine
        self.limits = limits
        budget = WorkBudget(
            WorkBudget.Limits(
                burst: limits.instanceBurst,
                perSecond: limits.instanceWorkPerSecond,
                total: limits.instanceWorkInAll
            )
        )
    }

    mutating func beginLeadership(now: GroupTime) {
        nextDue = .unknown
        suspended.removeAll()
        budget.removeAll()
        graceEnd = now + limits.leaseGraceMilliseconds
    }

    /// The node's date may have been set back, which must not prolong what was planned by the old one.
    mutating func noteClock(now: GroupTime) {
        nextDue = .unknown
        graceEnd = min(graceEnd, now + limits.leaseGraceMilliseconds)
    }

    /// Makes the next batch ask the state what is due.
    mutating func rescan() { nextDue = .unknown }

    mutating func postpone(until time: GroupTime) { nextDue = .at(time) }

    mutating func suspend(_ command: InternalCommand) {
        if let form = command.content.suspended { suspended.insert(form) }
    }

    /// Retries the suspended commands, and gives the subject of a lifted quarantine a new budget.
    mutating func noteLifted(_ subject: String) {
        suspended.removeAll()
        if let payer = machine.payer(ofSubject: subject) { budget.forget(payer) }
    }

    /// Moves the next due time earlier if needed. It is never moved later: a stale time just finds nothing.
    mutating func noteDue(_ events: EventSummary) {
        guard let due = events.due(isAnyWorkResting: budget.isAnyResting) else { return }
        switch nextDue {
        case .unknown: break
        case .never: nextDue = .at(due)
        case .at(let known): nextDue = .at(min(known, due))
        }
    }

    func isDue(now: GroupTime) -> Bool {
        switch nextDue {
        case .never: false
        case .at(let due): due <= now
        case .unknown: true
        }
    }

    /// Queues a limited number of due items, which take turns with client commands.
    mutating func queueDue(
        now: GroupTime,
        in state: any TransactionalState,
        to queue: inout CommandQueue,
        holdsContinuations: Bool
    ) throws {
        if !queue.hasContinuations, !holdsContinuations { try queueContinuations(now: now, in: state, to: &queue) }
        if !queue.hasDue {
            let limit = max(1, limits.duePerBatch / 2)
            // Suspended items must not crowd out the others.
            let most = limit + min(suspended.count, 1_000)
            for command in try machine.due(state, now: now, limit: most, endsLeases: now >= graceEnd)
            where suspended.isEmpty || !suspended.contains(command) { queue.appendDue(command) }
        }
        if queue.hasDue || queue.hasContinuations {
            // There may be more, or something else may be due soon, so query again after these.
            nextDue = .unknown
            return
        }
        // Suspended due items are checked again in a second, or after the next commit.
        let restEnd = min(budget.nextRestEnd(now: now) ?? .max, nextTurnAhead > now ? nextTurnAhead : .max)
        nextDue = try machine.nextDueTime(state).map { .at($0 > now ? $0 : min(now + 1_000, restEnd)) } ?? .never
    }

    private static var continuationPage: Int { 256 }
    private static var continuationPages: Int { 16 }
    private static var continuationsPerScan: Int { 16 }
    /// Further held-back continuations wait for their regular turn.
    private static var watchedContinuations: Int { 8 }

    /// Makes the next batch scan for continuations if workers have caught up with one. Scanning every time would ask
    /// every module what is due, which is a twentieth of a loop's cost.
    mutating func noteCatchingUp(in state: any TransactionalState) {
        // The scan itself handles a state that cannot be read.
        guard heldBack.contains(where: { (try? machine.isAhead($0, in: state)) != true }) else { return }
        (heldBack, nextDue) = ([], .unknown)
    }

    /// Scans round-robin for continuations that may run, and queues at most one for each payer. Every payer thus gets
    /// its turn, however many payers and continuations there are.
    private mutating func queueContinuations(
        now: GroupTime,
        in state: any TransactionalState,
        to queue: inout CommandQueue
    ) throws {
        let start = cursor
        var hasWrapped = start == Key(0)
        var payers: Set<Payer> = []
        let mayRunAhead = now >= nextTurnAhead
        heldBack = []
        for _ in 0..<Self.continuationPages {
            let page = try machine.continuations(state, after: cursor, limit: Self.continuationPage)
            for place in page {
                if hasWrapped, start != Key(0), place.key > start { return }
                cursor = place.key
                guard !payers.contains(place.payer), !suspended.contains(place.command),
                    try restEnd(place.payer, now: now, in: state) == nil
                else { continue }
                if try machine.isAhead(place, in: state) {
                    guard mayRunAhead else {
                        if heldBack.count < Self.watchedContinuations { heldBack.append(place) }
                        continue
                    }
                    nextTurnAhead = now + limits.aheadMilliseconds
                }
                payers.insert(place.payer)
                queue.appendContinuation(place.command)
                if payers.count == Self.continuationsPerScan { return }
            }
            guard page.count < Self.continuationPage else { continue }
            cursor = Key(0)
            if hasWrapped { return }
            hasWrapped = true
        }
    }

    /// Until when a payer is throttled. One that is being cancelled is never throttled.
    private mutating func restEnd(_ payer: Payer, now: GroupTime, in state: any TransactionalState) throws -> GroupTime?
    {
        guard budget.isAnyResting, let end = budget.restEnd(payer, now: now) else { return nil }
        guard try machine.isEnding(payer, in: state) else { return end }
        budget.forget(payer)
        return nil
    }

    /// Replaces the command of a throttled payer with its postponement.
    mutating func throttled(_ command: InternalCommand, now: GroupTime, in state: any TransactionalState) throws
        -> InternalCommand
    {
        guard budget.isAnyResting, let payer = try command.content.payer(in: state),
            let end = try restEnd(payer, now: now, in: state)
        else { return command }
        return command.content.putOff(until: max(end, now + 1_000)) ?? command
    }

    /// Charges a committed batch's work, and stops payers that have exhausted their budget.
    mutating func pay(
        for outcome: BatchOutcome,
        now: GroupTime,
        in state: any TransactionalState,
        queue: inout CommandQueue
    ) throws {
        for allowance in outcome.allowances { budget.allow(allowance.payer, allowance.units, now: now) }
        for (payer, cost) in outcome.charges {
            guard budget.charge(payer, cost, now: now) else { continue }
            guard try !machine.isEnding(payer, in: state) else {
                budget.forget(payer)
                continue
            }
            if let command = try machine.stop(payer, after: limits.instanceWorkInAll, in: state) {
                queue.appendUrgent(.scheduled(command))
            }
        }
    }
}
