import CSQLite

/// How much of what an earlier process wrote is made durable anew before it counts.
///
/// What a new process reads comes from the system's page cache. The process before it may have ended within a sync, so
/// that nothing of it is on the device; or a sync failed, and the system gave up on the pages: they read as written,
/// are marked clean, and no later sync writes them ("fsyncgate", 2018). Only bytes that are written again are written
/// at all.
package enum WriteAheadSettling: Sendable, Hashable {
    /// Committed transactions are written over themselves and synced.
    case rewrites
    /// They are only synced: pages that the system gave up on stay lost. For tests of tests.
    case syncs
    /// What is found counts as it is. For tests of tests.
    case nothing

    /// How many frames of the database's write-ahead file belong to committed transactions, as SQLite's recovery will
    /// find them. To be asked before the database is opened; 0 if there is no such file.
    package static func committedFrames(ofDatabase path: String, vfs: String?) throws -> Int {
        guard let file = try StoredFile(writeAheadFile: path + "-wal", vfs: vfs) else { return 0 }
        return try Self.forEachTransaction(in: file) { _, _ in }
    }

    /// Calls `body` with the place and the bytes of each committed transaction in order; the first one's begin with the
    /// file's header. Bounded memory: one transaction.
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
    /// Makes durable what was found in the write-ahead file, so that it may count: writes its committed transactions
    /// over themselves and syncs the file. Then all that the database shows is on the device, for its own file never
    /// holds anything newer: a checkpoint that was not synced leaves the write-ahead file as it is, and is done anew.
    ///
    /// Writing the same bytes to the same place is safe at any moment: a power cut leaves the old ones or the new ones.
    ///
    /// - Parameter found: what `WriteAheadSettling.committedFrames` said before the database was opened. Between the
    ///   two SQLite has read the file for itself; as pages that were given up can be read until the system drops them,
    ///   and never again, the same number before and after means that SQLite saw the same.
    /// - Throws: `SQLiteError` of the input/output kind if the device failed or the numbers differ; the process must
    ///   end.
    package func settle(_ settling: WriteAheadSettling, found: Int) throws {
        guard settling != .nothing else { return }
        // The writer's lock keeps every other connection from adding to the file.
        try self.begin(.immediate)
        do {
            try self.rewrite(settling, found: found)
        } catch {
            try? self.rollback()
            throw error
        }
        try self.rollback()
    }

    private func rewrite(_ settling: WriteAheadSettling, found: Int) throws {
        guard let file = try StoredFile(writeAheadFile: self.path + "-wal", vfs: self.vfs, mayWrite: true) else {
            guard found == 0 else { throw self.changedMeanwhile(found, 0) }
            return
        }
        let frames = try WriteAheadSettling.forEachTransaction(in: file) { offset, bytes in
            if settling == .rewrites { try file.write(bytes, at: offset) }
        }
        guard frames == found else { throw self.changedMeanwhile(found, frames) }
        if settling == .rewrites { try self.clearTail(of: file, after: frames) }
        try file.synchronize()
    }

    /// Takes away what a transaction that was cut short has left behind the last committed one. SQLite goes on there
    /// under the same salts. If its first transaction is cut short, too, the rest of the earlier one behind it would
    /// look as if something had been committed after it, and its torn frame like damage.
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
            message: "Expected \(before) committed frames in the write-ahead file, as a moment before, but got \(now): "
                + "the device has lost pages; look at the kernel's messages, then start again",
            operation: "settling '\(self.path)'"
        )
    }
}
