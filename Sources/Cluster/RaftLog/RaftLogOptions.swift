package import Basics

/// The node and data directory that a log belongs to. Written at creation and checked on every open.
package struct LogIdentity: Sendable, Hashable {
    package var node: NodeID
    /// Chosen at random when the data directory is created, to detect files from another directory.
    package var directory: UInt64

    package init(node: NodeID, directory: UInt64) {
        self.node = node
        self.directory = directory
    }
}

/// How a log is opened.
package struct RaftLogOptions: Sendable {
    /// How opening treats the previous process's last write, which may exist only in the page cache.
    package enum Settling: Sendable, Hashable {
        /// Rewrite it in place and sync it.
        case rewrites
        /// Only sync it, so pages that the kernel failed to write stay lost. Used to validate the tests.
        case syncs
        /// Trust it as it is. Used to validate the tests.
        case nothing
    }

    /// Never create a log: the data directory is known to have one, so an empty folder means damage.
    package var mustExist: Bool
    /// Memory for the newest entries of all groups together, in bytes.
    package var cacheBytes: Int
    /// Whether new segments are filled with zeros. Syncing allocated blocks takes about half as long as a sync that
    /// extends the file.
    package var preallocates: Bool
    /// The size of a segment in bytes; a larger write gets a larger segment. Opening the log reads about this much at
    /// most.
    package var segmentBytes: Int
    /// The first committed entry of a group that an outside reader still needs, or nil. Consulted on compaction.
    package var retention: (@Sendable (GroupID) -> LogIndex?)?
    /// The limit on queued non-blocking writes, in bytes.
    package var queuedBytesLimit: Int
    /// Without syncs the log is not durable. Only used to validate the tests.
    package var isSynced: Bool
    /// Whether a marker is written after each synced batch. Off in the node simulation, whose seeds count writes.
    package var marksSyncs: Bool
    package var settling: Settling
    /// Opens a damaged log for repair. The last segment has each group's term, vote and last index; entries in older
    /// segments count as lost, and the first write removes those segments. That write must bring a snapshot for every
    /// group that fails `verify` (`docs/internals/raft.md`).
    package var discardsOlderSegments = false
    /// Called once when the disk fails, on the thread that noticed. It should raise an alarm and exit.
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
