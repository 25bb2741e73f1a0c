import JobKit

/// What follows from writing keys, or from leaving them to the database.
extension TableWriter {
    /// Inserts a row, and returns the value that the database has given the column `generated`.
    package func insert(_ row: [SQLValue], returning generated: ColumnDescription, in session: any DatabaseSession)
        throws -> SQLValue
    {
        let fitted = try zip(columns, row).map { try $0.fit($1, in: session.dialect) }
        let (insert, values): (SQL, SQL) = ("insert into \(table.name) (\(names: names))", "values (\(values: fitted))")
        if session.product.hasPrefix("MySQL") {
            try session.execute("\(insert) \(values)")
            return try session.value("select nullif(last_insert_id(), 0)")
        }
        guard session.dialect == .sqlServer else {
            return try session.value("\(insert) \(values) returning \(name: generated.name)")
        }
        // A table with triggers refuses OUTPUT without INTO.
        let type: SQL = generated.kind == .integer || generated.kind == .decimal ? "decimal(38,0)" : "nvarchar(4000)"
        return try session.value(
            """
            declare @keys table (k \(type)); \(insert) output inserted.\(name: generated.name) into @keys \(values); \
            select k from @keys
            """
        )
    }

    /// Keeps PostgreSQL from giving the application a number that these rows have taken.
    func advanceSequences(past rows: [[SQLValue]], in session: any DatabaseSession) throws {
        for (place, column) in columns.enumerated() {
            guard let sequence = column.sequence, sequence.increment > 0,
                let highest = rows.lazy.compactMap({ $0[place].integer }).filter({ $0 <= sequence.maximum }).max()
            else { continue }
            guard sequence.isPermitted else {
                let advice = "Grant SELECT and UPDATE on it, or it may give out a number that a row already has"
                session.attempt.noteOnce("The sequence \(sequence.name) cannot be advanced. \(advice).")
                continue
            }
            // By whole steps, because two databases may use odd and even numbers.
            let (top, step): (SQL, SQL) = ("cast(\(.integer(highest)) as bigint)", "\(raw: String(sequence.increment))")
            let name = SQLValue.text(try ("\(sequence.name)" as SQL).rendered(in: .postgres).0)
            _ = try session.rows(
                """
                select setval(cast(\(name) as regclass), \(top) - (\(top) - last_value) % \(step)) \
                from \(sequence.name) where \(top) >= last_value + \(step) * is_called::int
                """
            )
        }
    }

    /// How many of these rows, which have been written and have different keys, have no row of their own in the table.
    /// It may ignore the case of a key, or round it.
    func mergedCount(_ rows: [[SQLValue]], in session: any DatabaseSession) throws -> Int {
        let keyColumns = keyPlaces.map { columns[$0] }
        let loose = keyColumns.indices.filter { keyColumns[$0].comparesLoosely }
        guard !loose.isEmpty || keyColumns.contains(where: { ($0.scale ?? 6) < 6 }) else { return 0 }
        func stored(_ key: [SQLValue]) -> [SQLValue] {
            zip(keyColumns, key).map { (try? $0.stored($1, in: session.dialect)) ?? $1 }
        }
        let keys = Array(Set(rows.map { row in stored(keyPlaces.map { row[$0] }) }))
        guard !loose.isEmpty else { return rows.count - keys.count }
        func spelling(_ key: [SQLValue]) -> [SQLValue] { loose.map { .text(key[$0].text ?? "") } }
        let size = key.count == 1 ? 1_000 : 100
        var own = 0
        for start in stride(from: 0, to: keys.count, by: size) {
            let chunk = keys[start...].prefix(size)
            let condition: SQL =
                key.count == 1
                ? "\(name: key[0]) in (\(values: chunk.map { $0[0] }))"
                : SQL(joining: chunk.map { "(\(SQL.pairs(key, $0)))" }, with: " or ")
            var wanted = Dictionary(chunk.map { (spelling($0), 1) }, uniquingKeysWith: +)
            for row in try session.rows("select \(names: key) from \(table.name) where \(condition)") {
                let found = spelling(stored(row))
                guard let left = wanted[found], left > 0 else { continue }
                (wanted[found], own) = (left - 1, own + 1)
            }
        }
        return rows.count - own
    }
}
