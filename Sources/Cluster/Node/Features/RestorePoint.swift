import BackupCore
package import Basics
package import StateMachine

/// Where a restore or a recovery has cut the history.
package struct RestorePoint: Sendable {
    package let previousClusterID: String
    /// Changes that were acknowledged between these times may be lost.
    package let lostFrom: WallTime
    package let lostUntil: WallTime
    /// The last entry that each group has kept.
    package let ends: [GroupID: StatePosition]
    /// The new data folder.
    package let folder: String
    /// Nil for a recovery, which reads no backup.
    package let notes: BackupNotes?
    /// Nil unless the copy is to exist beside its original.
    let trial: OptionRoles?

    /// Whether the copy must go without an option of `serve`, which leads to what only the original may write to.
    package func drops(option: String) -> Bool { self.trial?.isOriginals(option) == true }
}
