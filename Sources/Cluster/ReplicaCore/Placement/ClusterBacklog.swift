package import Basics

/// The transfers from group 0 that the groups of instances have not acknowledged, according to one replica of group 0.
/// Every node has such a replica, so every leader can see whether its group is behind (`docs/internals/groups.md`).
package struct ClusterBacklog: Hashable, Sendable {
    /// Sequences of the transfers to one group.
    package struct Link: Hashable, Sendable {
        /// The first that is not acknowledged.
        package var oldest: Int64
        package var newest: Int64
        /// Clients were answered without waiting for this one and those before it.
        package var passedOver: Int64

        package init(oldest: Int64, newest: Int64, passedOver: Int64) {
            self.oldest = oldest
            self.newest = newest
            self.passedOver = passedOver
        }
    }

    /// Milliseconds that a new leader waits for transfers that have not been passed over, but may be at any moment.
    package static let leaderPatience: Int64 = 3_000

    /// The index in group 0 that this backlog reflects.
    package var index = LogIndex.zero
    /// Only groups with unacknowledged transfers have a link.
    package var links: [GroupID: Link] = [:]

    package init() {}

    /// Whether a group may lack something that was acknowledged to clients.
    package func isBehind(_ group: GroupID) -> Bool { links[group].map { $0.oldest <= $0.passedOver } ?? false }

    /// Whether a new leader may execute commands.
    ///
    /// - Parameters:
    ///   - sequence: the newest transfer in flight when it became leader.
    ///   - waited: milliseconds since then.
    package func isUpToDate(_ group: GroupID, through sequence: Int64, waited: Int64) -> Bool {
        guard let link = links[group] else { return true }
        return !isBehind(group) && (link.oldest > sequence || waited >= Self.leaderPatience)
    }
}

/// Tells the leader of group 0 which groups not to wait for any longer.
package struct LeaderlessGroups: Sendable {
    /// A transfer is passed over once its group has had no leader for this many milliseconds since it was sent. A
    /// leader elected meanwhile either finds the transfer in the backlog, or is reported in time.
    package static let patience: Int64 = 2_000

    private var waits: [GroupID: (sequence: Int64, since: WallTime)] = [:]

    package init() {}

    /// - Returns: the groups to pass over now, in their order, each with the last sequence.
    package mutating func overdue(
        in backlog: ClusterBacklog,
        now: WallTime,
        hasLeader: (GroupID) -> Bool
    ) -> [(group: GroupID, sequence: Int64)] {
        let open = backlog.links.filter { $0.value.newest > $0.value.passedOver && !hasLeader($0.key) }
        waits = waits.filter { open[$0.key] != nil }
        var found: [(group: GroupID, sequence: Int64)] = []
        for (group, link) in open.sorted(by: { $0.key < $1.key }) {
            if let wait = waits[group] {
                guard now - wait.since >= Self.patience else { continue }
                found.append((group, wait.sequence))
            }
            waits[group] = (link.newest, now)
        }
        return found
    }
}
