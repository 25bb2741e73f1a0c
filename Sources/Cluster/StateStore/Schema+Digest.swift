import Records
package import SQLite
package import StateMachine

/// Which tables make up the digest. A table keeps its number for ever; numbers of tables that are gone are not used
/// again. Additions need no new `StateDigest.currentVersion`: an empty table adds nothing, and neither does an added
/// column that is NULL.
extension Schema {
    var replicatedTables: [(name: String, number: UInt64)] { records.map { ($0.table.name, $0.table.number) } }

    /// The tables that all members of a cluster of this feature level have.
    func tableNames(at level: FeatureLevel) -> [String] {
        tables.filter { $0.table.since <= level.rawValue }.map(\.table.name)
    }

    /// The tables that are local to the node, and the position, which is compared separately and contains the digest.
    static let untrackedTables = ["finished_instance", "store_property", "engine_position"]

    var trackedTables: [ContentTracker.Table] {
        replicatedTables.map { ContentTracker.Table(name: $0.name, number: $0.number) }
            + Self.untrackedTables.map { ContentTracker.Table(name: $0, number: nil) }
    }
}

extension StateDigest {
    /// Sums the present and the archived rows, so the digest does not depend on when the node archives.
    init(_ content: ContentTracker.Content) {
        let sum = content.rows + content.movedOut
        self.init(high: sum.first, low: sum.second)
    }
}

/// Recomputes a state's digest from its rows, to compare it with the stored one. Reads one snapshot of the database,
/// which keeps the write-ahead log from being reset, so finish or release it promptly. Works in steps, at the caller's
/// pace. Used by one thread.
package final class DigestScan {
    /// The stored digest and its position, as of the start of the scan.
    package let expected: StateDigest
    package let position: StatePosition

    private let database: Database
    private let tables: [Table]
    private let layouts: [String: RowLayout]
    private let stored: ContentTracker.Content
    private var rows = ContentHash()
    private var nextTable = 0
    private var statement: Statement?

    /// - Parameter database: a connection for reading that is used for nothing else, without an open transaction.
    package init(_ database: Database, schema: Schema) throws {
        self.database = database
        try database.begin(.deferred)
        (self.position, self.stored) = try PositionStatements.load(database)
        let layouts = try RowLayout.read(database, numbers: schema.replicatedTables)
        self.layouts = layouts
        // The snapshot of an earlier release lacks the tables that were added since.
        self.tables = schema.tables.map(\.table).filter { $0.since == 1 || layouts[$0.name]?.columns.isEmpty == false }
        self.expected = StateDigest(self.stored)
    }

    deinit {
        self.statement?.reset()
        try? self.database.rollback()
    }

    /// Reads up to `limit` more rows.
    /// - Returns: the recomputed digest, once all rows are read. The snapshot is released then.
    package func advance(rows limit: Int) throws -> StateDigest? {
        var left = limit
        while left > 0 {
            guard self.nextTable < self.tables.count else { return try self.finish() }
            let name = self.tables[self.nextTable].name
            let statement = try self.statement ?? self.database.prepare("SELECT * FROM \(name)")
            self.statement = statement
            guard let layout = self.layouts[name] else {
                throw StateStoreError(.invalidRow, "The state has no table \(name)")
            }
            while left > 0 {
                guard try statement.step() else {
                    statement.reset()
                    self.statement = nil
                    self.nextTable += 1
                    break
                }
                self.rows = self.rows + statement.rowHash(layout)
                left -= 1
            }
        }
        return nil
    }

    private func finish() throws -> StateDigest {
        if self.database.isInTransaction { try self.database.rollback() }
        // Archived rows are gone, so their part is taken as stored.
        return StateDigest(ContentTracker.Content(rows: self.rows, movedOut: self.stored.movedOut))
    }
}

extension SQLiteState {
    /// The digest that follows from the rows of a state, read at once. See `DigestScan`.
    package static func recomputeDigest(_ reader: Database, schema: Schema) throws -> StateDigest {
        let scan = try DigestScan(reader, schema: schema)
        while true {
            if let digest = try scan.advance(rows: 100_000) { return digest }
        }
    }
}
