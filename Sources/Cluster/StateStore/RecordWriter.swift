import InstanceRecords
import Records
import SQLite

/// Writes the final values of one record type's changed rows to SQLite. Rows that were created and deleted in between
/// are never written. Used by the saving thread.
final class RecordWriter<Element: Record> {
    private let database: Database
    private let sql: RecordSQL
    private let insertion: LazyStatement
    private let removal: LazyStatement
    /// One for each set of columns that changed together.
    @exclusivity(unchecked) private var updates: [UInt64: Statement] = [:]
    /// Reused between changes, to avoid allocations.
    @exclusivity(unchecked) private var collector = ValueCollector()
    /// The columns of unique indexes.
    private let uniqueColumns: UInt64

    init(_ database: Database, _ sql: RecordSQL) {
        self.database = database
        self.sql = sql
        self.insertion = LazyStatement(database) { sql.insertion }
        self.removal = LazyStatement(database) { sql.removal }
        self.uniqueColumns = sql.table.indexes.reduce(0) {
            $0 | IndexOrder($1, of: sql.table, sql.columns).uniqueColumns
        }
    }

    /// Writes the changed rows, within the caller's transaction.
    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    func store(_ layer: RowLayer<Element>) throws {
        guard !layer.slots.isEmpty else { return }
        // Delete first, since a removed row may have the same unique values as a new one.
        var replaced: Set<Int> = []
        for (place, slot) in layer.slots.enumerated() where slot.isStored {
            if let row = layer.rows[place] {
                guard uniqueColumns != 0, let stored = layer.storedRow(at: place),
                    changedColumns(stored.row, row) & uniqueColumns != 0
                else { continue }
                replaced.insert(place)
            }
            try remove(slot.id)
        }
        for (place, row) in layer.rows.enumerated() {
            guard let row else { continue }
            if let stored = layer.storedRow(at: place), !replaced.contains(place) {
                let changed = changedColumns(stored.row, row)
                if changed != 0 { try update(row, changed) }
            } else {
                if sql.storedCount < sql.columns.count { try checkFit(row) }
                try row.insert(by: insertion.prepared(), columns: sql.storedMask)
            }
        }
    }

    /// A value that has no column yet must not be dropped silently.
    private func checkFit(_ row: Element) throws {
        var row = row
        collector.clear()
        row.fields(&collector)
        guard let place = collector.values[sql.storedCount...].firstIndex(where: { $0 != .null }) else { return }
        let column = sql.columns[place]
        throw StateStoreError(
            .misfit,
            "The field \(sql.table.name).\(column.name) has a value before feature level \(column.since). "
                + "This is a bug in Thalweg; please report it."
        )
    }

    private func remove(_ id: Element.ID) throws {
        var parameters = ParameterWriter(try removal.prepared())
        try id.write(columns: &parameters)
        try parameters.run()
    }

    /// - Parameter changed: a bit for each column to be written.
    private func update(_ row: Element, _ changed: UInt64) throws {
        let statement: Statement
        if let known = updates[changed] {
            statement = known
        } else {
            try checkFit(row)
            statement = try database.prepare(sql.update(changed))
            updates[changed] = statement
        }
        var row = row
        var binder = RowBinder(parameters: ParameterWriter(statement), wanted: changed)
        try row.fields(&binder)
        try row.id.write(columns: &binder.parameters)
        try binder.parameters.run()
    }

    /// The columns in which two rows differ, a bit for each.
    private func changedColumns(_ before: Element, _ after: Element) -> UInt64 {
        var (before, after) = (before, after)
        collector.clear()
        before.fields(&collector)
        var comparer = ValueComparer(before: collector.values)
        after.fields(&comparer)
        return comparer.changed
    }
}
