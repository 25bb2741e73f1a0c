package import Basics
package import RaftCore

/// Spreads the leadership of groups over the nodes, so that all of them execute (`docs/internals/groups.md`). Each
/// group has a preferred leader, by default round-robin over its voters. Any other leader transfers leadership to it:
/// one group at a time, and only if that node is up to date.
package struct LeaderSpread: Sendable {
    /// A group that this node leads.
    package struct LedGroup: Hashable, Sendable {
        package var group: GroupID
        package var members: ClusterConfiguration
        package var commitIndex: LogIndex
        /// Each peer's match index.
        package var matches: [NodeID: LogIndex]
        /// The preferred leader; nil for round-robin.
        package var preferred: NodeID?

        package init(
            _ group: GroupID,
            members: ClusterConfiguration,
            commitIndex: LogIndex,
            matches: [NodeID: LogIndex]
        ) {
            self.group = group
            self.members = members
            self.commitIndex = commitIndex
            self.matches = matches
        }
    }

    private struct Attempts {
        var count = 0
        var next = WallTime.min
    }

    /// Milliseconds for which a new leader keeps its group.
    package static let settling: Int64 = 10_000
    /// Milliseconds between two transfers by one node; less if it leads more than ten groups.
    package static let pause: Int64 = 1_000
    /// Milliseconds before retrying a group's transfer. Doubles with each attempt.
    package static let patience: Int64 = 60_000
    private static let longestPatience: Int64 = 3_600_000
    /// The most entries that the target may lag by.
    private static let lagLimit = 100

    private let node: NodeID
    /// Since when this node has led each group.
    private var since: [GroupID: WallTime] = [:]
    private var attempts: [GroupID: Attempts] = [:]
    private var lastStep = WallTime.min

    package init(node: NodeID) { self.node = node }

    /// The round-robin leader of a group of instances; nil while its members change, or if it has no voters.
    package static func leader(of group: GroupID, among members: ClusterConfiguration) -> NodeID? {
        guard !members.isJoint, !members.voters.isEmpty, group != .cluster else { return nil }
        return members.voters.sorted()[Int(group.rawValue - 1) % members.voters.count]
    }

    /// - Parameter led: all groups of instances that this node leads now.
    /// - Returns: the next transfer; nil if none is needed or possible now.
    package mutating func next(_ led: [LedGroup], reach: MemberReach, now: WallTime) -> (group: GroupID, to: NodeID)? {
        let present = Set(led.map(\.group))
        since = since.filter { present.contains($0.key) }
        for group in present where since[group] == nil { since[group] = now }
        let pause = min(Self.pause, Self.settling / Int64(max(1, led.count)))
        guard lastStep == .min || now - lastStep >= pause else { return nil }
        for group in led.sorted(by: { $0.group < $1.group }) {
            guard let wanted = group.preferred ?? Self.leader(of: group.group, among: group.members), wanted != node
            else {
                attempts[group.group] = nil
                continue
            }
            var known = attempts[group.group] ?? Attempts()
            guard let begun = since[group.group], now - begun >= Self.settling, now >= known.next,
                reach.includes(wanted), let match = group.matches[wanted],
                group.commitIndex.distance(from: match) <= Self.lagLimit
            else { continue }
            known.next = now + min(Self.patience << Int64(min(known.count, 10)), Self.longestPatience)
            known.count += 1
            attempts[group.group] = known
            lastStep = now
            return (group.group, wanted)
        }
        return nil
    }
}
