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
    private let node: NodeID
    private let work: WorkDesk

    init(groups: NodeGroups, node: NodeID, clock: NodeClock) {
        self.groups = groups
        self.node = node
        work = WorkDesk(groups: groups, node: node, clock: clock)
        router = Mutex(GroupRouter(groups: groups.instances.map(\.group)))
    }

    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        guard let counts = groups.placement.counts else {
            return .refused(reason: "this node has not received the placement of groups yet")
        }
        if options.longPolling != nil, let outcome = await work.poll(command, options) { return outcome }
        let route = router.withLock { [groups, node] router in
            router.follow(counts)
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
        guard group.rawValue <= groups.placement.visibleCount, let runner = groups[group] else {
            return .refused(reason: "this node has no group \(group)")
        }
        let outcome = await runner.requests.ask(
            .command(command),
            key: options.idempotencyKey,
            waits: options.longPolling,
            timeout: options.timeout
        )
        guard options.idempotencyKey != nil, let next = outcome.answer?.as(Answer.Redirection.self)?.group else {
            return outcome
        }
        return await follow(from: group, to: next, command, options)
    }

    /// A group has handed the request's idempotency key on.
    @inline(never)
    private func follow(from group: GroupID, to next: GroupID, _ command: Command, _ options: RequestOptions) async
        -> RequestOutcome
    {
        guard next > group else { return .failed(reason: "group \(group) sent a request back to group \(next)") }
        return await ask(next, command, options)
    }
}

extension RequestOutcome {
    fileprivate var answer: Answer? { if case .answered(let answer) = self { answer } else { nil } }
}
