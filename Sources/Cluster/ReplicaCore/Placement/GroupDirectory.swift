package import Basics
package import RaftCore

/// The latest reports of all nodes and groups, including this node's. It may be out of date; a request routed to the
/// wrong node is refused there.
package struct GroupDirectory: Sendable {
    /// A node that has not reported for this many milliseconds is absent.
    package static let patience: Int64 = 3_000

    private struct ReceivedReport {
        var report: NodeReport?
        /// The time of its last report, or since when one is expected.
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

    /// Records that a node's process has certainly exited.
    package mutating func died(_ node: NodeID) { nodes[node]?.report = nil }

    /// Expires old reports.
    ///
    /// - Parameter members: the cluster's members.
    package mutating func tick(members: [NodeID], now: WallTime) {
        // If this node was paused or is cut off from the majority, the silence of others means nothing.
        let wasPaused = self.now != .min && now - self.now > Self.patience
        let isDeaf = wasPaused || members.count(where: isPresent) * 2 < members.count
        self.now = now
        for (node, heard) in nodes where now - heard.time > Self.patience { nodes[node]?.report = nil }
        nodes = nodes.filter { members.contains($0.key) || $0.value.report != nil }
        for node in members where nodes[node] == nil || isDeaf && !isPresent(node) {
            nodes[node] = ReceivedReport(time: now)
        }
    }

    /// A node's latest report; nil if it is absent.
    package func report(of node: NodeID) -> NodeReport? { nodes[node]?.report }
    package func isPresent(_ node: NodeID) -> Bool { report(of: node) != nil }

    /// For how many milliseconds a node has been absent.
    package func absence(of node: NodeID) -> Int64 {
        guard let heard = nodes[node], heard.report == nil, now > heard.time else { return 0 }
        return now - heard.time
    }

    /// The report of a group's newest leader, whether or not it still leads.
    package subscript(group: GroupID) -> GroupReport? { groups[group]?.report }

    package func leader(of group: GroupID) -> NodeID? {
        guard let leader = groups[group]?.leader, let heard = nodes[leader], heard.report != nil else { return nil }
        return heard.led.contains(group) ? leader : nil
    }

    /// The report of a group's current leader; nil while it has none.
    package func current(_ group: GroupID) -> GroupReport? { leader(of: group) == nil ? nil : self[group] }

    /// Whether a group is unavailable on all nodes. False for a group that is electing its first leader since this node
    /// started.
    package func isDown(_ group: GroupID, members: ClusterConfiguration, reach: MemberReach) -> Bool {
        leader(of: group) == nil && (self[group] != nil || !reach.hasQuorum(members))
    }

    /// The newest version of the placement table that any node has.
    package var newestVersion: Int64 { nodes.values.compactMap { $0.report?.version }.max() ?? 0 }
}
