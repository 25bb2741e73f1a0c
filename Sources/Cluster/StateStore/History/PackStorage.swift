import Basics
import Records
import SQLite

/// The packed rows of one history partition, as seen by one connection. Used by its thread.
///
/// An instance's rows are in one pack of each table, or in the ordinary tables. A pack's instances ended at about the
/// same time, so their keys are close. The largest key span of any pack of a table bounds where to look for a key.
final class PackStorage {
    static let tables = [
        """
        CREATE TABLE pack(
            packKey INTEGER PRIMARY KEY,
            tableNumber INTEGER NOT NULL,
            revision INTEGER NOT NULL,
            firstKey INTEGER NOT NULL,
            lastKey INTEGER NOT NULL,
            firstInstance INTEGER NOT NULL,
            lastInstance INTEGER NOT NULL,
            rowCount INTEGER NOT NULL,
            summary BLOB NOT NULL
        ) STRICT
        """,
        "CREATE INDEX pack_first ON pack(tableNumber, firstKey)",
        "CREATE INDEX pack_last ON pack(tableNumber, lastKey)",
        "CREATE INDEX pack_instance ON pack(tableNumber, firstInstance)",
        // A separate table, so that scanning packs does not read their content.
        """
        CREATE TABLE pack_content(
            packKey INTEGER PRIMARY KEY,
            byteCount INTEGER NOT NULL,
            content BLOB NOT NULL
        ) STRICT
        """,
        """
        CREATE TABLE pack_span(
            tableNumber INTEGER PRIMARY KEY,
            keys INTEGER NOT NULL,
            instances INTEGER NOT NULL,
            columns INTEGER NOT NULL
        ) STRICT
        """,
    ]

    /// A pack without its rows.
    struct Head {
        var key: Int64
        var revision: Int64
        var keys: ClosedRange<Int64>
        var rowCount: Int
        /// Empty unless it was asked for.
        var summary: [UInt8] = []
    }

    /// Bounds over all packs of a table.
    struct Span {
        /// The largest distance between keys in one pack.
        var keys: Int64
        var instances: Int64
        /// A bit for each column that is not null everywhere.
        var columns: Int64
    }

    /// Gives a row if there are any packs.
    static let probe = "SELECT 1 FROM pack LIMIT 1"

    private static let head = "SELECT packKey, revision, firstKey, lastKey, rowCount"
    private static let headsByKey = """
        \(head) FROM pack INDEXED BY pack_first \
        WHERE tableNumber = ? AND firstKey BETWEEN ? AND ? AND lastKey >= ?
        """
    private static let headsByInstance = """
        \(head) FROM pack INDEXED BY pack_instance \
        WHERE tableNumber = ? AND firstInstance BETWEEN ? AND ? AND lastInstance >= ?
        """
    private static let headsPerRead = 16
    /// The keys of neighbouring packs overlap, so one would not be enough.
    private static let recentPacks = 3

    private let database: Database
    private let cache: PackCache
    private let partition: GroupTime
    private let decompressor = Decompressor()
    private var statements: [String: Statement] = [:]
    private var spans: [UInt64: Span] = [:]
    /// The packs of the last hits, by table, the newest first. The next row is often there too.
    private var recent: [UInt64: [PackedRows]] = [:]

    /// - Parameter partition: distinguishes these packs from those of other partitions in the cache.
    init(_ database: Database, partition: GroupTime, cache: PackCache) {
        self.database = database
        self.partition = partition
        self.cache = cache
    }

    /// Overlays a partition's packed rows on a connection's tables, for a single read.
    /// - Returns: an object that must outlive the statements; nil if the partition has no packs.
    static func laid(over database: Database, _ schema: Schema) throws -> PackStorage? {
        guard try database.int64(probe) != nil else { return nil }
        let packs = PackStorage(database, partition: 0, cache: PackCache())
        try packs.overlayTables(of: database, schema)
        return packs
    }

    /// Statements of the connection read packed rows in place of those in the tables of the same names.
    func overlayTables(of database: Database, _ schema: Schema) throws {
        try database.execute("PRAGMA query_only=OFF")
        for layout in schema.packedLayouts {
            try database.addVirtualTable(layout.table.name) { [unowned self] in PackTable(layout, self) }
        }
        try database.execute("PRAGMA query_only=ON")
    }

    /// Drops cached lookups, since other connections may have written meanwhile.
    func beginSnapshot() {
        spans = [:]
        recent = [:]
    }

    private func statement(_ sql: String) throws -> Statement {
        if let known = statements[sql] { return known }
        let statement = try database.prepare(sql)
        statements[sql] = statement
        return statement
    }

    private func heads(_ statement: Statement, limit: Int = .max, hasSummary: Bool = false) throws -> [Head] {
        defer { statement.reset() }
        var heads: [Head] = []
        while heads.count < limit, try statement.step() {
            let (first, last, count) = (statement.int64(2), statement.int64(3), statement.int64(4))
            guard first <= last, (0...PackWriter.rowLimit).contains(count) else {
                throw SQLiteError.damagedPack("Expected a pack of rows, but got \(count) with keys \(first) to \(last)")
            }
            heads.append(
                Head(
                    key: statement.int64(0),
                    revision: statement.int64(1),
                    keys: first...last,
                    rowCount: Int(count),
                    summary: hasSummary ? statement.blob(5) : []
                )
            )
        }
        return heads
    }

    /// - Returns: nil if no pack has rows of the table.
    func span(_ table: UInt64) throws -> Span? {
        if let known = spans[table] { return known.keys < 0 ? nil : known }
        let statement = try statement("SELECT keys, instances, columns FROM pack_span WHERE tableNumber = ?")
        try statement.bind(1, Int64(table))
        defer { statement.reset() }
        guard try statement.step() else {
            spans[table] = Span(keys: -1, instances: -1, columns: 0)
            return nil
        }
        let span = Span(keys: statement.int64(0), instances: statement.int64(1), columns: statement.int64(2))
        spans[table] = span
        return span
    }

    /// The rows of a pack.
    func rows(_ head: Head, _ layout: PackedLayout) throws -> PackedRows {
        let id = PackCache.ID(partition: partition, pack: head.key, revision: head.revision)
        if let known = cache.rows(id) { return known }
        let statement = try statement("SELECT byteCount, content FROM pack_content WHERE packKey = ?")
        try statement.bind(1, head.key)
        defer { statement.reset() }
        guard try statement.step() else {
            throw SQLiteError.damagedPack("Expected rows in the pack \(head.key), but got none")
        }
        let count = Int(clamping: statement.int64(0))
        let content = statement.blob(1)
        guard count <= PackWriter.byteLimit, let bytes = PackWriter.open(content, count, decompressor) else {
            throw SQLiteError.damagedPack("Expected \(count) bytes in the pack \(head.key), but got others")
        }
        let rows = try PackedRows(bytes, layout, rowCount: head.rowCount)
        cache.keep(rows, id)
        return rows
    }

    // MARK: Looking for rows

    /// The pack that has the row with a key, and the row's place in it.
    func row(_ layout: PackedLayout, key: Int64) throws -> (rows: PackedRows, places: [Int32])? {
        try find(layout, in: packs(layout, key: key)) { try $0.row(withKey: key).map { [Int32($0)] } ?? [] }
    }

    /// The pack that has the rows of an instance, and their places in it.
    func rows(_ layout: PackedLayout, instance: Int64) throws -> (rows: PackedRows, places: [Int32])? {
        try find(layout, in: packs(layout, instance: instance)) { try $0.rows(ofInstance: instance) }
    }

    private func find(
        _ layout: PackedLayout,
        in candidates: @autoclosure () throws -> [Head],
        _ places: (PackedRows) throws -> [Int32]
    ) throws -> (rows: PackedRows, places: [Int32])? {
        let known = recent[layout.table.number] ?? []
        for rows in known {
            if case let found = try places(rows), !found.isEmpty { return (rows, found) }
        }
        for head in try candidates() {
            let rows = try rows(head, layout)
            guard case let found = try places(rows), !found.isEmpty else { continue }
            recent[layout.table.number] = [rows] + known.prefix(Self.recentPacks - 1)
            return (rows, found)
        }
        return nil
    }

    /// The packs that may have the row with a key.
    private func packs(_ layout: PackedLayout, key: Int64) throws -> [Head] {
        guard let span = try span(layout.table.number) else { return [] }
        return try heads(Self.headsByKey, layout, around: key, span: span.keys)
    }

    /// The packs that may have rows of an instance.
    func packs(_ layout: PackedLayout, instance: Int64) throws -> [Head] {
        guard let span = try span(layout.table.number) else { return [] }
        return try heads(Self.headsByInstance, layout, around: instance, span: span.instances)
    }

    private func heads(_ sql: String, _ layout: PackedLayout, around key: Int64, span: Int64) throws -> [Head] {
        let statement = try statement(sql)
        try statement.bind(1, Int64(layout.table.number))
        try statement.bind(2, key.subtracting(span))
        try statement.bind(3, key)
        try statement.bind(4, key)
        return try heads(statement)
    }

    /// The next packs with keys in a range: by their first keys, or by their last ones from the end.
    /// - Parameter last: the one that came before.
    func packs(
        _ layout: PackedLayout,
        keys: ClosedRange<Int64>,
        after last: Head?,
        isReversed: Bool,
        hasSummary: Bool
    ) throws -> [Head] {
        guard let span = try span(layout.table.number) else { return [] }
        let head = hasSummary ? Self.head + ", summary" : Self.head
        let statement =
            isReversed
            ? try statement(
                """
                \(head) FROM pack INDEXED BY pack_last \
                WHERE tableNumber = ? AND lastKey >= ? AND lastKey <= ? AND firstKey <= ? ORDER BY lastKey DESC
                """
            )
            : try statement(
                """
                \(head) FROM pack INDEXED BY pack_first \
                WHERE tableNumber = ? AND firstKey >= ? AND firstKey <= ? AND lastKey >= ? ORDER BY firstKey
                """
            )
        try statement.bind(1, Int64(layout.table.number))
        if isReversed {
            try statement.bind(2, keys.lowerBound)
            try statement.bind(3, last.map { $0.keys.upperBound - 1 } ?? keys.upperBound.adding(span.keys))
            try statement.bind(4, keys.upperBound)
        } else {
            try statement.bind(2, last.map { $0.keys.lowerBound + 1 } ?? keys.lowerBound.subtracting(span.keys))
            try statement.bind(3, keys.upperBound)
            try statement.bind(4, keys.lowerBound)
        }
        return try heads(statement, limit: Self.headsPerRead, hasSummary: hasSummary)
    }
}

extension SQLiteError {
    /// The error for a corrupt pack.
    static func damagedPack(_ description: String) -> SQLiteError {
        SQLiteError(extendedCode: corruptCode, message: description, operation: "reading packed rows")
    }
}

extension Int64 {
    /// Saturating addition.
    fileprivate func adding(_ other: Int64) -> Int64 {
        let (sum, isOver) = addingReportingOverflow(other)
        return isOver ? (other < 0 ? .min : .max) : sum
    }

    fileprivate func subtracting(_ other: Int64) -> Int64 {
        let (difference, isOver) = subtractingReportingOverflow(other)
        return isOver ? (other < 0 ? .max : .min) : difference
    }
}
