package import Identifiers
import RaftCore
package import StateMachine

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
        return levels.holders(of: featureLevel, among: raft.members.allMembers)
    }

    /// Called with every tick.
    func seeToFeatureLevel() {
        levels.advance()
        guard supportedLevel > featureLevel, damage == nil else { return }
        if group == GroupMachine.clusterGroup {
            // A single server has nobody to wait for, and refuses new features until the level is raised.
            guard levels.tick % Self.levelInterval == 0 || raft.members.allMembers.count == 1 else { return }
            levels.note(supportedLevel, of: raft.id)
            let index = position.appliedIndex
            actions.append(.announce(StateReport(index: index, finding: .supports(supportedLevel))))
            wantedLevel = levels.common(to: raft.members.allMembers)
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
