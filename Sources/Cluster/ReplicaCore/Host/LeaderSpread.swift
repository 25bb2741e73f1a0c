package import Identifiers
package import RaftCore

/// Brings the lead of several groups to different nodes, so that all of them execute (`docs/internals/groups.md`). Each
/// group has a voter that is meant to lead it, the voters taking turns in the order of the groups. Whoever leads it
/// instead hands it over: one group at a time, and only to a node that can go on at once.
package struct LeaderSpread: Sendable {
    /// A group that this node leads.
    package struct LedGroup: Hashable, Sendable {
        package var group: GroupID
        package var members: ClusterConfiguration
        package var commitIndex: LogIndex
        /// How far the others are.
        package var matches: [NodeID: LogIndex]
        /// Who should lead it; nil lets the voters take turns.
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

    /// For so many milliseconds a group stays where it was elected.
    package static let settling: Int64 = 10_000
    /// Milliseconds between two hand-overs of a node; less for one that leads more than ten groups.
    package static let pause: Int64 = 1_000
    /// After an attempt the next one for the same group waits so many milliseconds, and twice as long each time.
    package static let patience: Int64 = 60_000
    private static let longestPatience: Int64 = 3_600_000
    /// Entries that a node may lack.
    private static let lagLimit = 100

    private let node: NodeID
    /// Since when this node leads.
    private var since: [GroupID: WallTime] = [:]
    private var attempts: [GroupID: Attempts] = [:]
    private var lastStep = WallTime.min

    package init(node: NodeID) { self.node = node }

    /// Who is meant to lead a group of instances; nil while its members change, and for one without voters.
    package static func leader(of group: GroupID, among members: ClusterConfiguration) -> NodeID? {
        guard !members.isJoint, !members.voters.isEmpty, group != .cluster else { return nil }
        return members.voters.sorted()[Int(group.rawValue - 1) % members.voters.count]
    }

    /// - Parameter led: all groups of instances that this node leads now.
    /// - Returns: what to hand over to whom; nil if everything is as it should be, or has to wait.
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
