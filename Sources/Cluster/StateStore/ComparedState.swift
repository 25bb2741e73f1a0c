package import Basics
package import Comparison
import SQLite
import StateMachine

/// A point-in-time view of a state, for comparison with other members' (`StateComparison`). Holds a read transaction
/// open, which keeps the write-ahead log from being reset, so release it promptly. Works in steps, at the caller's
/// pace. Used by one thread at a time.
package final class ComparedState {
    /// The number of ranges, by key hash, in which a table is compared.
    private static let rangeCount: UInt64 = 1_024
    private static let rowsPerLook = 500

    /// The last applied entry.
    package let index: LogIndex

    private let database: Database
    private let tables: [Table]
    private let stored: ContentTracker.Content
    /// The remaining scans, and the current one.
    private var scans: [Scan]
    private var current: (scan: Scan, statement: Statement)?
    private var rowsRead: UInt64 = 0
    private var ranges: [String: [PartChecksum]] = [:]
    private var ended = ContentHash()
    private var listing: Listing?

    private struct Table {
        var name: String
        var layout: RowLayout
        /// Whether its rows leave with an instance.
        var belongsToInstance: Bool
    }

    private enum Scan {
        /// Rows that are compared one by one.
        case rows(Table)
        /// Rows of ended instances.
        case endedRows(Table)
    }

    /// The rows of some ranges, while they are being collected.
    private struct Listing {
        var table: Table
        var ranges: Set<UInt16>
        var limit: Int
        var statement: Statement
        var rows: [RowChecksum] = []
        var isComplete = true
        var isFinished = false
    }

    /// Opens the currently committed state.
    ///
    /// - Throws: `SQLiteError`, `StateStoreError`.
    package init(_ file: StateFile) throws {
        database = try file.openReader(cacheBytes: 1 << 20)
        try database.begin(.deferred)
        let (position, stored) = try PositionStatements.load(database)
        let layouts = try RowLayout.read(database, numbers: file.schema.replicatedTables)
        index = position.appliedIndex
        self.stored = stored
        tables = try file.schema.tableNames(at: Schema.featureLevel(at: database.userVersion())).map { name in
            guard let layout = layouts[name] else {
                throw StateStoreError(.invalidRow, "The state has no table \(name)")
            }
            let belongs = layout.columns.contains("processInstanceKey")
            return Table(name: name, layout: layout, belongsToInstance: belongs)
        }
        scans = tables.map { .rows($0) } + tables.filter(\.belongsToInstance).map { .endedRows($0) }
    }

    deinit {
        current?.statement.reset()
        listing?.statement.reset()
        try? database.rollback()
    }

    /// Answers a query or reports its progress. Stops at about `end`, and continues on the next call.
    ///
    /// - Throws: `SQLiteError`, for example on damage.
    package func answer(_ question: ComparisonQuestion, until end: ContinuousClock.Instant) throws -> ComparisonAnswer {
        switch question {
        case .prepare, .check, .finish: return .taken
        case .sums:
            guard try addUp(until: end) else { return .reading(rows: rowsRead) }
            return .sums(sums)
        case .ranges(let name):
            guard scans.isEmpty, current == nil, let parts = ranges[name] else { return unknown(name) }
            return .ranges(parts)
        case .rows(let name, let ranges, let limit):
            guard let table = table(name) else { return unknown(name) }
            return try list(table, Set(ranges), limit, until: end)
        case .values(let name, let keys):
            guard let table = table(name) else { return unknown(name) }
            return .values(try values(of: table, keys))
        }
    }

    private func table(_ name: String) -> Table? { tables.first { $0.name == name } }

    private func unknown(_ name: String) -> ComparisonAnswer { .failed("it has no sums of a table '\(name)'") }

    // MARK: Checksums

    private static func live(_ table: Table) -> String {
        guard table.belongsToInstance else { return "SELECT * FROM \(table.name)" }
        return """
            SELECT "row".* FROM \(table.name) AS "row" WHERE NOT EXISTS(
                SELECT 1 FROM finished_instance AS ended WHERE ended.processInstanceKey = "row".processInstanceKey
            )
            """
    }

    private static func ended(_ table: Table) -> String {
        """
        SELECT "row".* FROM finished_instance AS ended
        JOIN \(table.name) AS "row" ON "row".processInstanceKey = ended.processInstanceKey
        """
    }

    /// - Returns: whether all rows have been hashed.
    private func addUp(until end: ContinuousClock.Instant) throws -> Bool {
        while let (scan, statement) = try nextScan() {
            var isAtEnd = false
            switch scan {
            case .rows(let table):
                var parts =
                    ranges.removeValue(forKey: table.name)
                    ?? Array(repeating: PartChecksum(), count: Int(ComparedState.rangeCount))
                isAtEnd = try readRows(statement) { statement in
                    let place = Int(ComparedState.range(statement, table))
                    parts[place].rows += 1
                    parts[place].sum = parts[place].sum.adding(statement.rowHash(table.layout))
                }
                ranges[table.name] = parts
            case .endedRows(let table):
                isAtEnd = try readRows(statement) { ended = ended + $0.rowHash(table.layout) }
            }
            if isAtEnd {
                statement.reset()
                current = nil
            }
            if ContinuousClock.now >= end { return scans.isEmpty && current == nil }
        }
        return true
    }

    private func nextScan() throws -> (Scan, Statement)? {
        if let current { return (current.scan, current.statement) }
        guard !scans.isEmpty else { return nil }
        let scan = scans.removeFirst()
        let statement: Statement
        switch scan {
        case .rows(let table): statement = try database.prepare(ComparedState.live(table))
        case .endedRows(let table): statement = try database.prepare(ComparedState.ended(table))
        }
        current = (scan, statement)
        return (scan, statement)
    }

    /// Reads some rows.
    ///
    /// - Returns: whether there are no more.
    private func readRows(_ statement: Statement, _ body: (Statement) throws -> Void) throws -> Bool {
        for _ in 0..<ComparedState.rowsPerLook {
            guard try statement.step() else { return true }
            try body(statement)
            rowsRead += 1
        }
        return false
    }

    private static func range(_ statement: Statement, _ table: Table) -> UInt16 {
        UInt16(statement.hash(of: table.layout.keyColumns).first % rangeCount)
    }

    private var sums: StateChecksums {
        var all = ended + stored.movedOut
        let parts = tables.map { table in
            let whole = (ranges[table.name] ?? []).reduce(into: PartChecksum()) { whole, part in
                whole.rows += part.rows
                whole.sum = whole.sum.adding(part.sum.content)
            }
            all = all + whole.sum.content
            return StateChecksums.Table(name: table.name, part: whole)
        }
        return StateChecksums(
            index: index,
            isKept: all == stored.rows + stored.movedOut,
            ended: StateDigest().adding(ended + stored.movedOut),
            tables: parts
        )
    }

    // MARK: Rows

    private func list(
        _ table: Table,
        _ wanted: Set<UInt16>,
        _ limit: Int,
        until end: ContinuousClock.Instant
    ) throws -> ComparisonAnswer {
        if listing?.table.name != table.name || listing?.ranges != wanted {
            listing?.statement.reset()
            let statement = try database.prepare(ComparedState.live(table))
            listing = Listing(table: table, ranges: wanted, limit: limit, statement: statement)
        }
        guard var listing else { return .failed("it has nothing to list") }
        defer { self.listing = listing }
        while !listing.isFinished {
            let isAtEnd = try readRows(listing.statement) { statement in
                guard wanted.contains(ComparedState.range(statement, table)) else { return }
                guard listing.rows.count < listing.limit else {
                    listing.isComplete = false
                    return
                }
                let key = RowKey(table.layout.keyColumns.map { ComparedState.value(statement, $0) })
                listing.rows.append(RowChecksum(key: key, sum: StateDigest().adding(statement.rowHash(table.layout))))
            }
            if isAtEnd || !listing.isComplete {
                listing.statement.reset()
                listing.isFinished = true
            } else if ContinuousClock.now >= end {
                return .reading(rows: rowsRead)
            }
        }
        return .rows(listing.rows, isComplete: listing.isComplete)
    }

    private func values(of table: Table, _ keys: [RowKey]) throws -> RowValues {
        let columns = table.layout.columns
        let condition = table.layout.keyColumns.map { "\"row\".\(columns[Int($0)]) = ?" }.joined(separator: " AND ")
        let sql = ComparedState.live(table)
        let word = table.belongsToInstance ? "AND" : "WHERE"
        let text = table.belongsToInstance ? sql : "SELECT \"row\".* FROM \(table.name) AS \"row\""
        let statement = try database.prepare("\(text) \(word) \(condition)")
        var rows: [[FieldValue]?] = []
        for key in keys {
            for (place, value) in key.values.enumerated() { try ComparedState.bind(value, Int32(place) + 1, statement) }
            let isThere = try statement.step()
            rows.append(isThere ? (0..<statement.columnCount).map { ComparedState.field(statement, $0) } : nil)
            statement.reset()
        }
        return RowValues(columns: columns, rows: rows)
    }

    private static func bind(_ value: StoredValue, _ place: Int32, _ statement: Statement) throws {
        switch value {
        case .null: try statement.bindNull(place)
        case .integer(let number): try statement.bind(place, number)
        case .real(let number): try statement.bind(place, number)
        case .text(let text): try statement.bind(place, text)
        case .bytes(let bytes): try statement.bind(place, bytes)
        }
    }

    private static func value(_ statement: Statement, _ column: Int32) -> StoredValue {
        switch statement.kind(column) {
        case .null: .null
        case .integer: .integer(statement.int64(column))
        case .real: .real(statement.double(column))
        case .text: .text(statement.text(column))
        case .bytes: .bytes(statement.blob(column))
        }
    }

    private static func field(_ statement: Statement, _ column: Int32) -> FieldValue {
        let text = "\(value(statement, column))"
        let isLong = text.utf8.count > FieldValue.shownBytes
        let shown = isLong ? String(decoding: text.utf8.prefix(FieldValue.shownBytes), as: UTF8.self) + "…" : text
        return FieldValue(text: shown, sum: StateDigest().adding(statement.hash(of: [column])))
    }
}

extension StateDigest {
    fileprivate var content: ContentHash { ContentHash(first: high, second: low) }

    fileprivate func adding(_ other: ContentHash) -> StateDigest {
        StateDigest(high: high &+ other.first, low: low &+ other.second)
    }
}
