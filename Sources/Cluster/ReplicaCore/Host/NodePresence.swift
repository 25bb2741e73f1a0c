package import Identifiers

/// Watches the other nodes for all groups that sleep: one sign of life between two nodes stands for all their
/// heartbeats (`docs/internals/node.md`). What it returns is given to every replica of a group of instances.
package struct NodePresence: Sendable {
    /// A sign is sent as often as a heartbeat would be.
    private static let signTicks: Int64 = 2
    /// Less than an election time-out: a leader that is wrongly taken for silent has the rest of it to answer.
    package static let patienceTicks = 8

    private let tickLength: Int64
    /// When each node that is not silent was last heard, or first expected.
    private var lastHeard: [NodeID: WallTime] = [:]
    private var silent: Set<NodeID> = []
    private var lastTick: WallTime?
    private var nextSign = WallTime.min
    private var nextLoss: [NodeID: WallTime] = [:]

    /// - Parameter tick: the unit of Raft's times, in milliseconds.
    package init(tick: Int64) { tickLength = tick }

    /// What a replica has missed that starts later than its node.
    package var reminders: [ReplicaInput] { silent.sorted().map { .peerSilent($0, ticks: 0) } }

    /// A node's sign of life has come.
    package mutating func heard(_ node: NodeID, now: WallTime) -> [ReplicaInput] {
        lastHeard[node] = now
        return silent.remove(node) == nil ? [] : [.peerHeard(node)]
    }

    /// The connection with a node has ended: whatever comes next may be another process.
    package mutating func disconnected(_ node: NodeID) -> [ReplicaInput] {
        lastHeard[node] = nil
        return silent.insert(node).inserted ? [.peerSilent(node, ticks: 0)] : []
    }

    /// Called about once a tick.
    ///
    /// - Parameter others: the other members of the cluster.
    /// - Returns: what replicas are to know, and whether the others are to be sent a sign of life now.
    package mutating func tick(others: [NodeID], now: WallTime) -> (news: [ReplicaInput], isSignDue: Bool) {
        let patience = Int64(Self.patienceTicks) * tickLength
        // Whoever did not run learns nothing from the silence of others.
        if let lastTick, now - lastTick >= patience { lastHeard = lastHeard.mapValues { _ in now } }
        lastTick = now
        for node in others where lastHeard[node] == nil && !silent.contains(node) { lastHeard[node] = now }
        let overdue = lastHeard.filter { now - $0.value >= patience }.keys.sorted()
        for node in overdue {
            lastHeard[node] = nil
            silent.insert(node)
        }
        let isSignDue = now >= nextSign
        // Ticks are not exactly on time.
        if isSignDue { nextSign = now + (Self.signTicks * tickLength - tickLength / 2) }
        return (overdue.map { .peerSilent($0, ticks: Self.patienceTicks) }, isSignDue)
    }

    /// Messages to a node were lost. Each group that sends to it finds that, and must not have all others told again.
    ///
    /// - Returns: whether replicas are to be told.
    package mutating func noteLoss(to node: NodeID, now: WallTime) -> Bool {
        guard now >= nextLoss[node, default: .min] else { return false }
        nextLoss[node] = now + tickLength
        return true
    }
}
