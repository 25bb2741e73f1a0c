import JobKit

/// What a database says about a table.
package struct TableDescription: Sendable, Equatable {
    package struct ForeignKey: Sendable, Equatable {
        package var columns: [String]
        package var parent: TableName
        package var parentColumns: [String]
    }

    /// As the database spells it.
    package var name: TableName
    package var columns: [ColumnDescription]
    /// Empty if there is none.
    package var primaryKey: [String] = []
    /// All sets of columns that are unique in every row, including the primary key.
    package var uniqueKeys: [[String]] = []
    package var foreignKeys: [ForeignKey] = []

    package init(name: TableName, columns: [ColumnDescription], zone: ConnectionZone) {
        (self.name, self.columns) = (name, columns)
        for place in columns.indices { self.columns[place].zone = zone }
    }

    /// The column with this name, or else the only one that differs in case, blanks, `_` and `-`.
    package func column(_ name: String) -> ColumnDescription? {
        if let exact = columns.first(where: { $0.name == name }) { return exact }
        func joined(_ name: String) -> String { name.lowercased().filter { !$0.isWhitespace && !"_-".contains($0) } }
        let similar = columns.filter { joined($0.name) == joined(name) }
        return similar.count == 1 ? similar[0] : nil
    }

    /// The same, but a missing column is an error.
    package func existingColumn(_ name: String) throws -> ColumnDescription {
        guard let found = column(name) else {
            let names = columns.map(\.name).joined(separator: ", ")
            let text = "The table \(quoted(self.name.description)) has no column \(quoted(name)). It has \(names)"
            throw DatabaseError(.statement, text)
        }
        return found
    }

    package func isUnique(_ key: [String]) -> Bool { uniqueKeys.contains { Set($0) == Set(key) } }

    /// Takes rows of a key's name and one of its columns, in the order of the columns.
    mutating func addUniqueKeys(_ rows: [[SQLValue]]) {
        uniqueKeys += Self.grouped(rows).map { $0.map { $0[1].text ?? "" } }
    }

    /// Takes rows of a key's name, a column, and the parent's schema, table and column.
    mutating func addForeignKeys(_ rows: [[SQLValue]]) {
        foreignKeys += Self.grouped(rows).map { group in
            ForeignKey(
                columns: group.map { $0[1].text ?? "" },
                parent: TableName(schema: group[0][2].text, name: group[0][3].text ?? ""),
                parentColumns: group.map { $0[4].text ?? "" }
            )
        }
    }

    private static func grouped(_ rows: [[SQLValue]]) -> [[[SQLValue]]] {
        var seen = Set<SQLValue>()
        return rows.filter { seen.insert($0[0]).inserted }.map { first in rows.filter { $0[0] == first[0] } }
    }
}
