package import Identifiers
package import RaftCore

/// What a node has heard of all nodes and groups, itself included. It may be out of date: a request that goes to the
/// wrong node is turned away there.
package struct GroupDirectory: Sendable {
    /// A node that has said nothing for so many milliseconds is absent.
    package static let patience: Int64 = 3_000

    private struct ReceivedReport {
        var report: NodeReport?
        /// Of its last report; without one, since when it is expected.
        var time: WallTime
        /// The groups in the report.
        var led: Set<GroupID> = []
    }

    private var nodes: [NodeID: ReceivedReport] = [:]
    private var groups: [GroupID: (leader: NodeID, report: GroupReport)] = [:]
    private var now = WallTime.min

    package init() {}

    package mutating func note(_ report: NodeReport, from node: NodeID, now: WallTime) {
        nodes[node] = ReceivedReport(report: report, time: now, led: Set(report.led.map(\.group)))
        for led in report.led {
            // A leader that was deposed may not know it yet.
            if let known = groups[led.group]?.report, (led.term, led.index) < (known.term, known.index) { continue }
            groups[led.group] = (node, led)
        }
    }

    /// A node's process is surely gone.
    package mutating func died(_ node: NodeID) { nodes[node]?.report = nil }

    /// Time has moved on.
    ///
    /// - Parameter members: those of the cluster.
    package mutating func tick(members: [NodeID], now: WallTime) {
        // Whoever did not run, or is cut off from most others, learns nothing from their silence.
        let wasPaused = self.now != .min && now - self.now > Self.patience
        let isDeaf = wasPaused || members.count(where: isPresent) * 2 < members.count
        self.now = now
        for (node, heard) in nodes where now - heard.time > Self.patience { nodes[node]?.report = nil }
        nodes = nodes.filter { members.contains($0.key) || $0.value.report != nil }
        for node in members where nodes[node] == nil || isDeaf && !isPresent(node) {
            nodes[node] = ReceivedReport(time: now)
        }
    }

    /// What a node said last; nil for one that is absent.
    package func report(of node: NodeID) -> NodeReport? { nodes[node]?.report }
    package func isPresent(_ node: NodeID) -> Bool { report(of: node) != nil }

    /// For how many milliseconds a node has been absent.
    package func absence(of node: NodeID) -> Int64 {
        guard let heard = nodes[node], heard.report == nil, now > heard.time else { return 0 }
        return now - heard.time
    }

    /// What the newest leader of a group has said, whether it still leads or not.
    package subscript(group: GroupID) -> GroupReport? { groups[group]?.report }

    package func leader(of group: GroupID) -> NodeID? {
        guard let leader = groups[group]?.leader, let heard = nodes[leader], heard.report != nil else { return nil }
        return heard.led.contains(group) ? leader : nil
    }

    /// What a group's leader says; nil while it has none.
    package func current(_ group: GroupID) -> GroupReport? { leader(of: group) == nil ? nil : self[group] }

    /// Whether a group serves nobody, so that no other node would be a better one to ask. Not one that is electing its
    /// first leader since this node began to listen.
    package func isDown(_ group: GroupID, members: ClusterConfiguration, reach: MemberReach) -> Bool {
        leader(of: group) == nil && (self[group] != nil || !reach.hasQuorum(members))
    }

    /// The newest version of the placement table that any node has.
    package var newestVersion: Int64 { nodes.values.compactMap { $0.report?.version }.max() ?? 0 }
}
