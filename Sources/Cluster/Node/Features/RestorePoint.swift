package import Identifiers
package import StateMachine

/// Where a restore or a recovery has cut the history.
package struct RestorePoint: Sendable {
    package let previousClusterID: String
    /// Changes that were acknowledged between these times may be lost.
    package let lostFrom: WallTime
    package let lostUntil: WallTime
    /// The last entry that each group has kept.
    package let ends: [GroupID: StatePosition]
}
