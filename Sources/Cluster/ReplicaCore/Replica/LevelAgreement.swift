import Basics
import RaftCore
import StateMachine

/// Agrees on the cluster's feature level: group 0 raises it once every member, learners too, reports that it supports a
/// higher one. Each other group follows.
struct LevelAgreement {
    /// In ticks.
    private static var reportInterval: Int { 20 }

    /// The level stored in the state, which all members support.
    var current: FeatureLevel
    /// The members' common level in group 0, and group 0's level in other groups.
    var wanted: FeatureLevel?
    /// The level that needs no reports, because members below it are refused.
    var agreed = FeatureLevel.floor
    /// The highest level that this binary supports.
    let supported: FeatureLevel
    /// Whether this member reports only the current level, which keeps the cluster from rising.
    var isKept = false
    private var reports = LevelReports()
    private let isClusterGroup: Bool
    private let outbox: ReplicaOutbox

    init(current: FeatureLevel, supported: FeatureLevel, group: GroupID, outbox: ReplicaOutbox) {
        (self.current, self.supported, self.outbox) = (current, supported, outbox)
        isClusterGroup = group == GroupMachine.clusterGroup
    }

    /// The level to raise to; nil if the current one is to stay.
    var target: FeatureLevel? {
        let level = min(max(wanted ?? .floor, agreed), supported)
        return level > current ? level : nil
    }

    /// The members known to hold the cluster below the level that this binary supports.
    func holders(among members: @autoclosure () -> [NodeID]) -> [NodeID] {
        supported > current && isClusterGroup ? reports.holders(of: current, among: members()) : []
    }

    mutating func note(_ level: FeatureLevel, of node: NodeID) { reports.note(level, of: node) }

    /// - Returns: whether a leader should now try to raise the level.
    mutating func tick(_ raft: inout RaftNode, applied: LogIndex, isDamaged: Bool) -> Bool {
        reports.advance()
        guard supported > current, !isDamaged else { return false }
        guard isClusterGroup else { return true }
        // A single server has nobody to wait for, and refuses new features until the level is raised.
        guard reports.tick % Self.reportInterval == 0 || raft.members.allMembers.count == 1 else { return false }
        let offered = isKept ? current : supported
        reports.note(offered, of: raft.id)
        outbox.add(.announce(StateReport(index: applied, finding: .supports(offered))))
        wanted = reports.common(to: raft.members.allMembers)
        return true
    }
}
