import CSQLite

extension Database {
    /// Copies the database into a new file, as this connection's open transaction sees it, or else as of the first
    /// step. Writers continue meanwhile. The copy needs no WAL and is not synced. Uses the "SQLite Backup API", which
    /// restarts on concurrent changes unless a transaction is open.
    ///
    /// - Parameters:
    ///   - path: a file that does not exist yet.
    ///   - vfs: the VFS of the copy; nil for the default one.
    ///   - pagesPerStep: pages that are copied between two calls of `afterStep`.
    ///   - afterStep: receives the copied and total page counts; may block, or throw to cancel.
    /// - Throws: `SQLiteError`; the file is then unusable.
    package func copy(
        to path: String,
        vfs: String?,
        pagesPerStep: Int32 = 2_048,
        _ afterStep: (_ done: Int, _ total: Int) throws -> Void = { _, _ in }
    ) throws {
        // No journal and an exclusive lock, so pages go straight into the file. The copied header still selects WAL
        // mode.
        let target = try Connection(path: path, options: DatabaseOptions(access: .create, vfs: vfs))
        let pragmas = "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA locking_mode=EXCLUSIVE"
        try target.check(sqlite3_exec(target.handle, pragmas, nil, nil, nil), "opening '\(path)'")
        guard let backup = sqlite3_backup_init(target.handle, "main", self.connection.handle, "main") else {
            throw target.error(sqlite3_errcode(target.handle), "copying to '\(path)'")
        }
        do {
            var code = SQLITE_OK
            while code == SQLITE_OK {
                code = sqlite3_backup_step(backup, pagesPerStep)
                guard code == SQLITE_OK || code == SQLITE_DONE else { break }
                let total = Int(sqlite3_backup_pagecount(backup))
                try afterStep(total - Int(sqlite3_backup_remaining(backup)), total)
            }
            guard code == SQLITE_DONE else {
                throw SQLiteError(
                    extendedCode: code,
                    message: String(cString: sqlite3_errstr(code)),
                    operation: "copying '\(self.path)' to '\(path)'"
                )
            }
        } catch {
            sqlite3_backup_finish(backup)
            throw error
        }
        try target.check(sqlite3_backup_finish(backup), "copying to '\(path)'")
    }

    /// The bytes that the database would have as a file.
    package func image() throws -> [UInt8] {
        var size: Int64 = 0
        guard let bytes = sqlite3_serialize(self.connection.handle, "main", &size, 0) else {
            throw self.connection.error(SQLITE_NOMEM, "copying '\(self.path)'")
        }
        defer { sqlite3_free(bytes) }
        return Array(UnsafeBufferPointer(start: bytes, count: Int(size)))
    }

    /// Replaces the content of an in-memory database.
    package func load(image: [UInt8]) throws {
        let (size, flags) = (Int64(image.count), SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_RESIZEABLE)
        guard let memory = sqlite3_malloc64(UInt64(size)) else {
            throw self.connection.error(SQLITE_NOMEM, "loading an image")
        }
        let bytes = memory.initializeMemory(as: UInt8.self, from: image, count: image.count)
        let code = sqlite3_deserialize(self.connection.handle, "main", bytes, size, size, UInt32(flags))
        try self.connection.check(code, "loading an image")
    }
}
