package import Identifiers
package import RaftCore
package import ReplicaCore
package import StateMachine
import StateStore

/// What other threads may see of a group's replica.
package struct GroupView: Sendable {
    var isReady = false
    /// Says that the group has waited too long for a save.
    var holdUp: String?
    package var isLeader = false
    package var term = Term.zero
    package var commitIndex = LogIndex.zero
    package var appliedIndex = LogIndex.zero
    /// How far what can be read here is.
    package var readableIndex = LogIndex.zero
    package var durableAppliedIndex = LogIndex.zero
    var queuedCommands = 0
    var parkedActivations = 0
    var archivedPending = 0
    /// The state has let go of all instances that the history handed out with this step or before.
    var archivedStep: Int64 = 0
    /// Of the state that has.
    package var generation: UInt64 = 0
    var walBytes = 0
    package var statistics = ReplicaStatistics()
    var groupTime: GroupTime = 0
    /// The leader as far as this replica knows.
    package var leader: NodeID?
    var role = Role.follower
    /// Whether the replica sleeps, and when it last woke; nil if it never has.
    var isAsleep = false
    var wakingTime: WallTime?
    package var membership = Membership()
    /// What a leader knows of the members.
    var peers: [PeerStatus] = []
    /// What the state came to at the entry `digestIndex`.
    var digest = StateDigest()
    var digestIndex = LogIndex.zero
    /// Why the state serves nothing until it is replaced; nil for a sound one.
    package var damage: String?
    /// Why the state stands still; nil for one that does not.
    var block: String?
    /// Whether an operator must say whose state is right.
    var isSplit = false
    /// The last entry at which a majority had the same state.
    var confirmedIndex = LogIndex.zero
    /// How often the state was found wrong, and how often it was replaced.
    var damages: UInt64 = 0
    var repairs: UInt64 = 0
    /// Why nothing can be executed now, if so.
    package var trouble: String?
    /// The cluster's feature level as this group has it, what this program supports, and which members hold it back.
    var featureLevel = FeatureLevel.first
    package var supportedLevel = FeatureLevel.first
    var levelHolders: [NodeID] = []
    /// 1 while it copies slots to another group, 2 while it clears them away, else 0.
    var slotMovePhase: UInt64 = 0
    /// What is quarantined.
    var quarantines: [QuarantineRecord] = []
}

/// Who leads a group and who is in it, as far as this node knows: where its requests go.
package struct GroupTopology: Equatable, Sendable {
    var leader: NodeID?
    package var members = ClusterConfiguration()
}
