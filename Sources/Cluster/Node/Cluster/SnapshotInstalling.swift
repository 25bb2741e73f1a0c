import Basics
import RaftCore
import StateStore

/// A fatal error of a node, with a message for the operator.
package struct NodeFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// A snapshot whose files are in place, but not in use yet.
struct InstalledSnapshot {
    var generation: UInt64
}

/// Installs received snapshots. All calls come from the group's thread.
protocol SnapshotInstalling: Sendable {
    /// Puts the files in place as a new generation, durably.
    func prepare(_ snapshot: Snapshot, group: GroupID) throws -> InstalledSnapshot
    /// Like `prepare`, for the replacement of a damaged state.
    func prepare(_ repair: StateFetch.Result, group: GroupID) throws -> InstalledSnapshot
    /// Opens the generation.
    func open(_ installed: InstalledSnapshot, group: GroupID) throws -> SQLiteState
    /// Switches readers to the generation and deletes older ones, once the log has recorded it.
    func finish(_ installed: InstalledSnapshot, group: GroupID) throws
    /// Called periodically between two steps of the replica, when it has processed its earlier inputs.
    func turned(group: GroupID)
    /// When a follower last asked for a part of this group's snapshot, by the node's clock; nil before the first.
    func lastUse(group: GroupID) -> WallTime?
}
