import Basics
import Gateway
import ReplicaCore
import StateMachine
import Synchronization

/// Sends commands to their groups when there are several groups of instances. `GroupRouter` decides.
final class RoutedCommands: Sendable {
    private let groups: NodeGroups
    private let router: Mutex<GroupRouter>
    private let node: NodeID
    private let work: LongPollDispatcher

    init(groups: NodeGroups, node: NodeID, clock: NodeClock) {
        self.groups = groups
        self.node = node
        work = LongPollDispatcher(groups: groups, node: node, clock: clock)
        router = Mutex(GroupRouter(groups: groups.instances.map(\.group)))
    }

    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        guard let counts = groups.placement.counts else {
            return .refused(reason: "this node has not received the placement of groups yet")
        }
        if command.content.emptyAnswer != nil, let outcome = await work.poll(command, options) { return outcome }
        let route = router.withLock { [groups, node] router in
            router.follow(counts)
            router.follow(groups.placement.slots, drained: groups.placement.drainedGroups)
            return router.route(
                command,
                key: options.idempotencyKey,
                hasLeader: { groups.leader(of: $0) != nil && !groups.placement.isBehind($0) },
                isLedHere: { groups.leader(of: $0) == node }
            )
        }
        switch route {
        case .to(let group): return await ask(group, command, options)
        case .inTurn(let order): return await work.askInTurn(order, command, options)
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
        guard groups.placement.visibleCount > 1, case .answered(let answer) = outcome,
            groups.coordinator.isRedirection(answer)
        else { return outcome }
        return await follow(answer, from: group, command, options)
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

    /// Follows a group's redirection of the request to another group.
    @inline(never)
    private func follow(
        _ redirection: Answer,
        from origin: GroupID,
        _ command: Command,
        _ options: RequestOptions
    ) async -> RequestOutcome {
        await groups.coordinator.follow(redirection, from: origin, timeout: options.timeout) { group, timeout in
            var rest = options
            rest.timeout = timeout
            return await askOnce(group, command, rest)
        }
    }
}
