package import Identifiers
package import Synchronization

/// What a group's thread and those who watch the node's health share.
package final class GroupVitals: Sendable {
    /// Odd while a write to the log is under way.
    package let writeMark = Atomic<UInt64>(0)
    /// How often another node than before became known as the leader.
    package let leaderChanges = Atomic<UInt64>(0)
    /// Whether the disk has too little space for more of the leader's entries.
    package let isReplicationPaused = Atomic<Bool>(false)
    /// The entry at which the last read barrier was passed; only of groups with observers, and of group 0.
    package let lastReadIndex = Mutex(LogIndex.zero)
}
