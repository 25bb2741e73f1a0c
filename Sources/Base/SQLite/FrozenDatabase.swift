/// Freezes the main file of a WAL database so that it can be read directly: it holds everything committed so far, and
/// no checkpoint changes it until `release`. Writers continue, and the WAL grows.
///
/// A checkpoint leaves the file alone while a transaction reads only from that file, as one does that begins when the
/// WAL is fully checkpointed ("WAL-mode File Format", section 2.3, `WAL_READ_LOCK(0)`). A second connection briefly
/// holds the write lock, so that nothing is committed between the checkpoint and that transaction. The preceding
/// checkpoint runs concurrently with writers and relies on `CheckpointGuard`.
package final class FrozenDatabase {
    private static let fewPages = 1_000

    /// Reads what the file holds. Its transaction must stay open.
    package let connection: Database

    /// - Parameters:
    ///   - attempts: how often to checkpoint while older read transactions prevent it from completing.
    ///   - wait: called between attempts.
    /// - Returns: nil if no attempt succeeded.
    /// - Throws: `SQLiteError`, also if the write lock is not available within the busy timeout.
    package init?(path: String, attempts: Int = 20, wait: () throws -> Void) throws {
        let options = DatabaseOptions(
            access: .readWrite,
            synchronous: .normal,
            cacheBytes: 1 << 20,
            autocheckpointPages: 0
        )
        connection = try Database(path: path, options: options)
        let writer = try Database(path: path, options: options)
        for attempt in 1...attempts {
            // Writers may be blocked only briefly, so take the lock only when few pages are left.
            let done = try connection.checkpoint(.passive)
            guard !done.isBusy, done.walPages - done.checkpointedPages <= Self.fewPages else {
                if attempt < attempts { try wait() }
                continue
            }
            try writer.begin(.immediate)
            defer { try? writer.rollback() }
            if try connection.checkpoint(.passive).isComplete {
                try connection.begin(.deferred)
                _ = try connection.int64("SELECT count(*) FROM sqlite_schema")
                return
            }
            try writer.rollback()
            if attempt < attempts { try wait() }
        }
        return nil
    }

    /// The file may change again.
    package func release() throws { try connection.rollback() }

    /// The size of the file's pages.
    package func pageBytes() throws -> Int { Int(try connection.int64("PRAGMA page_size") ?? 4_096) }

    /// Whether all pages of a chunk of the file match their checksums.
    ///
    /// - Parameter offset: where the chunk begins; it holds whole pages.
    package static func isSound(_ piece: UnsafeRawBufferPointer, at offset: UInt64, pageBytes: Int) -> Bool {
        guard piece.count.isMultiple(of: pageBytes) else { return false }
        let first = offset / UInt64(pageBytes) + 1
        return (0..<piece.count / pageBytes).allSatisfy { place in
            let page = UnsafeRawBufferPointer(rebasing: piece[place * pageBytes..<(place + 1) * pageBytes])
            return PageInspection.isSound(page, first + UInt64(place))
        }
    }
}
