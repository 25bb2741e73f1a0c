package import Basics
package import Synchronization

/// Counters and flags shared between a group's thread and the health monitors.
package final class GroupVitals: Sendable {
    /// Odd while a log write is in progress.
    package let writeMark = Atomic<UInt64>(0)
    /// The number of leader changes seen.
    package let leaderChanges = Atomic<UInt64>(0)
    /// Whether the disk has too little space for more of the leader's entries.
    package let isReplicationPaused = Atomic<Bool>(false)
    /// The applied index at the last read barrier. Kept only for group 0 and groups with observers.
    package let lastReadIndex = Mutex(LogIndex.zero)
}
