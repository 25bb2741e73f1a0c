import Basics
import Gateway
import ReplicaCore
import StateMachine
import Synchronization

/// Holds workers' long polls that any of several groups may serve. Drives `WaitingWorkers`, which decides.
final class LongPollDispatcher: Sendable {
    private typealias Worker = WaitingWorkers.Worker

    /// What a worker is to do next.
    private enum Turn {
        case search(GroupID)
        case dismissed
        case turnedAway
    }

    private struct State {
        var workers = WaitingWorkers()
        var waiters: [Worker: CheckedContinuation<Turn, Never>] = [:]
        var watches: [WaitingWorkers.Watch: Task<Void, Never>] = [:]
        var isTickPlanned = false
    }

    /// A shorter poll might end before the hints arrive, so it asks every group first.
    private static let shortWait = Duration.seconds(1)
    private static let tickInterval = Duration.milliseconds(50)

    private let groups: NodeGroups
    private let node: NodeID
    private let clock: NodeClock
    private let state = Mutex(State())
    private let lastWorker = Atomic<UInt64>(0)

    init(groups: NodeGroups, node: NodeID, clock: NodeClock) {
        self.groups = groups
        self.node = node
        self.clock = clock
    }

    // MARK: Asking every group

    /// Asks every group, whatever is known about it, since its hint may be in flight. If all are empty, the caller may
    /// wait.
    func askInTurn(_ order: [GroupID], _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        guard var work = WorkCollection(command, options, in: groups) else {
            return .failed(reason: "\(command.name) cannot be sent to several groups")
        }
        await work.sweep(order)
        guard work.isEmpty, !work.isGivenUp, work.outcome.result != nil, let time = options.longPolling else {
            return work.outcome
        }
        if let outcome = await wait(for: time, command, options) { return outcome }
        // The queues are full. Delay the empty response, because the client polls again at once.
        try? await Task.sleep(for: min(time, Self.shortWait))
        return work.outcome
    }

    // MARK: Waiting for hints

    /// Serves a repeat from the receipts of its key, and a long poll by hints.
    ///
    /// - Returns: nil if the command must go to its own group, or to all groups in turn.
    func poll(_ command: Command, _ options: RequestOptions) async -> RequestOutcome? {
        guard options.idempotencyKey == nil else { return nil }
        var earlier = WorkCollection(command, options, in: groups)
        if let outcome = await earlier?.recall() { return outcome }
        guard let time = options.longPolling, time >= Self.shortWait else { return nil }
        return await wait(for: time, command, options)
    }

    /// - Returns: nil if the command cannot wait here.
    private func wait(for time: Duration, _ command: Command, _ options: RequestOptions) async -> RequestOutcome? {
        guard let watch = command.content.watch(for: command.requester, by: node),
            let empty = command.content.emptyAnswer, var work = WorkCollection(command, options, in: groups)
        else { return nil }
        let until = clock.now + time.milliseconds
        var worker = lastWorker.add(1, ordering: .relaxed).newValue
        var turn = await nextTurn(of: worker, after: .arrived(worker, watch: watch, until: until))
        var failed: Set<GroupID> = []
        while case .search(let group) = turn {
            guard !Task.isCancelled else {
                take(.looked(worker, .gaveUp, isLedHere: leads(group)))
                return work.uncertainty ?? .answered(empty)
            }
            // The hint may be older than the loss of the leader.
            var outcome = WorkCollection.noLeader
            if groups.leader(of: group) != nil { outcome = await work.ask(group) }
            var finding = Self.finding(outcome, of: command, work)
            if finding == .failed, failed.insert(group).inserted, failed.count >= groups.placement.visibleCount {
                finding = .gaveUp
            }
            // A client that numbers its attempts should ask at once what this one was given.
            if finding == .failed, work.uncertainty != nil, options.attempt != nil { finding = .gaveUp }
            let input = WaitingWorkers.Input.looked(worker, finding, isLedHere: leads(group))
            if finding == .nothing || finding == .failed {
                turn = await nextTurn(of: worker, after: input)
                continue
            }
            let others =
                finding == .partial ? state.withLock { $0.workers.sources(beside: worker, now: clock.now) } : []
            take(input)
            guard finding == .partial else { return outcome }
            await work.fill(from: others.filter { groups.leader(of: $0) != nil })
            guard work.isEmpty, clock.now < until else { return work.outcome }
            // Other workers have taken what was admitted for this one.
            worker = lastWorker.add(1, ordering: .relaxed).newValue
            turn = await nextTurn(of: worker, after: .arrived(worker, watch: watch, until: until))
        }
        guard case .dismissed = turn else { return nil }
        let hasLeader = GroupCounts.groups(groups.placement.visibleCount).contains { groups.leader(of: $0) != nil }
        return work.uncertainty ?? (hasLeader ? .answered(empty) : WorkCollection.noLeader)
    }

    private static func finding(_ outcome: RequestOutcome, of command: Command, _ work: WorkCollection)
        -> WaitingWorkers.Finding
    {
        guard let answer = outcome.result else { return outcome.isRejectedEverywhere ? .gaveUp : .failed }
        if work.isGivenUp { return .gaveUp }
        if work.isEmpty, !work.hasOffers { return .nothing }
        return command.content.isFilled(by: answer) ? .full : .partial
    }

    private func leads(_ group: GroupID) -> Bool { groups.leader(of: group) == node }

    /// Returns early if the task is cancelled.
    private func nextTurn(of worker: Worker, after input: WaitingWorkers.Input) async -> Turn {
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Turn, Never>) in
                take(input, from: (worker, continuation))
                // A cancellation before this point found no waiter.
                if Task.isCancelled { take(.left(worker)) }
            }
        } onCancel: {
            take(.left(worker))
        }
    }

    // MARK: Inputs and actions

    private func take(
        _ input: WaitingWorkers.Input,
        from newcomer: (worker: Worker, waiter: CheckedContinuation<Turn, Never>)? = nil
    ) {
        var turns: [(waiter: CheckedContinuation<Turn, Never>?, turn: Turn)] = []
        var cancelled: [Task<Void, Never>?] = []
        state.withLock { state in
            if let newcomer { state.waiters[newcomer.worker] = newcomer.waiter }
            if case .watched(let watch, _, _) = input { state.watches[watch] = nil }
            if case .tick = input { state.isTickPlanned = false }
            for action in state.workers.take(input, groups: groups.placement.visibleCount, now: clock.now) {
                switch action {
                case .search(let worker, let group):
                    turns.append((state.waiters.removeValue(forKey: worker), .search(group)))
                case .dismiss(let worker): turns.append((state.waiters.removeValue(forKey: worker), .dismissed))
                case .turnAway(let worker): turns.append((state.waiters.removeValue(forKey: worker), .turnedAway))
                case .watch(let watch, let command): state.watches[watch] = start(watch, command)
                case .cancel(let watch): cancelled.append(state.watches.removeValue(forKey: watch))
                }
            }
            guard state.workers.hasWorkers, !state.isTickPlanned else { return }
            state.isTickPlanned = true
            planTick()
        }
        // Outside the lock, because cancellation handlers take it.
        for (waiter, turn) in turns { waiter?.resume(returning: turn) }
        for task in cancelled { task?.cancel() }
    }

    /// One timer for all workers, and none while there are none.
    private func planTick() {
        Task { [self] in
            try? await Task.sleep(for: Self.tickInterval)
            take(.tick)
        }
    }

    private func start(_ watch: WaitingWorkers.Watch, _ command: Command) -> Task<Void, Never> {
        Task { [self] in
            let time = Duration.milliseconds(WaitingWorkers.watchMilliseconds)
            let requests = groups[watch.group]?.requests
            let outcome = await requests?.ask(.command(command), waits: time, timeout: WorkCollection.patience)
            var hint = WaitingWorkers.Hint.failed
            if case .answered(let answer)? = outcome { hint = answer == command.content.emptyAnswer ? .nothing : .ask }
            take(.watched(watch, hint, isLedHere: leads(watch.group)))
        }
    }
}
