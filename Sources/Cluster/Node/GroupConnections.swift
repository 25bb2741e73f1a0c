import Identifiers
import RaftCore
import ReplicaCore
import StateMachine

/// What a group's actions reach.
struct GroupConnections: Sendable {
    /// Takes messages to other nodes.
    var send: @Sendable ([RaftMessage]) -> Void
    /// The members changed, and with them where they are reached.
    var membersChanged: @Sendable (_ group: GroupID, Membership) -> Void
    /// Puts a received snapshot in place.
    var installer: (any SnapshotInstalling)?
    /// Entries after this index are still needed by a snapshot that is on its way.
    var heldIndex: @Sendable (_ group: GroupID) -> LogIndex
    /// Hands an internal command to another group.
    var route: @Sendable (_ group: GroupID, InternalCommand) -> Void
    /// What this names is to blame for no crash any more.
    var settled: @Sendable (_ group: GroupID, ExecutionMark) -> Void
    /// Tells the other members of a group what is to be said of this node's state.
    var tell: @Sendable (_ group: GroupID, _ members: [NodeID], StateReport) -> Void
    /// Fetches another state for a group.
    var repair: @Sendable (GroupRunner, StateRepair) -> Void
    /// The cluster's feature level, as this node's replica of group 0 has it.
    var clusterLevel: @Sendable () -> FeatureLevel
    /// Makes the data folder say that a replica has reached this level. Blocks.
    var noteLevel: @Sendable (FeatureLevel) throws -> Void
    /// A replica knows of another leader or of other members.
    var sightChanged: @Sendable () -> Void
    /// Tells a new leader when it has what group 0 has for it; nil for a node that is alone.
    var briefing: LeaderCatchUp?
    /// Takes the placement table from group 0.
    var placement: KnownPlacement
    var coordinator: any GroupCoordinator
    /// Makes the observers of a replica that starts.
    var observers: @Sendable (GroupID) -> [any StateObserver]
    /// Is told of what cannot be read.
    var damages: DamageMonitor
    /// The node cannot go on.
    var fail: @Sendable (String) -> Void
}
