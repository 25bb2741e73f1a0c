import CSQLite

/// Keeps a checkpoint from running into SQLite's "WAL-reset bug", which versions before 3.51.3 have.
///
/// A passive checkpoint reads the header of the WAL index, and only later takes read lock 0, which keeps writers from
/// resetting the WAL. If one resets it in between, the checkpoint marks the new frames as copied, and they are lost.
/// A reset changes the salt in that header. So the lock is refused if the salt has changed since the checkpoint began,
/// which SQLite takes for a busy reader: it copies nothing, and the next checkpoint does the work.
struct CheckpointGuard {
    /// Offsets as in SQLite's "WAL-mode File Format".
    private static let writeLock: Int32 = 0
    private static let checkpointLock: Int32 = 1
    private static let firstReadLock: Int32 = 3
    private static let saltOffset = 32

    /// The beginning of the WAL index, while it is mapped.
    private var index: UnsafeRawPointer?
    private var isWriting = false
    private var isCheckpointing = false
    /// As it was before the running checkpoint read the header.
    private var firstSalt: UInt64?

    private var salt: UInt64? { self.index?.load(fromByteOffset: Self.saltOffset, as: UInt64.self) }

    /// - Parameter index: nil when it is unmapped.
    mutating func mapped(_ index: UnsafeRawPointer?) {
        self.index = index
        if self.isCheckpointing, self.firstSalt == nil { self.firstSalt = self.salt }
    }

    /// Records that locks were taken or released.
    ///
    /// - Returns: false for a lock that must be released again.
    mutating func admits(lock offset: Int32, flags: Int32) -> Bool {
        guard flags & SQLITE_SHM_EXCLUSIVE != 0 else { return true }
        let isTaken = flags & SQLITE_SHM_LOCK != 0
        switch offset {
        case Self.writeLock: self.isWriting = isTaken
        case Self.checkpointLock:
            self.isCheckpointing = isTaken
            self.firstSalt = isTaken ? self.salt : nil
        // Nobody else can reset the WAL under a checkpoint that holds the write lock.
        case Self.firstReadLock where isTaken && self.isCheckpointing && !self.isWriting:
            return self.salt == self.firstSalt
        default: break
        }
        return true
    }
}
