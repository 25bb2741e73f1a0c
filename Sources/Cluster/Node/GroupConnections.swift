import Basics
import RaftCore
import ReplicaCore
import StateMachine

/// The callbacks through which a group's actions reach the rest of the node.
struct GroupConnections: Sendable {
    /// Sends messages to other nodes.
    var send: @Sendable ([RaftMessage]) -> Void
    /// Reports a change of the members or their addresses.
    var membersChanged: @Sendable (_ group: GroupID, Membership) -> Void
    /// Puts a received snapshot in place.
    var installer: (any SnapshotInstalling)?
    /// A snapshot in transfer still needs the entries after this index.
    var heldIndex: @Sendable (_ group: GroupID) -> LogIndex
    /// Hands an internal command to another group.
    var route: @Sendable (_ group: GroupID, InternalCommand) -> Void
    /// Clears a crash mark.
    var settled: @Sendable (_ group: GroupID, ExecutionMark) -> Void
    /// Sends a report on this node's state to the group's other members.
    var notify: @Sendable (_ group: GroupID, _ members: [NodeID], StateReport) -> Void
    /// Fetches another state for a group.
    var repair: @Sendable (GroupRunner, StateRepair) -> Void
    /// The cluster's feature level, as this node's replica of group 0 has it.
    package var clusterLevel: @Sendable () -> FeatureLevel
    /// Records in the data folder that a replica has reached this level. Blocks.
    var noteLevel: @Sendable (FeatureLevel) throws -> Void
    /// Reports that a replica's leader or members have changed.
    var topologyChanged: @Sendable () -> Void
    /// Releases a new leader once it has its transfers from group 0; nil for a single server.
    var briefing: LeaderCatchUp?
    /// Receives the placement table from group 0.
    var placement: KnownPlacement
    var coordinator: any GroupCoordinator
    /// Makes the observers of a replica that starts.
    var observers: @Sendable (GroupID) -> [any StateObserver]
    /// Receives read errors.
    var damages: DamageMonitor
    /// Keeps the first entries of a group's terms. Blocks briefly.
    var keepTimeline: @Sendable (GroupID, Timeline) -> Void
    /// Reports that a replica has stopped for good, because of an old copy of a disk. Blocks.
    var foundOldCopy: @Sendable (OldCopy) -> Void
    /// Reports a fatal error.
    var fail: @Sendable (String) -> Void
}
