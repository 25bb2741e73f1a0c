import Records
import SQLite
import StateMachine

enum DatabaseKind {
    case state
    /// A partition of the history.
    case history
}

/// A table, column or index that a file lacks. None of them rewrites a row.
struct SchemaChange {
    /// Such as "table note".
    let subject: String
    let sql: String
    /// Set for an index on an existing table, the only change that reads rows.
    var entries: Entries?
    /// Set for a column.
    var widenedTable: String?

    /// What the entries of an index are made of.
    struct Entries {
        let table: String
        let columns: [String]
    }

    /// What a file lacks of a feature level.
    ///
    /// Tables and indexes are added at any level, since earlier releases ignore them. Columns wait for theirs: earlier
    /// releases copy whole rows, and count every column in the digest.
    static func all(
        for tables: [RecordSQL],
        in kind: DatabaseKind,
        at level: FeatureLevel,
        stored: StoredSchema
    ) -> [SchemaChange] {
        tables.flatMap { declared in
            let name = declared.table.name
            let count = stored.columns[name]?.count
            let sql = declared.storing(count ?? 0).widened(to: level)
            var changes =
                count.map { count in
                    sql.storedColumns.dropFirst(count).map {
                        SchemaChange(
                            subject: "column \(name).\($0.name)",
                            sql: sql.addition(of: $0),
                            widenedTable: name
                        )
                    }
                } ?? [SchemaChange(subject: "table \(name)", sql: sql.tableCreation)]
            for index in sql.table.indexes where kind == .state || index.servesSearches {
                guard !stored.indexes.contains(index.name), sql.canHave(index) else { continue }
                let parts = stored.columns[name]?.filter { index.names($0) || sql.table.key.contains($0) }
                let entries = parts.map { Entries(table: name, columns: $0) }
                changes.append(
                    SchemaChange(subject: "index \(index.name)", sql: sql.indexCreation(index), entries: entries)
                )
            }
            return changes
        }
    }

    /// Applies the changes within the caller's transaction.
    static func apply(_ changes: [SchemaChange], to database: Database, progress: UpgradeProgress?) throws {
        guard let progress else {
            for change in changes { try database.execute(change.sql) }
            return
        }
        let start = ContinuousClock.now
        var lastReport: ContinuousClock.Instant?
        let path = database.path
        var seconds: Int64 { start.duration(to: .now).components.seconds }
        defer { database.setProgressHandler(every: 0, nil) }
        for (place, change) in changes.enumerated() {
            database.setProgressHandler(every: 10_000) {
                guard (lastReport ?? start).duration(to: .now) >= progress.interval else { return true }
                lastReport = .now
                let step = "step \(place + 1) of \(changes.count)"
                progress.report("Upgrading '\(path)': adding \(change.subject) (\(step), \(seconds) s)")
                return true
            }
            try database.execute(change.sql)
        }
        if lastReport != nil { progress.report("Upgrading '\(path)': all steps done after \(seconds) s") }
    }
}

/// Receives the progress of a long upgrade.
package struct UpgradeProgress: Sendable {
    /// Before the first line, and between lines.
    let interval: Duration
    let report: @Sendable (String) -> Void

    package init(every interval: Duration = .seconds(1), report: @escaping @Sendable (String) -> Void) {
        self.interval = interval
        self.report = report
    }
}

/// An upgrade of a database failed and was rolled back.
package struct UpgradeFailure: StorageFailure, CustomStringConvertible {
    let path: String
    let cause: SQLiteError

    package var isOutOfSpace: Bool { cause.isDiskFull }
    package var isDamage: Bool { cause.isCorrupt }
    package var isMisfit: Bool { false }

    package var description: String {
        let advice =
            if isOutOfSpace {
                "the disk is full. Its data is unchanged. Free some space and start again; 'thalweg upgrade check' "
                    + "says how much is needed."
            } else if isDamage {
                "it is damaged (\(cause)). Its data is unchanged. Replace it with 'thalweg cluster reset-state', or "
                    + "restore a backup."
            } else {
                "\(cause). Its data is unchanged. Fix the cause and start again."
            }
        return "Cannot upgrade '\(path)': \(advice)"
    }
}
