import Basics
import ClusterTransport
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// Fetches another member's state for each damaged group, and passes it to the group's thread. A `StateReplacement`
/// decides whom to ask and when to retry.
final class StateRepairer: Sendable {
    private static let timing = StateReplacement.Timing(longestRest: 30_000)

    private let node: NodeID
    private let link: ClusterLink
    private let snapshots: SnapshotExchange
    private let clock: NodeClock
    private let logger: Logger
    private let tasks = Mutex<[GroupID: Task<Void, Never>]>([:])
    /// The number of repairs started for a group's latest damage. Each failed installation adds one.
    private let attempts = Mutex<[GroupID: (damage: UInt64, count: Int)]>([:])

    init(node: NodeID, link: ClusterLink, snapshots: SnapshotExchange, clock: NodeClock, logger: Logger) {
        self.node = node
        self.link = link
        self.snapshots = snapshots
        self.clock = clock
        self.logger = logger
    }

    /// Starts fetching a replacement state for a group.
    func begin(_ repair: StateRepair, for runner: GroupRunner) {
        let damage = runner.view.withLock { $0.damages }
        let earlier = attempts.withLock { attempts in
            let count = attempts[runner.group].flatMap { $0.damage == damage ? $0.count : nil } ?? 0
            attempts[runner.group] = (damage, count + 1)
            return count
        }
        let task = Task { [self] in
            // The second attempt goes to another member, and need not wait.
            if earlier > 1 {
                try? await clock.sleep(until: clock.now + Self.timing.backOff(earlierFailures: earlier - 2))
            }
            await run(repair, runner)
        }
        tasks.withLock { $0.updateValue(task, forKey: runner.group) }?.cancel()
    }

    func stop(_ group: GroupID) {
        tasks.withLock { $0.removeValue(forKey: group) }?.cancel()
        attempts.withLock { $0[group] = nil }
    }

    func stop() { for task in tasks.withLock({ Array($0.values) }) { task.cancel() } }

    private func run(_ repair: StateRepair, _ runner: GroupRunner) async {
        var replacement = StateReplacement(repair, for: node, timing: Self.timing)
        let members = runner.view.withLock { $0.membership.configuration.allMembers }
        var next: StateReplacement.Action? = replacement.begin(members: members, now: clock.now)
        while let action = next, !Task.isCancelled {
            do {
                let fetched = try await fetch(action, of: &replacement, runner)
                logger.notice(
                    "fetched a replacement for the damaged state",
                    metadata: [
                        "group": "\(runner.group)", "node": "\(fetched.source)",
                        "raft.index": "\(fetched.manifest.position.appliedIndex)",
                        "bytes": "\(fetched.manifest.totalBytes)",
                    ]
                )
                runner.postRepair(fetched)
                return
            } catch {
                guard !Task.isCancelled else { return }
                logger.error(
                    "cannot replace the damaged state yet; retrying",
                    metadata: ["group": "\(runner.group)", "error": "\(error)"]
                )
                try? await clock.sleep(until: replacement.failed(now: clock.now))
                let known = runner.view.withLock { $0 }
                next = replacement.rested(
                    members: known.membership.configuration.allMembers,
                    isDamaged: known.damage != nil,
                    now: clock.now
                )
            }
        }
    }

    private func fetch(
        _ action: StateReplacement.Action,
        of replacement: inout StateReplacement,
        _ runner: GroupRunner
    ) async throws -> StateFetch.Result {
        guard let transport = link.files else { throw NodeFailure("the node is starting") }
        guard let path = snapshots.repairFolder(of: runner.group) else {
            throw NodeFailure("This node has no group \(runner.group)")
        }
        let fetch = StateFetch(
            transport: transport,
            group: runner.group,
            incoming: IncomingFolder(path: path, schema: link.schema),
            clock: clock
        )
        return try await fetch.run(action, of: &replacement)
    }
}
