import JobKit

struct KeyedRow {
    let key: Key
    /// Nil if it has not been read.
    var values: [SQLValue]?
}

/// A batch has more bytes than should be in memory. It is repeated with fewer rows.
struct BatchTooLarge: Error {
    static let bytes = 24 << 20
}

/// The synchronised columns of one table on one side.
struct Endpoint {
    enum Reading {
        case keys, rows
        /// Nobody else can change them until the transaction ends.
        case lockedRows
    }

    let table: TableDescription
    let dialect: Dialect
    let key: [Column]
    /// Without the key. The paired ones come first, in the same order on both sides; then the source has those that
    /// only expressions read, and the target those that they fill.
    let columns: [Column]

    // MARK: Reading

    /// The key's columns in the order of their index.
    private var order: [Column] {
        let index = table.uniqueKeys.first { Set($0) == Set(key.names) } ?? key.names
        return index.compactMap { name in key.first { $0.name == name } }
    }

    /// The next rows in the order of their keys.
    ///
    /// - Returns: also the position to continue after; nil at the end.
    func scan(after last: Key?, where filter: SQL?, limit: Int, _ reading: Reading, in session: any DatabaseSession)
        throws -> (rows: [KeyedRow], next: Key?)
    {
        let conditions = [filter, last.map(isAfter)].compactMap { $0 }.map { condition -> SQL in "(\(condition))" }
        let clause: SQL = conditions.isEmpty ? "" : "where \(SQL(joining: conditions, with: " and "))"
        let clauses: SQL = "\(clause) order by \(names: order.names) \(dialect.limit(limit))"
        var bytes = 0
        let (rows, end) = try select(clauses, reading, also: order.map(\.position), &bytes, session)
        return (rows, rows.count < limit ? nil : Key(end))
    }

    /// The rows with these keys.
    ///
    /// - Parameter isLenient: whether a key that this table could not hold is simply not found. In PostgreSQL that
    ///   works only outside a transaction.
    func rows(_ keys: [Key], _ reading: Reading, isLenient: Bool = false, in session: any DatabaseSession) throws
        -> [Key: [SQLValue]]
    {
        do {
            let found = try rows(where: key, isOneOf: keys, reading, in: session)
            return Dictionary(found.lazy.map { ($0.key, $0.values ?? []) }) { first, _ in first }
        } catch let error as DatabaseError where error.kind == .data && isLenient {
            guard keys.count > 1 else { return [:] }
            return try keys.chunks(of: (keys.count + 1) / 2).reduce(into: [:]) { all, half in
                try all.merge(rows(half, reading, isLenient: true, in: session)) { first, _ in first }
            }
        }
    }

    /// It may return more, such as rows that differ in case only.
    func rows(where columns: [Column], isOneOf keys: [Key], _ reading: Reading, in session: any DatabaseSession) throws
        -> [KeyedRow]
    {
        var bytes = 0
        let conditions = Self.range(of: keys, columns).map { [$0] } ?? Self.conditions(for: keys, columns)
        return try conditions.flatMap { try select("where \($0)", reading, &bytes, session).rows }
    }

    func count(where filter: SQL? = nil, in session: any DatabaseSession) throws -> Int {
        let clause: SQL = filter.map { "where \($0)" } ?? ""
        return Int(try session.value("select count(*) from \(table.name) \(clause)").integer ?? 0)
    }

    /// - Returns: also the values of `extras` in the last row.
    private func select(
        _ clauses: SQL,
        _ reading: Reading,
        also extras: [SQL] = [],
        _ bytes: inout Int,
        _ session: any DatabaseSession
    ) throws -> (rows: [KeyedRow], extras: [SQLValue]) {
        let names = reading == .keys ? key.names : key.names + columns.names
        let labelled = extras.enumerated().map { place, extra -> SQL in "\(extra) as \(name: "thalweg_\(place)")" }
        let list = SQL(joining: ["\(names: names)"] + labelled)
        let lock: SQL = dialect == .postgres ? "for no key update" : dialect == .mysql ? "for update" : ""
        let cursor = try session.query(
            "select \(list) from \(table.name) \(clauses) \(reading == .lockedRows ? lock : "")"
        )
        var (rows, last) = ([KeyedRow](), [SQLValue]())
        while let values = try cursor.next() {
            guard bytes <= BatchTooLarge.bytes else { throw BatchTooLarge() }
            for value in values { bytes += value.size }
            let others = reading == .keys ? nil : Array(values[key.count..<names.count])
            rows.append(KeyedRow(key: key.key(values), values: others))
            last = values
        }
        return (rows, last.suffix(extras.count))
    }

    private func isAfter(_ last: Key) -> SQL {
        if dialect == .postgres || dialect == .sqlite {
            return
                "(\(names: order.names)) > (\(SQL(joining: zip(order, last.values).map { $0.positionParameter($1) })))"
        }
        // Other databases cannot compare rows, or use no index for it.
        let parts = zip(order, last.values).map { $0.conditions(around: $1) }
        let alternatives = parts.indices.map { place -> SQL in
            "(\(SQL(joining: parts[..<place].map(\.at) + [parts[place].after], with: " and ")))"
        }
        return SQL(joining: alternatives, with: " or ")
    }

    /// For whole numbers that are close together, which is much cheaper than a list.
    private static func range(of keys: [Key], _ columns: [Column]) -> SQL? {
        guard keys.count > 50, columns.count == 1, columns[0].kind == .integer else { return nil }
        var (low, high) = (Int64.max, Int64.min)
        for key in keys {
            guard case .integer(let number)? = key.values.first else { return nil }
            (low, high) = (min(low, number), max(high, number))
        }
        guard Int128(high) - Int128(low) < Int128(2 * keys.count) else { return nil }
        let column = columns[0]
        return "\(name: column.name) between \(column.parameter(.integer(low))) and \(column.parameter(.integer(high)))"
    }

    static func conditions(for keys: [Key], _ columns: [Column]) -> [SQL] {
        guard columns.count > 1 else {
            return keys.chunks(of: 1_000).map { chunk in
                let values = chunk.flatMap(\.values).map(columns[0].parameter)
                return "\(name: columns[0].name) in (\(SQL(joining: values)))"
            }
        }
        return keys.chunks(of: 100).map { SQL(joining: $0.map { condition(for: $0, columns) }, with: " or ") }
    }

    static func condition(for key: Key, _ columns: [Column]) -> SQL {
        let parts = zip(columns, key.values).map { column, value -> SQL in
            "\(name: column.name) = \(column.parameter(value))"
        }
        return "(\(SQL(joining: parts, with: " and ")))"
    }

    // MARK: Writing

    /// - Parameter rows: the key's values, then the others.
    func write(_ rows: [[SQLValue]], areNew: Bool, in session: any DatabaseSession) throws {
        guard !rows.isEmpty else { return }
        try TableWriter(table, columns: key.names + columns.names, key: areNew ? [] : key.names)
            .write(rows, in: session)
    }

    /// Inserts a row without its key.
    ///
    /// - Returns: the key that the database has given it.
    func insertNumbered(_ values: [SQLValue], in session: any DatabaseSession) throws -> Key {
        let writer = try TableWriter(table, columns: columns.names, key: [])
        let value = try writer.insert(values, returning: key[0].description, in: session)
        guard !value.isNull else {
            throw JobFailure.invalid("The database has not generated a value for the key \(quoted(key[0].name))")
        }
        return key.key([value])
    }

    /// Gives a row another key, which the database takes for the same.
    func respell(_ old: Key, as new: Key, in session: any DatabaseSession) throws {
        let changed = key.indices.filter { old.values[$0] != new.values[$0] }
        let changes = changed.map { place -> SQL in
            "\(name: key[place].name) = \(key[place].parameter(new.values[place]))"
        }
        let update: SQL = "update \(table.name) set \(SQL(joining: changes)) where \(Self.condition(for: old, key))"
        do {
            try session.execute(update)
        } catch let error as DatabaseError where error.kind == .data && dialect == .mysql {
            // InnoDB refuses this for a row with children, although they refer to it just as well afterwards.
            try session.execute("set foreign_key_checks = 0")
            let result = Result { try session.execute(update) }
            try session.execute("set foreign_key_checks = 1")
            _ = try result.get()
        }
    }

    /// Without a unique index, the database would let one statement change all rows whose keys it takes for the same.
    func checkAreSingle(_ keys: [Key], in session: any DatabaseSession) throws {
        // SQLite shows a column's collation only in an index.
        guard key.contains(where: { $0.description.comparesLoosely || dialect == .sqlite && $0.kind == .text }),
            !table.uniqueKeys.contains(where: { $0.allSatisfy(key.names.contains) })
        else { return }
        for condition in Self.conditions(for: keys, key) {
            let repeated: SQL = "group by \(names: key.names) having count(*) > 1"
            guard try session.rows("select 1 from \(table.name) where \(condition) \(repeated)").isEmpty else {
                throw DatabaseError(.data, "\(quoted(table.name.description)) takes another row's key for the same")
            }
        }
    }

    /// Sets some columns of these rows to null.
    func clear(_ columns: [Column], of keys: [Key], in session: any DatabaseSession) throws {
        let changes = SQL(joining: columns.map { "\(name: $0.name) = null" })
        for condition in Self.conditions(for: keys, key) {
            try session.execute("update \(table.name) set \(changes) where \(condition)")
        }
    }

    func delete(_ keys: [Key], in session: any DatabaseSession) throws {
        try checkAreSingle(keys, in: session)
        for condition in Self.conditions(for: keys, key) {
            try session.execute("delete from \(table.name) where \(condition)")
        }
    }
}
