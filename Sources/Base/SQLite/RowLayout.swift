/// The properties of a table that determine how its rows are hashed.
package struct RowLayout: Sendable {
    /// Part of every row's hash, so it must never change.
    package let number: UInt64
    /// The names of the columns, in their order.
    package let columns: [String]
    /// The columns of the primary key, in the order of the table.
    package let keyColumns: [Int32]
    /// How many columns the table had from the start. Those that were added later are declared `DEFAULT NULL`.
    let originalColumns: Int32
    /// The `INTEGER PRIMARY KEY` column, which is the row ID; nil if there is none.
    let keyColumn: Int32?
    package var hasRowID: Bool { self.keyColumn != nil }

    /// The layouts of a database's tables by name, for those in `numbers`.
    package static func read(
        _ database: Database,
        numbers: [(name: String, number: UInt64)]
    ) throws -> [String: RowLayout] {
        let statement = try database.prepare(
            """
            SELECT "table".name, "table".wr, "column".name, "column".pk, "column".type, "column".dflt_value
            FROM pragma_table_list AS "table" JOIN pragma_table_info("table".name) AS "column"
            WHERE "table".schema = 'main' AND "table".type = 'table' ORDER BY "table".name, "column".cid
            """
        )
        var columns: [String: [String]] = [:]
        var keys: [String: [Int32]] = [:]
        var firstAdded: [String: Int32] = [:]
        var withoutRowID: Set<String> = []
        while try statement.step() {
            let table = statement.text(0)
            let position = Int32(columns[table]?.count ?? 0)
            columns[table, default: []].append(statement.text(2))
            if firstAdded[table] == nil, !statement.isNull(5), statement.text(5) == "NULL" {
                firstAdded[table] = position
            }
            if statement.int64(1) != 0 { withoutRowID.insert(table) }
            guard statement.int64(3) > 0 else { continue }
            if statement.text(4) != "INTEGER" { withoutRowID.insert(table) }
            keys[table, default: []].append(position)
        }
        var layouts: [String: RowLayout] = [:]
        for (name, number) in numbers {
            let key = keys[name] ?? []
            let isKeyed = key.count == 1 && !withoutRowID.contains(name)
            layouts[name] = RowLayout(
                number: number,
                columns: columns[name] ?? [],
                keyColumns: key,
                originalColumns: firstAdded[name] ?? Int32(columns[name]?.count ?? 0),
                keyColumn: isKeyed ? key.first : nil
            )
        }
        return layouts
    }
}
