import SQLite
import StateMachine

extension Schema {
    /// Creates the tables of a new database, or adds what an older one lacks, in one transaction.
    ///
    /// - Throws: `StateStoreError` for a database that this version cannot use, `UpgradeFailure`.
    func prepare(_ database: Database, progress: UpgradeProgress? = nil) throws {
        if try database.userVersion() == 0, try database.int64("SELECT count(*) FROM sqlite_schema") == 0 {
            try Self.transaction(in: database) {
                for statement in statements { try database.execute(statement) }
                try database.execute("PRAGMA application_id=\(Self.applicationID)")
                try database.execute("PRAGMA user_version=\(Self.firstLevel)")
            }
            return
        }
        try check(database)
        let changes = try missing(in: database, .state, at: Self.featureLevel(at: database.userVersion()))
        guard !changes.isEmpty else { return }
        do {
            try Self.transaction(in: database) { try SchemaChange.apply(changes, to: database, progress: progress) }
        } catch let error as SQLiteError {
            throw UpgradeFailure(path: database.path, cause: error)
        }
    }

    /// The bytes of a new database.
    package func emptyImage() throws -> [UInt8] {
        let database = try Database(path: ":memory:", options: DatabaseOptions(journal: .memory, synchronous: .off))
        try prepare(database)
        return try database.image()
    }

    /// Brings a file to a feature level, within the caller's transaction. From then on, releases that do not support
    /// the level refuse the file.
    func raise(
        _ database: Database,
        _ kind: DatabaseKind,
        to featureLevel: FeatureLevel,
        progress: UpgradeProgress? = nil
    ) throws {
        let found = try database.userVersion()
        let level = max(found, Self.level(at: featureLevel))
        let reached = Self.featureLevel(at: level)
        var changes = try missing(in: database, kind, at: reached)
        if try Self.dropEmptyTables(widenedBy: changes, in: database) {
            changes = SchemaChange.all(for: tables(of: kind), in: kind, at: reached, stored: try StoredSchema(database))
        }
        try SchemaChange.apply(changes, to: database, progress: progress)
        if level > found { try database.execute("PRAGMA main.user_version=\(level)") }
    }

    /// SQLite parses the whole schema again for each added column, so creating an empty table anew is much quicker.
    ///
    /// - Returns: whether any was dropped.
    private static func dropEmptyTables(widenedBy changes: [SchemaChange], in database: Database) throws -> Bool {
        let empty = try Set(changes.compactMap(\.widenedTable)).sorted().filter {
            try database.int64("SELECT EXISTS(SELECT 1 FROM main.\($0))") == 0
        }
        for table in empty { try database.execute("DROP TABLE main.\(table)") }
        return !empty.isEmpty
    }

    /// What a file lacks of a feature level.
    ///
    /// - Throws: `StateStoreError` if it lacks what every release has written.
    func missing(in database: Database, _ kind: DatabaseKind, at level: FeatureLevel) throws -> [SchemaChange] {
        let stored = try StoredSchema(database)
        for sql in tables(of: kind) { try stored.check(sql, in: database.path) }
        return SchemaChange.all(for: tables(of: kind), in: kind, at: level, stored: stored)
    }

    func tables(of kind: DatabaseKind) -> [RecordSQL] {
        kind == .state ? tables : HistorySchema.copiedTables(self)
    }

    /// - Throws: `StateStoreError` for the database of a version that this one cannot read, or of another program.
    func check(_ database: Database) throws {
        let application = try database.int64("PRAGMA application_id") ?? 0
        guard application == Self.applicationID else {
            throw StateStoreError(
                .foreignDatabase,
                "'\(database.path)' is not a Thalweg state database (application id \(application)). Check --data."
            )
        }
        try check(level: try database.userVersion(), of: "'\(database.path)'")
    }

    /// - Parameter subject: what has the level, for the message.
    /// - Throws: `StateStoreError` unless this version reads files of this schema level.
    package func check(level found: Int64, of subject: String) throws {
        guard found <= level else {
            throw StateStoreError(
                .newerSchema,
                "\(subject) was written by a newer version of Thalweg: it has schema level \(found), and this version "
                    + "reads up to level \(level). Use that version or a later one."
            )
        }
        guard found >= Self.firstLevel else {
            throw StateStoreError(
                .olderSchema,
                "\(subject) has schema level \(found), which this version cannot read. Use the build that wrote it."
            )
        }
    }

    private static func transaction(in database: Database, _ body: () throws -> Void) throws {
        try database.begin()
        do {
            try body()
            try database.commit()
        } catch {
            try? database.rollback()
            throw error
        }
    }
}
