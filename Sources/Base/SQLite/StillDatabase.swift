/// A database with a write-ahead log whose file stays as it is for a while, so that it can be read past SQLite: all
/// that was committed is in it, and no checkpoint touches it before this is released. Writers go on; their log grows.
///
/// A checkpoint leaves the file alone while a transaction reads from nothing but the file, which is what a transaction
/// does that begins when the whole log is in the file ("WAL-mode File Format", section 2.3, `WAL_READ_LOCK(0)`). So
/// that nothing is committed between the two, a second connection holds the lock of writers for that moment.
/// The checkpoint before that runs beside writers, and relies on `CheckpointGuard`.
package final class StillDatabase {
    private static let fewPages = 1_000

    /// Reads what the file holds. Its transaction must stay open.
    package let connection: Database

    /// - Parameters:
    ///   - attempts: how often the log is copied while older transactions of others need the file as it is.
    ///   - wait: called between two of them.
    /// - Returns: nil if they need it all the time.
    /// - Throws: `SQLiteError`, also when others write for longer than the connection's time limit.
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
            // Others must not wait for more than a moment: the rest is little, or there is another attempt.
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

    /// Whether all pages of a piece of the file match their sums.
    ///
    /// - Parameter offset: where the piece begins; it holds whole pages.
    package static func isSound(_ piece: UnsafeRawBufferPointer, at offset: UInt64, pageBytes: Int) -> Bool {
        guard piece.count.isMultiple(of: pageBytes) else { return false }
        let first = offset / UInt64(pageBytes) + 1
        return (0..<piece.count / pageBytes).allSatisfy { place in
            let page = UnsafeRawBufferPointer(rebasing: piece[place * pageBytes..<(place + 1) * pageBytes])
            return PageInspection.isSound(page, first + UInt64(place))
        }
    }
}
