package import Identifiers

/// To which node and which data directory a log belongs; written when the log is made and compared at every opening.
package struct LogIdentity: Sendable, Hashable {
    package var node: NodeID
    /// Drawn at random when the data directory is made, so that a folder of another machine is noticed.
    package var directory: UInt64

    package init(node: NodeID, directory: UInt64) {
        self.node = node
        self.directory = directory
    }
}

/// How a log is opened.
package struct RaftLogOptions: Sendable {
    /// What is done at opening with the newest write of an earlier process, which may be in the system's cache alone.
    package enum Settling: Sendable, Hashable {
        /// It is written over itself and synced.
        case rewrites
        /// It is only synced: what the system gave up on stays lost. For tests of tests.
        case syncs
        /// It counts as it is. For tests of tests.
        case nothing
    }

    /// Refuse to make a new log: the data directory is known to have one, so that an empty folder is damage.
    package var mustExist: Bool
    /// Memory for the newest entries of all groups together, in bytes.
    package var cacheBytes: Int
    /// Whether a new segment is written once in full. A sync into blocks that are there already takes about half the
    /// time of one that makes the file longer.
    package var preallocates: Bool
    /// The size of a segment in bytes; a single larger write has one of its own size. Opening the log reads at most
    /// about this much.
    package var segmentBytes: Int
    /// From which entry on somebody still wants a group's committed entries, although the group itself does not; nil
    /// for nobody. Asked when the group's log is compacted.
    package var retention: (@Sendable (GroupID) -> LogIndex?)?
    /// What may wait to be written without a caller that waits too, in bytes.
    package var queuedBytesLimit: Int
    /// Without syncs the log breaks its promise; only for tests of the tests.
    package var isSynced: Bool
    /// Whether each synced batch gets a mark behind it. Off in the node simulation, whose seeds count writes.
    package var marksSyncs: Bool
    package var settling: Settling
    /// Opens a damaged log for repair. The last segment has each group's term, vote and last index; entries in older
    /// segments count as lost, and the first write removes those segments. That write must bring a snapshot for every
    /// group that fails `verify` (`docs/internals/snapshots.md`).
    package var discardsOlderSegments = false
    /// Called once, on the thread that met it, when the disk fails: raise the alarm and exit.
    package var onFailure: (@Sendable (RaftLogError) -> Void)?

    package init(
        mustExist: Bool = false,
        cacheBytes: Int = 64 << 20,
        preallocates: Bool = true,
        segmentBytes: Int = 8 << 20,
        retention: (@Sendable (GroupID) -> LogIndex?)? = nil,
        queuedBytesLimit: Int = 256 << 20,
        isSynced: Bool = true,
        marksSyncs: Bool = true,
        settling: Settling = .rewrites,
        onFailure: (@Sendable (RaftLogError) -> Void)? = nil
    ) {
        self.mustExist = mustExist
        self.cacheBytes = cacheBytes
        self.preallocates = preallocates
        self.segmentBytes = segmentBytes
        self.retention = retention
        self.queuedBytesLimit = queuedBytesLimit
        self.isSynced = isSynced
        self.marksSyncs = marksSyncs
        self.settling = settling
        self.onFailure = onFailure
    }
}
