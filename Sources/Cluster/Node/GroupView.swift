package import Basics
package import RaftCore
package import ReplicaCore
package import StateMachine
import StateStore

/// What other threads may see of a group's replica.
package struct GroupView: Sendable {
    var isReady = false
    /// Set when the group has waited too long for a save.
    var holdUp: String?
    package var isLeader = false
    package var term = Term.zero
    /// Tells whether an entry, such as the last of a backup, belongs to another history.
    package var timeline = Timeline()
    package var commitIndex = LogIndex.zero
    package var appliedIndex = LogIndex.zero
    /// The last entry that reads on this node can see.
    package var readableIndex = LogIndex.zero
    package var durableAppliedIndex = LogIndex.zero
    var queuedCommands = 0
    var parkedActivations = 0
    var archivedPending = 0
    /// All instances archived up to this history step have left the state.
    var archivedStep: Int64 = 0
    /// The state generation that `archivedStep` refers to.
    package var generation: UInt64 = 0
    var walBytes = 0
    package var statistics = ReplicaStatistics()
    var groupTime: GroupTime = 0
    /// The time of the saved state, before this process executed anything.
    var timeAtOpening: GroupTime = 0
    /// The leader as far as this replica knows.
    package var leader: NodeID?
    var role = Role.follower
    /// Whether the replica sleeps, and when it last woke; nil if it never has.
    var isAsleep = false
    var wakingTime: WallTime?
    package var membership = Membership()
    /// What a leader knows of the members.
    package var peers: [PeerStatus] = []
    /// The state's digest at `digestIndex`.
    var digest = StateDigest()
    var digestIndex = LogIndex.zero
    /// Why the state serves nothing until it is replaced; nil if it is healthy.
    package var damage: String?
    /// Why the state cannot apply entries; nil if it can.
    var block: String?
    /// Whether no state has a majority, so that an operator must choose one.
    var isSplit = false
    /// The last entry at which a majority had the same state.
    var confirmedIndex = LogIndex.zero
    /// How often the state was found damaged, and how often it was replaced.
    var damages: UInt64 = 0
    var repairs: UInt64 = 0
    /// Why nothing can be executed now, if so.
    package var trouble: String?
    /// The cluster's feature level in this group, the level that this binary supports, and the members holding it back.
    var featureLevel = FeatureLevel.first
    package var supportedLevel = FeatureLevel.first
    package var keepsLevel = false
    var levelHolders: [NodeID] = []
    /// 1 while it copies slots to another group, 2 while it clears them away, else 0.
    var slotMovePhase: UInt64 = 0
    var quarantines: [QuarantineRecord] = []
}

/// A group's leader and members as known to this node. Requests are routed by it.
package struct GroupTopology: Equatable, Sendable {
    var leader: NodeID?
    package var members = ClusterConfiguration()
}
