import Records
import SQLite
import TestCatalogue

@testable import StateStore

extension HistoryFolder {
    /// Packs the rows of some instances in every partition, as if they had come from memory.
    func pack(_ isWanted: (Int64) -> Bool) throws {
        for partition in partitions {
            let database = try Database(path: path(of: partition.start), options: DatabaseOptions(vfs: vfs))
            let select = try database.prepare("SELECT processInstanceKey FROM process_instance")
            var instances: [Int64] = []
            while try select.step() { instances.append(select.int64(0)) }
            let wanted = instances.filter(isWanted)
            let list = wanted.map(String.init).joined(separator: ", ")
            try database.begin()
            let writer = try PackWriter(database)
            for layout in Schema.installed.packedLayouts {
                let condition = "FROM \(layout.table.name) WHERE processInstanceKey IN (\(list))"
                try writer.insert(try Self.rows(layout, try database.prepare("SELECT * \(condition)")))
                try database.execute("DELETE \(condition)")
            }
            try database.commit()
        }
    }

    private static func rows(_ layout: PackedLayout, _ select: Statement) throws -> PackedRowsWriter {
        var rows = PackedRowsWriter(layout)
        while try select.step() {
            for column in 0..<select.columnCount {
                switch select.kind(column) {
                case .null: rows.writeNull()
                case .integer: rows.write(integer: select.int64(column))
                case .text, .bytes, .real: rows.write(blob: select.blob(column))
                }
            }
        }
        return rows
    }
}
