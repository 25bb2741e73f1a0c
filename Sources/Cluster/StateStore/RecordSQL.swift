import Records
import StateMachine

/// The form of a scan, without its values.
struct ScanShape: Hashable {
    var index: String?
    /// The number of parts when scanning in key order, which needs no index.
    var keyParts: Int
    var prefix: Int
    var hasAfter: Bool
    /// Whether the part after the prefix has a lower bound, in the order of the index.
    var hasBeyond = false
    var hasThrough: Bool
    var isReversed: Bool

    init<Element: Record>(_ scan: Scan<Element>) {
        self.index = scan.index?.name
        self.keyParts = scan.index?.name == "" ? scan.index?.parts.count ?? 0 : 0
        self.prefix = scan.prefix.count
        self.hasAfter = scan.after != nil
        self.hasThrough = scan.through != nil
        self.isReversed = scan.isReversed
    }
}

/// The statements that follow from a table's declaration.
struct RecordSQL {
    let table: Table
    let columns: [Column]
    /// How many of the columns the file has. The others are read as NULL.
    let storedCount: Int

    /// - Parameter storedCount: nil for all.
    init(_ table: Table, _ columns: [Column], storedCount: Int? = nil) {
        self.table = table
        self.columns = columns
        self.storedCount = min(storedCount ?? .max, columns.count)
    }

    /// The same once the file has all columns of a feature level.
    func widened(to level: FeatureLevel) -> RecordSQL {
        RecordSQL(table, columns, storedCount: max(storedCount, columns.count { $0.since <= level.rawValue }))
    }

    /// The same for a file with so many columns.
    func storing(_ count: Int) -> RecordSQL { RecordSQL(table, columns, storedCount: count) }

    var storedColumns: ArraySlice<Column> { columns[..<storedCount] }
    /// A bit for each stored column.
    var storedMask: UInt64 { ~(UInt64.max << UInt64(storedCount)) }
    var storedList: String { storedColumns.map(\.name).joined(separator: ", ") }

    /// All columns, for reading.
    var columnList: String {
        (storedColumns.map(\.name) + columns[storedCount...].map { "NULL AS \($0.name)" }).joined(separator: ", ")
    }

    /// Whether the file has all columns that an index names.
    func canHave(_ index: Index) -> Bool { !columns[storedCount...].contains { index.names($0.name) } }

    private var ofKey: String { table.key.map { "\($0) = ?" }.joined(separator: " AND ") }

    // MARK: Schema

    var tableCreation: String {
        let isRowID = table.key.count == 1 && columns.contains { $0.name == table.key[0] && $0.type == .integer }
        var lines = storedColumns.map { column in
            if isRowID, column.name == table.key[0] { return "    \(column.name) INTEGER PRIMARY KEY" }
            return "    \(Self.definition(column))"
        }
        if !isRowID { lines.append("    PRIMARY KEY(\(table.key.joined(separator: ", ")))") }
        let kind = isRowID ? "STRICT" : "STRICT, WITHOUT ROWID"
        return "CREATE TABLE \(table.name)(\n\(lines.joined(separator: ",\n"))\n) \(kind)"
    }

    /// Changes only the table's definition: SQLite reads the column as NULL in rows that are there.
    func addition(of column: Column) -> String {
        "ALTER TABLE main.\(table.name) ADD COLUMN \(Self.definition(column))"
    }

    /// The digest knows added columns by their `DEFAULT NULL` (`RowLayout`).
    private static func definition(_ column: Column) -> String {
        let constraint = column.isAdded ? " DEFAULT NULL" : column.isOptional ? "" : " NOT NULL"
        return "\(column.name) \(column.type.rawValue)\(constraint)"
    }

    func indexCreation(_ index: Index) -> String {
        let parts = index.parts.map { "\($0.column)\($0.isDescending ? " DESC" : "")" }.joined(separator: ", ")
        let condition = index.condition.map { "\nWHERE \(Self.sql($0))" } ?? ""
        return "CREATE \(index.isUnique ? "UNIQUE " : "")INDEX \(index.name) ON \(table.name)(\(parts))\(condition)"
    }

    // MARK: Rows

    var insertion: String { "INSERT INTO \(table.name)(\(storedList)) VALUES\(placeholders)" }

    private var placeholders: String { "(\(storedColumns.map(Self.placeholder).joined(separator: ", ")))" }

    /// The same in another database, which may have the row already.
    func copying(into schema: String) -> String {
        "INSERT OR IGNORE INTO \(schema).\(table.name)(\(storedList)) VALUES\(placeholders)"
    }

    func first(_ count: Int) -> String { "SELECT \(columnList) FROM \(table.name) LIMIT \(count)" }

    var byKey: String { "SELECT \(columnList) FROM \(table.name) WHERE \(ofKey)" }
    /// Selects a row and those after it.
    var following: String {
        "SELECT \(columnList) FROM \(table.name) WHERE \(table.key[0]) >= ? ORDER BY \(table.key[0])"
    }
    var removal: String { "DELETE FROM \(table.name) WHERE \(ofKey)" }

    /// - Parameter changed: a bit for each column to set.
    func update(_ changed: UInt64) -> String {
        let assignments = columns.indices.filter { changed & 1 << $0 != 0 }.map { position in
            "\(columns[position].name) = \(Self.placeholder(columns[position]))"
        }
        return "UPDATE \(table.name) SET \(assignments.joined(separator: ", ")) WHERE \(ofKey)"
    }

    func scan(_ shape: ScanShape, _ index: Index?) -> String {
        let parts = index?.parts ?? []
        var conditions = parts.prefix(shape.prefix).map { "\($0.column) = ?" }
        if shape.hasAfter {
            // A row value comparison, in the order of the key.
            let rest = zip(table.key, followsPrefix(index)).filter(\.1).map(\.0)
            let marks = rest.map { _ in "?" }.joined(separator: ", ")
            conditions.append("(\(rest.joined(separator: ", "))) > (\(marks))")
        }
        if shape.hasBeyond {
            let part = parts[shape.prefix]
            conditions.append("\(part.column) \(part.isDescending ? "<" : ">") ?")
        }
        if shape.hasThrough { conditions.append("\(parts[shape.prefix].column) <= ?") }
        if let condition = index?.condition { conditions.append(Self.sql(condition)) }
        let order =
            parts.dropFirst(shape.prefix).map { "\($0.column)\($0.isDescending != shape.isReversed ? " DESC" : "")" }
            + table.key.filter { column in !parts.contains { $0.column == column } }
            .map { "\($0)\(shape.isReversed ? " DESC" : "")" }
        var text = "SELECT \(columnList) FROM \(source(index))"
        if !conditions.isEmpty { text += " WHERE \(conditions.joined(separator: " AND "))" }
        if !order.isEmpty { text += " ORDER BY \(order.joined(separator: ", "))" }
        return text
    }

    private func source(_ index: Index?) -> String {
        guard let index, !index.name.isEmpty else { return table.name }
        // An index of an added column has only rows with a value in it (`Schema`), so none until the column is there.
        guard canHave(index) else { return "(SELECT \(columnList) FROM \(table.name) LIMIT 0)" }
        return "\(table.name) INDEXED BY \(index.name)"
    }

    /// Reads the greatest row id, or any number if there are rows without one.
    func highestKey(hasRowID: Bool) -> String {
        hasRowID ? "SELECT max(\(table.key[0])) FROM \(table.name)" : "SELECT 1 FROM \(table.name) LIMIT 1"
    }

    /// Reads the greatest value of the column that is first in an index, or in the key.
    func highest(_ column: String, in index: Index?) -> String {
        let condition = index?.condition.map { " WHERE \(Self.sql($0))" } ?? ""
        return "SELECT \(column) FROM \(source(index))\(condition) ORDER BY \(column) DESC LIMIT 1"
    }

    /// For each column of the key, whether it is missing from the index's parts. Those columns order rows with equal
    /// values.
    func followsPrefix(_ index: Index?) -> [Bool] {
        table.key.map { name in !(index?.parts.contains { $0.column == name } ?? false) }
    }

    /// Text that the engine keeps as bytes is bound as bytes and stored as text; the conversion is a change of type
    /// within SQLite and copies nothing.
    private static func placeholder(_ column: Column) -> String { column.isTextBytes ? "CAST(? AS TEXT)" : "?" }

    private static func sql(_ condition: Index.Condition) -> String {
        switch condition {
        case .equals(let column, let value): "\(column) = \(value)"
        case .isOneOf(let column, let values): "\(column) IN (\(values.map(String.init).joined(separator: ", ")))"
        case .isBelow(let column, let value): "\(column) < \(value)"
        case .isPresent(let column): "\(column) IS NOT NULL"
        case .isAbsent(let column): "\(column) IS NULL"
        case .both(let one, let other): "\(sql(one)) AND \(sql(other))"
        }
    }
}

extension Index {
    func names(_ column: String) -> Bool {
        parts.contains { $0.column == column } || terms.contains { $0.column == column }
    }

    /// The conditions that all of its rows meet.
    var terms: [Condition] { condition?.terms ?? [] }
}

extension Index.Condition {
    fileprivate var terms: [Self] {
        if case .both(let one, let other) = self { one.terms + other.terms } else { [self] }
    }

    fileprivate var column: String? {
        switch self {
        case .equals(let name, _), .isOneOf(let name, _), .isBelow(let name, _), .isPresent(let name),
            .isAbsent(let name):
            name
        case .both: nil
        }
    }
}
