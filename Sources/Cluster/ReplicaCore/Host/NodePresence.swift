package import Basics

/// Detects silent nodes on behalf of all sleeping groups: one heartbeat between two nodes replaces those of all their
/// groups (`docs/internals/node.md`). The returned inputs go to every replica of a group of instances.
package struct NodePresence: Sendable {
    /// Node heartbeats are as frequent as Raft's.
    private static let signTicks: Int64 = 2
    /// Less than an election time-out, so that a leader wrongly considered silent has the remainder to respond.
    package static let patienceTicks = 8

    private let tickLength: Int64
    /// When each node that is not silent was last heard, or first expected.
    private var lastHeard: [NodeID: WallTime] = [:]
    private var silent: Set<NodeID> = []
    private var lastTick: WallTime?
    private var nextSign = WallTime.min
    private var nextLoss: [NodeID: WallTime] = [:]

    /// - Parameter tick: the length of a Raft tick, in milliseconds.
    package init(tick: Int64) { tickLength = tick }

    /// The inputs that a replica has missed if it starts after its node.
    package var reminders: [ReplicaInput] { silent.sorted().map { .peerSilent($0, ticks: 0) } }

    /// Records a node's heartbeat.
    package mutating func heard(_ node: NodeID, now: WallTime) -> [ReplicaInput] {
        lastHeard[node] = now
        return silent.remove(node) == nil ? [] : [.peerHeard(node)]
    }

    /// Records a closed connection. The next one may come from another process.
    package mutating func disconnected(_ node: NodeID) -> [ReplicaInput] {
        lastHeard[node] = nil
        return silent.insert(node).inserted ? [.peerSilent(node, ticks: 0)] : []
    }

    /// Called about once a tick.
    ///
    /// - Parameter others: the other members of the cluster.
    /// - Returns: the inputs for the replicas, and whether to send heartbeats now.
    package mutating func tick(others: [NodeID], now: WallTime) -> (news: [ReplicaInput], isSignDue: Bool) {
        let patience = Int64(Self.patienceTicks) * tickLength
        // After a pause of this node, the silence of others means nothing.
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

    /// Rate-limits reports of lost messages, which every group that sends to the node would repeat to all others.
    ///
    /// - Returns: whether to notify the replicas.
    package mutating func noteLoss(to node: NodeID, now: WallTime) -> Bool {
        guard now >= nextLoss[node, default: .min] else { return false }
        nextLoss[node] = now + tickLength
        return true
    }
}
