package import SQLite

/// Identifies a group's state database, for opening further connections. May be passed to any thread.
package struct StateFile: Hashable, Sendable {
    /// The database's name inside the group's folder.
    package static let name = "state.db"

    package let path: String
    package let schema: Schema
    /// The name of a registered SQLite file system, nil for the operating system's.
    package let vfs: String?

    package init(path: String, schema: Schema, vfs: String? = nil) {
        self.path = path
        self.schema = schema
        self.vfs = vfs
    }

    /// Opens a connection that only reads. It sees what is committed when its transaction begins, never waits for the
    /// writer, and keeps the write-ahead log from being reset while its transaction is open, so keep that short.
    ///
    /// - Parameter cacheBytes: upper bound of the connection's page cache.
    /// - Throws: `SQLiteError` if the file is missing or cannot be read, `StateStoreError` if its schema is
    ///   unsupported.
    package func openReader(cacheBytes: Int = 8 << 20) throws -> Database {
        let options = DatabaseOptions(access: .readOnly, cacheBytes: cacheBytes, vfs: vfs)
        let database = try Database(path: path, options: options)
        try database.execute("PRAGMA query_only=ON; PRAGMA trusted_schema=OFF")
        try schema.check(database)
        return database
    }

    /// Copies committed pages from the write-ahead log into the database, as far as readers allow.
    ///
    /// - Parameter empties: also empties the log, which blocks the writer for a moment.
    /// - Returns: whether no reader or writer was in the way.
    /// - Throws: `SQLiteError`.
    @discardableResult
    package func checkpoint(empties: Bool = false) throws -> Bool {
        let options = DatabaseOptions(
            access: .readWrite,
            synchronous: .normal,
            cacheBytes: 1 << 20,
            autocheckpointPages: 0,
            vfs: vfs
        )
        let database = try Database(path: path, options: options)
        let result = try database.checkpoint(.passive)
        guard empties else { return result.isComplete }
        try database.execute("PRAGMA busy_timeout=100")
        return try database.checkpoint(.truncate).isComplete
    }
}
