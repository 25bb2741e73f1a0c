import Gateway
import Identifiers
import Outcomes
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

    /// The longest that one group may keep a worker from asking the others.
    private static let patience = Duration.seconds(2)
    /// A shorter poll might end before the hints arrive, so it asks every group first.
    private static let shortWait = Duration.seconds(1)
    private static let tickInterval = Duration.milliseconds(50)
    private static let noLeader = RequestOutcome.refused(reason: "no group of instances has a leader at this moment")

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

    /// Returns the first non-empty result. Asks every group, whatever is known about it, since its hint may be in
    /// flight. If all are empty, the caller may wait.
    func askInTurn(_ order: [GroupID], _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        var outcomes: [RequestOutcome] = []
        for group in order {
            let outcome = await search(in: group, command, options)
            if outcome.result.map({ $0 != command.content.emptyAnswer }) == true { return outcome }
            outcomes.append(outcome)
        }
        // Respond with an empty result if any group gave one, and otherwise with an error.
        guard let empty = outcomes.first(where: { $0.result != nil }) else {
            return outcomes.first { $0.rejectionCode != nil } ?? outcomes.first ?? Self.noLeader
        }
        guard let time = options.longPolling else { return empty }
        if let outcome = await wait(for: time, command, options) { return outcome }
        // The queues are full. Delay the empty response, because the client polls again at once.
        try? await Task.sleep(for: min(time, Self.shortWait))
        return empty
    }

    private func search(in group: GroupID, _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        guard let runner = groups[group] else { return .refused(reason: "this node has no group \(group)") }
        return await runner.requests.ask(.command(command), timeout: min(options.timeout, Self.patience))
    }

    // MARK: Waiting for hints

    /// Serves a long poll by hints alone.
    ///
    /// - Returns: nil if the command must go to its own group, or to all groups in turn.
    func poll(_ command: Command, _ options: RequestOptions) async -> RequestOutcome? {
        guard options.idempotencyKey == nil, let time = options.longPolling, time >= Self.shortWait else { return nil }
        return await wait(for: time, command, options)
    }

    /// - Returns: nil if the command cannot wait here.
    private func wait(for time: Duration, _ command: Command, _ options: RequestOptions) async -> RequestOutcome? {
        guard let watch = command.content.watch(for: command.requester, by: node),
            let empty = command.content.emptyAnswer
        else { return nil }
        let worker = lastWorker.add(1, ordering: .relaxed).newValue
        var turn = await nextTurn(
            of: worker,
            after: .arrived(worker, watch: watch, until: clock.now + time.milliseconds)
        )
        var failed: Set<GroupID> = []
        while case .search(let group) = turn {
            guard !Task.isCancelled else {
                take(.looked(worker, .gaveUp, isLedHere: leads(group)))
                return .answered(empty)
            }
            // The hint may be older than the loss of the leader.
            var outcome = Self.noLeader
            if groups.leader(of: group) != nil { outcome = await search(in: group, command, options) }
            var finding = Self.finding(outcome, of: command)
            if finding == .failed, failed.insert(group).inserted, failed.count >= groups.placement.visibleCount {
                finding = .gaveUp
            }
            let input = WaitingWorkers.Input.looked(worker, finding, isLedHere: leads(group))
            guard finding == .nothing || finding == .failed else {
                take(input)
                return outcome
            }
            turn = await nextTurn(of: worker, after: input)
        }
        guard case .dismissed = turn else { return nil }
        let numbers = 1...UInt32(groups.placement.visibleCount)
        return numbers.contains { groups.leader(of: GroupID($0)) != nil } ? .answered(empty) : Self.noLeader
    }

    private static func finding(_ outcome: RequestOutcome, of command: Command) -> WaitingWorkers.Finding {
        guard let answer = outcome.result else {
            // A quarantine affects one group; every other rejection would be the same in all.
            return outcome.rejectionCode == nil || outcome.rejectionCode == .invalidState ? .failed : .gaveUp
        }
        if answer == command.content.emptyAnswer { return .nothing }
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
            let outcome = await requests?.ask(.command(command), waits: time, timeout: Self.patience)
            var hint = WaitingWorkers.Hint.failed
            if case .answered(let answer)? = outcome { hint = answer == command.content.emptyAnswer ? .nothing : .ask }
            take(.watched(watch, hint, isLedHere: leads(watch.group)))
        }
    }
}

extension RequestOutcome {
    /// The answer, unless it is a rejection.
    fileprivate var result: Answer? {
        if case .answered(let answer) = self, rejectionCode == nil { answer } else { nil }
    }

    fileprivate var rejectionCode: Rejection.Code? {
        if case .answered(.rejected(let rejection)) = self { rejection.code } else { nil }
    }
}
