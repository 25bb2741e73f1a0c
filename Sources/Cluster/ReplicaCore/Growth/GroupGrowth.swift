package import Basics
import StateMachine

/// Decides when a cluster adds groups by itself (`docs/internals/groups.md`). That cannot be undone, so whatever is in
/// doubt counts against it, and a new leader of group 0 starts counting anew.
package struct GroupGrowth: Sendable {
    /// A group is busy while its leader's thread works for this share of the time.
    package static let busyPercent = 50
    /// A calm moment takes back this many busy ones, so that repeated peaks do not add up.
    private static let calmWeight: Int64 = 4
    /// A longer time between two observations, in milliseconds, was not observed.
    private static let longestGap: Int64 = 10_000

    /// For how many milliseconds each group has been busy, with these nodes and this table.
    private var busy: [GroupID: Int64] = [:]
    private var nodes: [NodeID] = []
    private var version: Int64 = 0
    private var time: WallTime?

    package init() {}

    /// Whether there are nodes that only more groups would put to work. Otherwise nobody needs to measure.
    package static func hasRoom(_ survey: PlacementSurvey, _ policy: GrowthPolicy) -> Bool {
        let nodes = survey.members.count(where: survey.isStaying)
        let groups = survey.table.rows.count - survey.table.drainedGroups.count
        // With a group for each node, an idle node is a matter of priorities or pins, which more groups do not change.
        return policy.addsGroups && nodes > survey.table.replicationFactor && nodes > groups
    }

    /// - Parameters:
    ///   - loads: the percentage of the time since the last call for which each group's leader has worked.
    ///   - isWaiting: whether there is an upgrade, a drill or a hold.
    /// - Returns: the number of groups to have, which gives each node one to lead; nil if none is to be added.
    package mutating func observe(
        _ survey: PlacementSurvey,
        loads: [GroupID: Int],
        isWaiting: Bool,
        policy: GrowthPolicy,
        now: WallTime
    ) -> Int? {
        let (table, staying) = (survey.table, survey.members.filter(survey.isStaying))
        let elapsed = time.map { now - $0 } ?? 0
        let isSame = staying == nodes && table.version == version && (0...Self.longestGap).contains(elapsed)
        (nodes, version, time) = (staying, table.version, now)
        guard isSame, !isWaiting, Self.hasRoom(survey, policy), survey.isAtRest else {
            busy = [:]
            return nil
        }
        let leaders = table.groups.map(survey.directory.leader)
        let working = table.groups.filter { !table.drainedGroups.contains($0) }
        let isWhole = survey.members.allSatisfy(survey.directory.isPresent) && !leaders.contains(nil)
        let usable = staying.filter(survey.takesReplicas)
        let hasIdleNode = usable.contains { node in !working.contains { survey.directory.leader(of: $0) == node } }
        let isCounted = isWhole && hasIdleNode && usable.count > table.replicationFactor
        var isDue = false
        for group in working {
            let isBusy = isCounted && loads[group] ?? 0 >= Self.busyPercent
            let total = max(0, busy[group, default: 0] + (isBusy ? elapsed : -Self.calmWeight * elapsed))
            busy[group] = total
            if isBusy, total >= policy.busyPeriod { isDue = true }
        }
        guard isDue else { return nil }
        busy = [:]
        let total = min(GroupCounts.limit, usable.count + table.drainedGroups.count)
        return total > table.rows.count ? total : nil
    }
}

extension PlacementSurvey {
    /// Whether no node is leaving, and no replica, slot or new group is on its way or held back.
    var isAtRest: Bool {
        isCurrent && !table.isPaused && table.leaving.isEmpty && table.counts.serving == table.counts.total
            && movesInProgress.isEmpty && afterNextMove() == nil && slotsToMove == 0
    }
}
