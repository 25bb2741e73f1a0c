/// Classic bugs in handling diverged states, which can be switched on to prove that the simulator detects them. Only
/// the simulator sets them (`ReplicaLimits.plantedDefects`); a server cannot.
package struct PlantedReplicaDefects: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    /// The leader's state is always trusted: it is never outvoted, and members that differ adopt it.
    package static let leaderDigestIsTruth = Self(rawValue: 1 << 0)
    /// A state that is known to be wrong still serves reads.
    package static let damagedStateServes = Self(rawValue: 1 << 1)
    /// A replacement state is never compared again.
    package static let repairedStateNotCompared = Self(rawValue: 1 << 2)
    /// An entry is voided as soon as one member cannot apply it.
    package static let voidsWithoutMajority = Self(rawValue: 1 << 3)
    /// A member's repeated report counts twice.
    package static let checkVotesCountedTwice = Self(rawValue: 1 << 4)
}

extension ReplicaLimits {
    func has(_ defect: PlantedReplicaDefects) -> Bool { plantedDefects.contains(defect) }
}
