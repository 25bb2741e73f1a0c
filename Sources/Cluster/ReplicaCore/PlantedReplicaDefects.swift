import Identifiers
import RaftCore
import StateMachine

/// Classic mistakes about states that may be wrong, which can be switched on to prove that the simulator notices them.
/// Only the simulator sets any (`ReplicaLimits.plantedDefects`); a server has no way to.
package struct PlantedReplicaDefects: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    /// The leader's state counts as the right one: it is never outvoted, and whoever differs from it takes it over.
    package static let leaderDigestIsTruth = Self(rawValue: 1 << 0)
    /// A state that is known to be wrong is read from all the same.
    package static let damagedStateServes = Self(rawValue: 1 << 1)
    /// A state that has taken the place of a wrong one is never compared again.
    package static let repairedStateNotCompared = Self(rawValue: 1 << 2)
    /// An entry is voided as soon as one member cannot apply it.
    package static let voidsWithoutMajority = Self(rawValue: 1 << 3)
    /// What a member says twice counts twice.
    package static let checkVotesCountedTwice = Self(rawValue: 1 << 4)
}

extension Replica {
    func has(_ defect: PlantedReplicaDefects) -> Bool { limits.plantedDefects.contains(defect) }

    /// The planted mistake: what the leader's state comes to is right by office.
    func believe(_ report: StateReport, from node: NodeID) {
        guard has(.leaderDigestIsTruth), node == raft.leader, case .digest(let digest) = report.finding,
            let own = vote.digest(of: raft.id, at: report.index), own != digest
        else { return }
        noteDamage("the leader has another state", sources: [node], floor: position.appliedIndex)
    }
}
