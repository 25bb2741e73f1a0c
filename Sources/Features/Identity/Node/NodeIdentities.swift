import Basics
import Gateway
import Identity
import Node
import RaftCore
import Records
import ReplicaCore
import Synchronization
import System

/// This node's copy of the identities, and the lease under which it uses them (`docs/internals/security.md`). A lease
/// is renewed only while requests come, so a server without login does none of this.
final class NodeIdentities: IdentityGateway {
    /// For how long a copy counts after the node began to confirm it. Longer than an election takes.
    private static let lease = Duration.seconds(2)
    private static let renewal = Duration.milliseconds(250)
    /// Covers the difference in speed between two nodes' clocks.
    private static let drift = Duration.milliseconds(100)
    /// For how long a request waits for a lease, and a node tries before it counts itself as cut off.
    private static let patience = Duration.seconds(3)

    private struct State {
        var confirmedAt: ContinuousClock.Instant?
        /// When the first of the attempts began that have failed since.
        var tryingSince: ContinuousClock.Instant?
        var isRenewing = false
    }

    private let runner: GroupRunner
    private let node: NodeID
    /// Nil for a single server.
    private let link: ClusterLink?
    private let state = Mutex(State())
    /// The committed identities, and the entry that they are up to date with.
    let committed = Mutex<(registry: IdentityRegistry, index: LogIndex)>((.empty, .zero))

    init(runner: GroupRunner, node: NodeID, link: ClusterLink?) {
        self.runner = runner
        self.node = node
        self.link = link
    }

    var lastKnown: IdentityRegistry { committed.withLock { $0.registry } }

    var isUnconfirmed: Bool { state.withLock { $0.tryingSince }.map { .now - $0 >= Self.patience } ?? false }

    func inForce(isStrict: Bool) async -> IdentityRegistry? {
        let start = ContinuousClock.now
        var (now, pause) = (start, Duration.milliseconds(1))
        while true {
            let known = renewIfDue(at: now)
            // On a single server, no other node can change them.
            if let time = known.confirmedAt, link == nil || now - time < Self.lease { return lastKnown }
            if isUnconfirmed, isCutOff { return isStrict ? nil : lastKnown }
            guard now - start < Self.patience, (try? await Task.sleep(for: pause)) != nil else { return nil }
            (now, pause) = (.now, min(pause * 2, .milliseconds(50)))
        }
    }

    private var isCutOff: Bool {
        guard let link else { return true }
        let (leader, members) = runner.view.withLock { ($0.leader, $0.membership.configuration) }
        return leader == nil || !link.reach.hasQuorum(members)
    }

    private func renewIfDue(at now: ContinuousClock.Instant) -> State {
        let (known, isDue) = state.withLock { state in
            let isFresh = state.confirmedAt.map { link == nil || now - $0 < Self.renewal } ?? false
            guard !isFresh, !state.isRenewing else { return (state, false) }
            state.isRenewing = true
            state.tryingSince = state.tryingSince ?? now
            return (state, true)
        }
        guard isDue else { return known }
        Task {
            let isConfirmed = await confirm()
            if !isConfirmed { try? await Task.sleep(for: .milliseconds(50)) }
            state.withLock { state in
                if isConfirmed { state = State(confirmedAt: now) } else { state.isRenewing = false }
            }
        }
        return known
    }

    func spread() async -> [UInt64] {
        let start = ContinuousClock.now
        // First, so that the member list is current.
        var silent = await confirm() ? [] : [node]
        guard let link else { return silent.map(\.rawValue) }
        let others = runner.view.withLock { $0.membership.configuration.allMembers }.filter { $0 != node }
        // In a task of its own: the others must learn of the change even if the caller has left.
        let answers = await Task { await link.askAll(ConfirmIdentities(), of: others, timeout: Self.lease) }.value
        silent += others.filter { answers[$0] != true }
        if !silent.isEmpty { try? await Task.sleep(until: start + Self.lease + Self.drift) }
        return silent.map(\.rawValue).sorted()
    }

    /// Waits until the identities that requests are checked against show all that was committed before the call.
    ///
    /// - Returns: false if that was not confirmed within about a second.
    func confirm() async -> Bool {
        guard await runner.requests.passReadBarrier(.current, timeout: .seconds(1)) else { return false }
        let wanted = runner.vitals.lastReadIndex.withLock { $0 }
        // They are published between batches.
        return await waitUntil(pause: .milliseconds(5), deadline: .now + .seconds(1)) {
            committed.withLock { $0.index >= wanted }
        }
    }
}
