import Basics
import ClusterTransport
import RaftCore
import ReplicaCore
import Synchronization

/// Exchanges node heartbeats with the peers, and notifies the groups of instances when a node falls silent or returns,
/// which sleeping groups cannot detect. Never blocks, and is inactive with a single group of instances.
final class PresenceExchange: Sendable {
    private let groups: NodeGroups
    private let link: ClusterLink
    private let clock: NodeClock
    /// Locked while replicas are notified, so that notifications stay in order.
    private let presence = Mutex(NodePresence(tick: HostTiming().tick))

    init(groups: NodeGroups, link: ClusterLink, clock: NodeClock) {
        self.groups = groups
        self.link = link
        self.clock = clock
    }

    /// Called about once a tick, by a thread that never waits for a disk.
    func tick() {
        guard groups.placement.letsGroupsSleep else { return }
        let others = groups.membership.configuration.allMembers.filter { $0 != link.node }
        var isSignDue = false
        update { presence in
            let outcome = presence.tick(others: others, now: clock.now)
            isSignDue = outcome.isSignDue
            return outcome.news
        }
        guard isSignDue else { return }
        link.tell(SignOfLife(), to: link.reach.connected, timeout: .seconds(1))
    }

    func heard(_ node: NodeID) { update { $0.heard(node, now: clock.now) } }

    func disconnected(_ node: NodeID) { update { $0.disconnected(node) } }

    /// Whether replicas should be notified that messages to a node were lost.
    func noteLoss(to node: NodeID) -> Bool {
        !groups.placement.letsGroupsSleep || presence.withLock { $0.noteLoss(to: node, now: clock.now) }
    }

    /// Sends the current state to a replica that starts after the node.
    func remind(_ runner: GroupRunner) {
        presence.withLock { presence in
            for input in presence.reminders { runner.post(input) }
        }
    }

    private func update(_ change: (inout NodePresence) -> [ReplicaInput]) {
        guard groups.placement.letsGroupsSleep else { return }
        presence.withLock { presence in
            // Includes replicas that are still starting. The mailboxes of absent ones are closed.
            for input in change(&presence) {
                GroupMailbox.post(groups.possible.dropFirst().map { (mailbox: $0.mailbox, input: input) })
            }
        }
    }
}

/// A node heartbeat, which stands in for those of sleeping groups.
struct SignOfLife: EmptyPeerRequest {
    typealias Answer = Void
    static let kind: UInt8 = 187
}
