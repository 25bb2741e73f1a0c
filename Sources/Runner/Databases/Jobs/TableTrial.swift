package import JobKit
package import Rows

/// Takes the place of `TableLoad` in a dry run. It checks the rows against the table's columns, and sends none.
package final class TableTrial {
    /// Nil if there is no such table.
    private let found: (table: TableDescription, session: any DatabaseSession)?
    private let key: [String]
    private let replaces: Bool
    private let replacement: ChildReplacement?
    private var parents: Set<[SQLValue]> = []
    private var mapping: (layout: Layout, writer: TableWriter, cells: [Int])?

    package var exists: Bool { found != nil }

    /// Blocks.
    package init(_ to: JobArguments, _ context: JobContext) throws {
        let name = TableName(try to.required("table"))
        var found: (table: TableDescription, session: any DatabaseSession)?
        do {
            let session = try Database(in: to, context).copyingRows.open()
            found = try session.describe(name).map { ($0, session) }
        } catch let failure as JobFailure where failure.code == "NOT_FOUND" {
            // The first job would create this SQLite file.
        }
        self.found = found
        key = try found.map { try TableLoad.key(to.texts("key") ?? [], of: $0.table, named: name) } ?? []
        replaces = to["replace"] != nil
        replacement = try found.flatMap { found in
            try to.texts("replace").map { try ChildReplacement($0, of: found.table) }
        }
    }

    /// - Returns: false for a row that only names a parent without children.
    /// - Throws: a `RowFault` if a value does not fit its column.
    package func check(_ row: Row) throws -> Bool {
        guard row.layout.isObject else { throw TableLoad.noObject }
        guard let (table, session) = found else { return true }
        let known = mapping.flatMap { $0.layout === row.layout ? $0 : nil }
        let current = try known ?? TableLoad.map(row.layout, to: table, key: key)
        mapping = current
        let columns = current.writer.columns
        let values = try zip(current.cells, columns).map { try row.value(at: $0, for: $1) }
        do {
            if let replacement {
                let places = try replacement.places(in: current.writer)
                parents.insert(try replacement.parent(places.map { values[$0] }, in: session.dialect))
                if values.indices.allSatisfy({ places.contains($0) || values[$0].isEmpty }) { return false }
            }
            for (column, value) in zip(columns, values) { try column.checkInAdvance(value, in: session.dialect) }
        } catch let error as DatabaseError where error.kind == .data {
            throw RowFault(error.description)
        }
        return true
    }

    /// After the last row: how many rows `replace` would delete; nil without it.
    package func deletedCount() throws -> Int? {
        guard let replacement, let session = found?.session else { return replaces ? 0 : nil }
        return try replacement.countChildren(of: Array(parents), in: session)
    }
}

extension ColumnDescription {
    /// Like `fit`, but also refuses what a load leaves to the server: a word for a number, or too long a text.
    fileprivate func checkInAdvance(_ value: SQLValue, in dialect: Dialect) throws {
        guard case .text(let text) = try fit(value, in: dialect), dialect != .sqlite else { return }
        switch kind {
        case .integer, .decimal, .float:
            let words = text.split(whereSeparator: \.isWhitespace)
            guard words.count != 1 || Double(words[0]) == nil else { return }
            throw misfit("takes numbers, not \(quoted(text))")
        case .text:
            // Blanks beyond the length are dropped without an error.
            guard let length, length > 0, text.unicodeScalars.dropFirst(length).contains(where: { $0 != " " }) else {
                return
            }
            throw misfit("takes at most \(length) characters, not \(quoted(text))")
        default: break
        }
    }
}
