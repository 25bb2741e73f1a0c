import Basics

/// Planned work on the cluster: a restart, which also applies settings, an upgrade or a drill.
package struct Chore: Hashable, Sendable {
    /// For how many milliseconds a node that it stops may stay away.
    let patience: Int64

    package static let restart = Chore(patience: 30_000)
    /// A node may have to build indexes.
    package static let upgrade = Chore(patience: 120_000)
}

/// The one rule for chores: what they cause raises no alarm while they run, unless it lasts for too long, and a node
/// that they stop is down unless it returns in time. Times are milliseconds in which this node was running.
struct ChoreWatch: Sendable {
    /// How long a chore may put off an alarm.
    static let longestExcuse: Int64 = 1_800_000
    /// How long after a chore's end the nodes may still report its effects.
    private static let aftermath: Int64 = 10_000
    /// A node may stop before the others have learnt of the chore.
    private static let newsDelay: Int64 = 5_000

    /// The nodes that a chore has stopped, and that should be back by now.
    private(set) var overdue: Set<NodeID> = []
    private var last: (chore: Chore, time: Int64)?
    /// When each node was last up.
    private var lastUp: [NodeID: Int64] = [:]
    /// The nodes that a chore has stopped, and when they are due.
    private var awaited: [NodeID: Int64] = [:]
    /// Whether work pauses for one of them, as the operator has accepted.
    private var isPausing = false

    mutating func observe(_ facts: NodeFacts, _ picture: ClusterHealth, now: Int64) {
        if let chore = facts.chore { last = (chore, now) }
        if let time = last?.time, now - time >= Self.aftermath { last = nil }
        awaited = awaited.filter { picture[$0.key]?.liveness == .stopped }
        for entry in picture.nodes {
            if entry.liveness == .up { lastUp[entry.node] = now }
            guard entry.liveness == .stopped, awaited[entry.node] == nil, let chore = facts.chore,
                let time = lastUp[entry.node], now - time < Self.newsDelay
            else { continue }
            awaited[entry.node] = now + chore.patience
        }
        overdue.formIntersection(awaited.keys)
        for (node, due) in awaited where (last == nil || now >= due) && !facts.drilledNodes.contains(node) {
            overdue.insert(node)
        }
        isPausing = awaited.count > overdue.count && picture.lacksSpareVoter
    }

    func excuses(_ kind: AlarmKind) -> Bool {
        switch kind.excuse {
        case .chore: last != nil
        case .pause: isPausing
        case nil: false
        }
    }
}
