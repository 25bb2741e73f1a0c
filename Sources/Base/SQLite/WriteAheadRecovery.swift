import CSQLite

/// How the previous process's writes are made durable before they are trusted.
///
/// A new process reads from the page cache. Its predecessor may have died during a sync, so the data may not be on the
/// device. Or a sync failed and the kernel gave up on the pages: they still read as written but are marked clean, and
/// no later sync writes them ("fsyncgate", 2018). Only rewriting them gets them to the device.
package enum WriteAheadRecovery: Sendable, Hashable {
    /// Committed transactions are rewritten in place and synced.
    case rewrites
    /// They are only synced, so pages that the kernel gave up on stay lost. Used to validate the tests.
    case syncs
    /// They are trusted as they are. Used to validate the tests.
    case nothing

    /// How many frames of the database's write-ahead file belong to committed transactions, as SQLite's recovery will
    /// find them. Call it before the database is opened; 0 if there is no such file.
    package static func committedFrames(ofDatabase path: String, vfs: String?) throws -> Int {
        guard let file = try StoredFile(writeAheadFile: path + "-wal", vfs: vfs) else { return 0 }
        return try Self.forEachTransaction(in: file) { _, _ in }
    }

    /// Calls `body` with the offset and bytes of each committed transaction in order; the first includes the file
    /// header. Holds one transaction in memory at a time.
    ///
    /// - Returns: the number of frames in them.
    fileprivate static func forEachTransaction(
        in file: StoredFile,
        _ body: (_ offset: Int64, _ bytes: [UInt8]) throws -> Void
    ) throws -> Int {
        let size = Int(try file.byteCount())
        guard size >= WriteAheadInspection.headerBytes else { return 0 }
        var transaction = try WriteAheadInspection.read(file, count: WriteAheadInspection.headerBytes, at: 0)
        guard var chain = WriteAheadChain(transaction) else { return 0 }
        let count = (size - WriteAheadInspection.headerBytes) / chain.frameBytes
        var begin = 0
        var position = WriteAheadInspection.headerBytes
        var committed = 0
        for number in 0..<count {
            let frame = try WriteAheadInspection.read(file, count: chain.frameBytes, at: position)
            guard chain.accepts(frame) else { break }
            transaction += frame
            position += chain.frameBytes
            // The size of the database after a commit; zero within a transaction.
            guard WriteAheadInspection.number(frame, 4) != 0 else { continue }
            try body(Int64(begin), transaction)
            begin = position
            transaction.removeAll(keepingCapacity: true)
            committed = number + 1
        }
        return committed
    }
}

extension Database {
    /// Makes the write-ahead file's committed transactions durable by rewriting them in place and syncing. Everything
    /// that the database shows is then on the device, because the main file never holds anything newer: an unsynced
    /// checkpoint leaves the write-ahead file unchanged and is repeated.
    ///
    /// Rewriting the same bytes is always safe, even during a power cut.
    ///
    /// - Parameter found: the result of `WriteAheadRecovery.committedFrames` before the database was opened. SQLite has
    ///   read the file since. Pages that the kernel gave up on are readable until they are evicted and never
    ///   afterwards, so the same count before and after means that SQLite saw the same frames.
    /// - Throws: an I/O `SQLiteError` if the device failed or the counts differ; the process must exit.
    package func settle(_ settling: WriteAheadRecovery, found: Int) throws {
        guard settling != .nothing else { return }
        // The write lock keeps other connections from appending to the file.
        try self.begin(.immediate)
        do {
            try self.rewrite(settling, found: found)
        } catch {
            try? self.rollback()
            throw error
        }
        try self.rollback()
    }

    private func rewrite(_ settling: WriteAheadRecovery, found: Int) throws {
        guard let file = try StoredFile(writeAheadFile: self.path + "-wal", vfs: self.vfs, mayWrite: true) else {
            guard found == 0 else { throw self.changedMeanwhile(found, 0) }
            return
        }
        let frames = try WriteAheadRecovery.forEachTransaction(in: file) { offset, bytes in
            if settling == .rewrites { try file.write(bytes, at: offset) }
        }
        guard frames == found else { throw self.changedMeanwhile(found, frames) }
        if settling == .rewrites { try self.clearTail(of: file, after: frames) }
        try file.synchronize()
    }

    /// Erases the remains of a torn transaction after the last committed one. SQLite continues there with the same
    /// salts. If its next transaction were torn too, the old remains after it would look like a later commit, and its
    /// torn frame like damage.
    private func clearTail(of file: StoredFile, after frames: Int) throws {
        let size = Int(try file.byteCount())
        guard size > WriteAheadInspection.headerBytes,
            let chain = WriteAheadChain(try WriteAheadInspection.read(file, count: 32, at: 0))
        else { return }
        let nothing = [UInt8](repeating: 0, count: WriteAheadInspection.frameHeaderBytes)
        var position = WriteAheadInspection.headerBytes + frames * chain.frameBytes
        while position + nothing.count <= size {
            let header = try WriteAheadInspection.read(file, count: nothing.count, at: position)
            if chain.hasSalts(header) { try file.write(nothing, at: Int64(position)) }
            position += chain.frameBytes
        }
    }

    private func changedMeanwhile(_ before: Int, _ now: Int) -> SQLiteError {
        SQLiteError(
            extendedCode: SQLITE_IOERR,
            message:
                "The write-ahead file has \(now) committed frames, but had \(before) a moment ago, so the device has "
                + "lost pages. Check the kernel log, then start again",
            operation: "settling '\(self.path)'"
        )
    }
}
