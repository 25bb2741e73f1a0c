import Gateway
import Identifiers
import Outcomes
import ProcessEngine
import ReplicaCore
import Synchronization

/// Takes commands to their groups where instances are in several. `GroupRouter` decides.
final class SpreadCommands: Sendable {
    private let groups: NodeGroups
    private let router: Mutex<GroupRouter>

    init(groups: NodeGroups) {
        self.groups = groups
        router = Mutex(GroupRouter(groups: groups.instances.map(\.group)))
    }

    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        guard let counts = groups.placement.counts else {
            return .refused(reason: "this node has not received the placement of groups yet")
        }
        let route = router.withLock { [groups] router in
            router.follow(counts)
            router.follow(groups.placement.slots, drained: groups.placement.drainedGroups)
            return router.route(command, key: options.idempotencyKey) { groups.leader(of: $0) != nil }
        }
        switch route {
        case .to(let group): return await ask(group, command, options)
        case .inTurn(let order): return await askInTurn(order, command, options)
        case .spread(let group):
            let outcome = await ask(group, command, options)
            router.withLock { $0.end(in: group) }
            return outcome
        }
    }

    /// Every command comes this way, so it gets no frame of its own.
    @inline(__always)
    func ask(_ group: GroupID, _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        let outcome = await askOnce(group, command, options)
        guard groups.placement.visibleCount > 1, let next = outcome.answer?.as(Answer.Redirection.self)?.group else {
            return outcome
        }
        return await follow(to: next, command, options)
    }

    @inline(__always)
    private func askOnce(_ group: GroupID, _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        guard group.rawValue <= groups.placement.visibleCount, let runner = groups[group] else {
            return .refused(reason: "this node has no group \(group)")
        }
        return await runner.requests.ask(
            .command(command),
            key: options.idempotencyKey,
            waits: options.longPolling,
            timeout: options.timeout
        )
    }

    /// A group has named another one for the request. While a slot changes hands, each of two groups names the other:
    /// then the request waits a moment.
    @inline(never)
    private func follow(to first: GroupID, _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        let deadline = ContinuousClock.now + options.timeout
        var (group, rest) = (first, options)
        var asked: Set<GroupID> = []
        var pause = Duration.milliseconds(2)
        while rest.timeout > .zero, !Task.isCancelled {
            asked.insert(group)
            let outcome = await askOnce(group, command, rest)
            guard let next = outcome.answer?.as(Answer.Redirection.self)?.group else { return outcome }
            if asked.contains(next) {
                try? await Task.sleep(for: pause)
                pause = min(pause * 2, .milliseconds(50))
                asked = []
            }
            group = next
            rest.timeout = ContinuousClock.now.duration(to: deadline)
        }
        return .refused(reason: "the slot of this request is on its way to another group; see 'thalweg cluster plan'")
    }

    // MARK: What is handed out

    /// So long a group may keep those behind it waiting.
    private static let patience = Duration.seconds(2)

    /// Takes what the first group has that has something. When none has, and the caller wants to wait, it waits in all
    /// of them.
    private func askInTurn(
        _ order: [GroupID],
        _ command: Command,
        _ options: RequestOptions
    ) async -> RequestOutcome {
        var look = options
        look.longPolling = nil
        look.timeout = min(options.timeout, Self.patience)
        var outcomes: [RequestOutcome] = []
        for group in order {
            let outcome = await ask(group, command, look)
            if hasSomething(outcome, command) { return outcome }
            outcomes.append(outcome)
        }
        // Whoever refuses the command now does so later, too.
        let waiting = zip(order, outcomes).filter { $1.rejection == nil }.map(\.0)
        guard options.longPolling != nil, !waiting.isEmpty else { return best(of: outcomes) }
        return await wait(in: waiting, command, options)
    }

    private func wait(in order: [GroupID], _ command: Command, _ options: RequestOptions) async -> RequestOutcome {
        await withTaskGroup(of: (GroupID, RequestOutcome).self) { tasks in
            for group in order { tasks.addTask { [self] in (group, await ask(group, command, options)) } }
            var found: RequestOutcome?
            var others: [RequestOutcome] = []
            for await (group, outcome) in tasks {
                if !hasSomething(outcome, command) {
                    others.append(outcome)
                } else if found == nil {
                    found = outcome
                    tasks.cancelAll()
                } else {
                    // It came at the same moment; the caller gets no more than was asked for.
                    for back in outcome.answer?.takingBack ?? [] { groups[group]?.requests.tell(.brought(back)) }
                }
            }
            return found ?? best(of: others)
        }
    }

    private func hasSomething(_ outcome: RequestOutcome, _ command: Command) -> Bool {
        guard let answer = outcome.answer, outcome.rejection == nil else { return false }
        return answer != command.content.emptyAnswer
    }

    /// That there is nothing, if any group could say so; else why there is no answer.
    private func best(of outcomes: [RequestOutcome]) -> RequestOutcome {
        outcomes.first { $0.answer != nil && $0.rejection == nil } ?? outcomes.first { $0.rejection != nil }
            ?? outcomes.first ?? .refused(reason: "no group of instances has a leader at this moment")
    }
}

extension RequestOutcome {
    fileprivate var answer: Answer? { if case .answered(let answer) = self { answer } else { nil } }
    fileprivate var rejection: Rejection? {
        if case .answered(.rejected(let rejection)) = self { rejection } else { nil }
    }
}
