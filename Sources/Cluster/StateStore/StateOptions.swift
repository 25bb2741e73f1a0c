package import SQLite

/// How a group's state database is kept. The defaults are for production.
package struct StateOptions: Sendable {
    /// Size of a page of a new database. 4096 is the block of the file systems we run on, and rows are small.
    package var pageBytes: Int
    /// Upper bound of the writer's page cache.
    package var cacheBytes: Int
    /// The same for the connection on which the group's thread reads. Each save invalidates it.
    package var readerCacheBytes: Int
    /// The size of the write-ahead log from which `checkpointIfNeeded` runs a checkpoint.
    package var checkpointBytes: Int
    /// Bytes written after which the next commit is made durable without being asked for.
    package var durableCommitBytes: Int
    /// The memory of unsaved changes at which a save is due (`SQLiteState.needsSaving`), and at which changes are
    /// refused.
    package var unsavedBytes: Int
    package var unsavedLimit: Int
    /// How an earlier process's writes are treated at opening. Anything but `.rewrites` only serves to test the tests.
    package var settling: WriteAheadRecovery
    /// The name of a registered SQLite file system, nil for the operating system's.
    package var vfs: String?
    package var progress: UpgradeProgress?

    package init(
        pageBytes: Int = 4096,
        cacheBytes: Int = 32 << 20,
        readerCacheBytes: Int = 16 << 20,
        checkpointBytes: Int = 16 << 20,
        durableCommitBytes: Int = 64 << 20,
        unsavedBytes: Int = 32 << 20,
        unsavedLimit: Int = 256 << 20,
        settling: WriteAheadRecovery = .rewrites,
        vfs: String? = nil
    ) {
        self.pageBytes = pageBytes
        self.cacheBytes = cacheBytes
        self.readerCacheBytes = readerCacheBytes
        self.checkpointBytes = checkpointBytes
        self.durableCommitBytes = durableCommitBytes
        self.unsavedBytes = unsavedBytes
        self.unsavedLimit = unsavedLimit
        self.settling = settling
        self.vfs = vfs
    }
}
