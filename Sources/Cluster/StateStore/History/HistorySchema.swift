import InstanceRecords
import Records
import SQLite

/// The tables of a history partition: the state's searchable tables, unchanged; packs of their rows (`PackStorage`);
/// the event stream; and the partition's metadata.
enum HistorySchema {
    /// The file format's mark (`PRAGMA application_id`): "ThHi". The level (`PRAGMA user_version`) is the state's.
    static let applicationID: Int64 = 0x5468_4869

    /// Definitions, and what belongs to instances.
    static func copiedTables(_ schema: Schema) -> [RecordSQL] {
        schema.tables.filter { $0.table === DefinitionRecord.table || $0.table.owner.isInstance }
    }

    private static let ownTables = [
        """
        CREATE TABLE entry(
            logIndex INTEGER PRIMARY KEY,
            term INTEGER NOT NULL,
            time INTEGER NOT NULL,
            payload BLOB NOT NULL
        ) STRICT
        """,
        """
        CREATE TABLE meta(
            name TEXT PRIMARY KEY,
            value INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID
        """,
        // All partitions of the history as of this one's last change.
        """
        CREATE TABLE known_partition(
            startTime INTEGER PRIMARY KEY,
            endTime INTEGER NOT NULL
        ) STRICT
        """,
    ]

    /// A partition's metadata.
    enum Property: String {
        case group
        /// First millisecond of the partition.
        case start
        /// First millisecond after the partition.
        case end
        /// Index of the last entry of the event stream, in this partition or before.
        case appliedIndex
        /// Applied index of the live state when instances were last copied, to this partition or before.
        case stateIndex
        /// Counts the history's transactions, in this partition or before. The state records it
        /// (`SQLiteState.historyStep`), so that a history that has lost its newest part is detected.
        case step
    }

    /// Everything a new partition needs, in order. Indexes that serve the engine alone are left out.
    static func statements(_ schema: Schema) -> [String] {
        SchemaChange.all(for: copiedTables(schema), in: .history, at: .first, stored: StoredSchema()).map(\.sql)
            + self.ownTables + PackStorage.tables
    }

    /// A connection that only reads.
    static func openReader(_ path: String, vfs: String?) throws -> Database {
        let database = try Database(
            path: path,
            options: DatabaseOptions(access: .readOnly, cacheBytes: 1 << 20, vfs: vfs)
        )
        try database.execute("PRAGMA query_only=ON; PRAGMA trusted_schema=OFF")
        return database
    }

    /// - Throws: `StateStoreError` for the database of another version or program.
    static func check(_ database: Database, _ schema: Schema) throws {
        let application = try database.int64("PRAGMA application_id") ?? 0
        guard application == self.applicationID else {
            throw StateStoreError(
                .foreignDatabase,
                "'\(database.path)' is a database of another program (\(application)), not a partition of the history"
            )
        }
        try schema.check(level: max(try database.userVersion(), Schema.firstLevel), of: "'\(database.path)'")
    }

    static func value(_ property: Property, in database: Database) throws -> Int64 {
        guard let value = try database.int64("SELECT value FROM meta WHERE name = '\(property.rawValue)'") else {
            throw StateStoreError(
                .invalidRow,
                "'\(database.path)' lacks the property \(property.rawValue)"
            )
        }
        return value
    }

    static func set(_ property: Property, _ value: Int64, in database: Database) throws {
        try database.execute("INSERT OR REPLACE INTO main.meta VALUES('\(property.rawValue)', \(value))")
    }
}
