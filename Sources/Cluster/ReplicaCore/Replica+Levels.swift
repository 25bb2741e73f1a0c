package import Identifiers
import RaftCore
package import StateMachine

/// The feature level that each member has reported, and when. Reports expire, because a member may have been
/// downgraded.
struct LevelReports {
    /// The number of ticks for which a report is valid.
    static let patience = 60

    private struct Report {
        var node: NodeID
        var level: FeatureLevel
        var tick: Int
    }

    private var reports: [Report] = []

    mutating func note(_ level: FeatureLevel, of node: NodeID, tick: Int) {
        reports.removeAll { $0.node == node || tick - $0.tick > LevelReports.patience }
        guard reports.count < StateVote.memberLimit else { return }
        reports.append(Report(node: node, level: level, tick: tick))
    }

    private func level(of node: NodeID, tick: Int) -> FeatureLevel? {
        reports.first { $0.node == node && tick - $0.tick <= LevelReports.patience }?.level
    }

    /// The highest level that all members support; nil until all have reported.
    func common(to members: [NodeID], tick: Int) -> FeatureLevel? {
        let levels = members.compactMap { level(of: $0, tick: tick) }
        return levels.count == members.count ? levels.min() : nil
    }

    /// The members that have not reported support for a higher level.
    func holders(of level: FeatureLevel, among members: [NodeID], tick: Int) -> [NodeID] {
        members.filter { self.level(of: $0, tick: tick).map { $0 <= level } ?? true }.sorted()
    }
}

/// The feature level of the cluster: group 0 raises it once every member, learners too, says that it supports a higher
/// one; each other group follows.
extension Replica {
    /// In ticks.
    private static var levelInterval: Int { 20 }

    /// The highest level that this binary supports.
    package var supportedLevel: FeatureLevel { machine.catalogue.featureLevel }

    /// The members known to hold the cluster below the level that this binary supports.
    package var levelHolders: [NodeID] {
        guard supportedLevel > featureLevel, group == GroupMachine.clusterGroup else { return [] }
        return levels.holders(of: featureLevel, among: raft.members.allMembers, tick: levelTick)
    }

    /// Called with every tick.
    func seeToFeatureLevel() {
        levelTick += 1
        guard supportedLevel > featureLevel, damage == nil else { return }
        if group == GroupMachine.clusterGroup {
            // A single server has nobody to wait for, and refuses new features until the level is raised.
            guard levelTick % Self.levelInterval == 0 || raft.members.allMembers.count == 1 else { return }
            levels.note(supportedLevel, of: raft.id, tick: levelTick)
            let index = position.appliedIndex
            actions.append(.tell(StateReport(index: index, finding: .supports(supportedLevel))))
            wantedLevel = levels.common(to: raft.members.allMembers, tick: levelTick)
        }
        queueWantedLevel()
    }

    /// A group that is added does this before its first command, so that it never works by the rules of an older level.
    func queueWantedLevel() {
        guard raft.role == .leader, queue.urgentCount < limits.duePerBatch, let wanted = wantedLevel else { return }
        let level = min(wanted, supportedLevel)
        if level > featureLevel, let command = machine.raise(to: level) { queue.appendUrgent(.scheduled(command)) }
    }
}
