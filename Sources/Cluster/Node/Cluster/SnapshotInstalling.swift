import Identifiers
import RaftCore
import StateStore

/// Why a node cannot go on, in words for the operator.
package struct NodeFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// A snapshot whose files are in place, but not in use yet.
struct InstalledSnapshot {
    var generation: UInt64
}

/// Brings received snapshots into use. All calls come from the group's thread.
protocol SnapshotInstalling: Sendable {
    /// Puts the files in place as a new generation, durably.
    func prepare(_ snapshot: Snapshot, group: GroupID) throws -> InstalledSnapshot
    /// As `prepare`, for a state that takes the place of a damaged one.
    func prepare(_ repair: StateFetch.Result, group: GroupID) throws -> InstalledSnapshot
    /// Opens the generation.
    func open(_ installed: InstalledSnapshot, group: GroupID) throws -> SQLiteState
    /// The log names the generation now: readers change over, what is older goes.
    func finish(_ installed: InstalledSnapshot, group: GroupID) throws
    /// Called now and then between two steps of the group's replica: by then it has looked at what it was given.
    func turned(group: GroupID)
    /// When a follower last asked for a part of this group's snapshot, by the node's clock; nil before the first.
    func lastUse(group: GroupID) -> WallTime?
}
