import Records
import SQLite

/// The tables and indexes that a file has.
struct StoredSchema {
    /// The names of each table's columns, in their order.
    private(set) var columns: [String: [String]] = [:]
    private(set) var indexes: Set<String> = []

    /// The schema of a new file.
    init() {}

    /// - Parameter name: of an attached database.
    init(_ database: Database, attachedAs name: String = "main") throws {
        let select = try database.prepare(
            """
            SELECT item.name, field.name FROM \(name).sqlite_schema AS item
            LEFT JOIN pragma_table_info(item.name, '\(name)') AS field
            WHERE item.type IN ('table', 'index') ORDER BY item.name, field.cid
            """
        )
        while try select.step() {
            if select.isNull(1) {
                indexes.insert(select.text(0))
            } else {
                columns[select.text(0), default: []].append(select.text(1))
            }
        }
    }

    /// A table that every release has written must be there: to add it would hide that its rows are lost.
    ///
    /// - Throws: `StateStoreError` unless the declared table follows from the stored one by additions.
    func check(_ declared: RecordSQL, in path: String) throws {
        let table = declared.table
        let stored = columns[table.name] ?? []
        if stored.isEmpty, table.since > 1 { return }
        let isGrown = declared.columns.map(\.name).starts(with: stored)
        if isGrown, declared.columns.dropFirst(stored.count).allSatisfy(\.isAdded) { return }
        let problem = stored.isEmpty ? "is missing" : "has unexpected columns"
        throw StateStoreError(
            .missing,
            "'\(path)' is damaged: the table \(table.name) \(problem). "
                + "Replace the state with 'thalweg cluster reset-state', or restore a backup."
        )
    }
}
