import Records
import SQLite
import StateMachine

/// Inserts rows into the tables of a history partition, within the caller's transactions. Existing rows are kept.
final class HistoryInserter {
    private let database: Database
    /// By the numbers of their tables, with the number of columns that they write.
    private var statements: [UInt64: (count: Int, statement: Statement)] = [:]

    init(_ database: Database) { self.database = database }

    private func statement(_ sql: RecordSQL) throws -> Statement {
        if let known = statements[sql.table.number], known.count == sql.storedCount { return known.statement }
        let statement = try database.prepare(sql.copying(into: "main"))
        statements[sql.table.number] = (sql.storedCount, statement)
        return statement
    }

    /// - Parameter level: the partition has its columns, and the rows have no newer fields.
    func insert<Element: Record>(_ record: Element, at level: FeatureLevel) throws {
        let sql = RecordSQL(Element.table, Element.columns, storedCount: 0).widened(to: level)
        try record.insert(by: try statement(sql), columns: sql.storedMask)
    }

    func insert(_ packed: PackedRowsWriter, at level: FeatureLevel) throws {
        let layout = packed.layout
        let sql = RecordSQL(layout.table, layout.columns, storedCount: 0).widened(to: level)
        let statement = try statement(sql)
        let rows = try PackedRows(packed.finish(), layout, rowCount: packed.rowCount)
        for row in 0..<rows.rowCount {
            for (position, column) in sql.storedColumns.enumerated() {
                let parameter = Int32(position + 1)
                switch try rows.cell(position, of: row) {
                case nil: try statement.bindNull(parameter)
                case .integer(let number): try statement.bind(parameter, number)
                case .bytes(let bytes) where column.type == .text && !column.isTextBytes:
                    try statement.bind(parameter, String(decoding: bytes, as: UTF8.self))
                case .bytes(let bytes): try statement.bind(parameter, Array(bytes))
                }
            }
            try statement.run()
        }
    }
}
