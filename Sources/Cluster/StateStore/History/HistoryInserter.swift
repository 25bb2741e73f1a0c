import Records
import SQLite

/// Inserts rows into the tables of a partition of the history, inside transactions of the caller's. What is there
/// already stays.
final class HistoryInserter {
    private let database: Database
    /// By the numbers of their tables.
    private var statements: [UInt64: Statement] = [:]

    init(_ database: Database) { self.database = database }

    private func statement(_ table: Table, _ columns: [Column]) throws -> Statement {
        if let known = statements[table.number] { return known }
        let statement = try database.prepare(RecordSQL(table, columns).copying(into: "main"))
        statements[table.number] = statement
        return statement
    }

    func insert<Element: Record>(_ record: Element) throws {
        try record.insert(by: try statement(Element.table, Element.columns))
    }

    func insert(_ packed: PackedRowsWriter) throws {
        let layout = packed.layout
        let statement = try statement(layout.table, layout.columns)
        let rows = try PackedRows(packed.finish(), layout, rowCount: packed.rowCount)
        for row in 0..<rows.rowCount {
            for (position, column) in layout.columns.enumerated() {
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
