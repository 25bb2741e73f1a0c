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
    /// Whether the copy is to exist beside its original.
    package let isTrial: Bool

    /// Whether an option of `serve` leads to what only the original may write to, so that a trial goes without it.
    package static func isOriginals(_ option: String) -> Bool {
        ["backup", "lake", "alarms"].contains(option.prefix { $0 != "-" }) && option != "backup-key-file"
    }
}
