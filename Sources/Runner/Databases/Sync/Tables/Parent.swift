import JobKit

/// A table that another one follows: a child is copied only while its parent is.
struct Parent {
    /// An entry of `follows`, as far as the child's table alone tells.
    struct Reference {
        let table: String
        let columns: [ColumnDescription]
        /// What a foreign key refers to. Empty for the parent's key, in its order.
        let parentColumns: [String]

        init(_ entry: (table: String, columns: [String]?), in source: TableDescription) throws {
            table = entry.table
            if let names = entry.columns {
                columns = try names.map(source.existingColumn)
                parentColumns = []
                return
            }
            let name = TableName(entry.table)
            let found = source.foreignKeys.filter { name.isParent(in: $0) }
            guard found.count == 1 else {
                throw JobFailure.invalid(
                    "\(quoted(source.name.description)) has \(found.count) foreign keys to \(quoted(entry.table)). "
                        + "Name the 'columns' in 'follows'"
                )
            }
            columns = try found[0].columns.map(source.existingColumn)
            parentColumns = found[0].parentColumns.filter { !$0.isEmpty }
        }
    }

    let table: TablePair
    /// The child's columns that hold the parent's key, and their places among its key and other columns.
    let columns: [Column]
    let places: [Int]

    init(_ reference: Reference, from child: Endpoint, to table: TablePair) throws {
        let end = table.ends.source
        let named = reference.parentColumns.isEmpty ? end.key.names : reference.parentColumns
        let order = end.key.compactMap { key in named.firstIndex { end.table.column($0)?.name == key.name } }
        guard order.count == named.count, order.count == end.key.count, order.count == reference.columns.count else {
            throw JobFailure.invalid(
                "\(quoted(child.table.name.description)) must refer to the key of \(quoted(reference.table)) "
                    + "(\(end.key.names.joined(separator: ", "))) to follow it. Correct 'follows', or its 'key'"
            )
        }
        let all = child.key + child.columns
        self.table = table
        places = order.compactMap { place in all.firstIndex { $0.name == reference.columns[place].name } }
        columns = places.map { all[$0] }
    }

    /// Nil if the child has no parent.
    func key(of row: KeyedRow) -> Key? {
        let all = row.key.values + (row.values ?? [])
        let values = zip(columns, places).map { $0.portable(all[$1]) }
        return values.contains(where: \.isNull) ? nil : table.ends.source.key.key(values)
    }

    /// Whether each of these rows is copied. Those that the source lacks are left out.
    func verdicts(on keys: [Key], _ definition: Definition, in session: any DatabaseSession) throws
        -> [Key: TablePair.Verdict]
    {
        let end = table.ends.source
        var found = try end.rows(keys, .rows, isLenient: true, in: session)
        // The database may take a reference for the same as a key that is spelled otherwise.
        let isLoose = end.dialect == .sqlite || end.key.contains(where: \.description.comparesLoosely)
        var spellings: [Key: Key] = [:]
        for key in keys where isLoose && found[key] == nil {
            guard let row = try end.rows([key], .rows, isLenient: true, in: session).first else { continue }
            found[row.key] = row.value
            spellings[key] = row.key
        }
        let rows = found.map { KeyedRow(key: $0.key, values: $0.value) }
        let judged = try table.verdicts(on: rows, definition, in: session)
        var verdicts = Dictionary(uniqueKeysWithValues: zip(rows.map(\.key), judged))
        for (given, stored) in spellings { verdicts[given] = verdicts[stored] }
        return verdicts
    }
}
