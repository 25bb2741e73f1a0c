import DeltaLog
import EventStream
import FileStores
import HTTPAPI
import JSON
import LakeTables
import Parquet
import ProcessKit

/// Adds events to the tables, each exactly once.
///
/// Every call blocks, and calls must not overlap. After an error the writer is dropped, and the next one continues
/// from the journal.
final class LakeWriter: @unchecked Sendable {
    /// Rows are committed early once they take this much memory.
    static let bufferBytes = 64 << 20
    private static let application = "thalweg"
    /// Texts whose exact bounds go into the log. Those of other columns could outlive an erasure there.
    private static let indexedTexts: Set = ["process_id", "tenant_id", "state", "type", "element_id"]

    let settings: LakeSettings
    let rows: RowBuilder
    private(set) var tables: [LakeTable: DeltaTable] = [:]
    /// The latest commit.
    private(set) var entry: JournalEntry
    /// The position after the events that were added, whether committed or not.
    var cursor: EventCursor
    /// The number of this writer's first commit. It is in the name of each file that the writer makes.
    let epoch: Int64
    /// Why files could not be compacted, by path. They are left alone.
    var damaged: [String: String] = [:]

    private let journal: Journal
    private var fileCount = 0

    /// Finishes the previous writer's last commit, and fences that writer.
    ///
    /// - Parameter last: the journal's latest entry, or number -1 for a new lake.
    init(_ settings: LakeSettings, after last: JournalEntry) throws {
        (self.settings, journal, rows) = (settings, Journal(store: settings.store), RowBuilder(settings.rules))
        (entry, cursor, epoch, rows.erased) = (last, last.cursor, last.number + 1, last.erased)
        for table in LakeTable.allCases {
            let log = try DeltaTable(table.rawValue, in: settings.store)
            let isForeign =
                log.version < 0 ? try !settings.store.list(log.folder).allSatisfy(Self.isTemporary) : epoch == 0
            guard !isForeign, log.transaction(of: Self.application) <= last.number else {
                throw StoreFailure(
                    "'\(log.folder)' does not match the lake's journal. Restore both, or use a new folder"
                )
            }
            tables[table] = log
        }
        guard last.actions.keys.allSatisfy({ LakeTable(rawValue: $0) != nil }) else {
            throw StoreFailure("A later release has written the lake. Upgrade this node")
        }
        try publish()
        try commit("OPEN", [:])
        try journal.checkFencing(with: entry)
        for (table, log) in tables {
            try log.declare(table.fields, partitionedBy: LakeTable.partition, now: settings.now)
        }
        if entry.isPurging { try purge() } else { try vacuum() }
    }

    private static func isTemporary(_ path: String) -> Bool { path.hasSuffix(".tmp") }

    /// - Returns: whether the rows should be committed now.
    func add(_ events: [CloudEvent], upTo cursor: EventCursor) -> Bool {
        for event in events { rows.add(event) }
        self.cursor = cursor
        return rows.byteCount >= Self.bufferBytes
    }

    /// Makes the rows so far visible. Without rows it only saves the cursor, which would otherwise expire.
    func commitRows() throws {
        try journal.confirm(entry.number)
        var actions: [String: [JSONValue]] = [:]
        for (table, day, writer) in rows.takeFiles() {
            let file = try write(writer, table: table.rawValue, day: day)
            actions[table.rawValue, default: []].append(file.addition(changesData: true))
        }
        guard !actions.isEmpty || cursor != entry.cursor else { return }
        (entry.cursor, entry.erased) = (cursor, rows.erased)
        try commit("WRITE", actions)
    }

    func commit(_ operation: String, _ actions: [String: [JSONValue]]) throws {
        (entry.number, entry.operation, entry.actions) = (entry.number + 1, operation, actions)
        try journal.append(entry)
        try publish()
    }

    /// Commits an erasure together with the duty to delete the files that it replaces.
    func commitErasure(_ actions: [String: [JSONValue]], running: Set<Int64>) throws {
        rows.erased.formUnion(running)
        (entry.erased, entry.isPurging) = (rows.erased, true)
        try commit("DELETE", actions)
        try purge()
    }

    private func purge() throws {
        try vacuum(keepsRecent: false)
        entry.isPurging = false
        try commit("VACUUM", [:])
    }

    /// Brings the latest entry into each table's log that lacks it.
    private func publish() throws {
        let info = JSONValue(members: ["operation": .string(entry.operation), "cursor": .string(entry.cursor.text)])
        for table in LakeTable.allCases {
            // A table that was deleted has lost the entry's files too.
            guard let log = tables[table], log.version >= 0, let actions = entry.actions[log.folder] else { continue }
            try log.commit(actions, application: Self.application, number: entry.number, info: info, now: settings.now)
            try log.checkpointIfDue(keptVersions: settings.keptVersions, horizon: settings.horizon)
        }
    }

    // MARK: Files

    /// Stores a file. It is no part of the table until a commit adds it.
    func write(_ writer: ParquetWriter, table: String, day: String) throws -> DataFile {
        let bytes = writer.finish()
        fileCount += 1
        // The random part keeps names apart when an older copy of the lake is put back.
        let name = "part-\(epoch)-\(fileCount)-\(String(UInt32.random(in: 0 ... .max), radix: 16)).zstd.parquet"
        let path = "\(LakeTable.partition)=\(day)/\(name)"
        try settings.store.replace("\(table)/\(path)", bytes)
        return DataFile(
            path: path,
            partitionValues: JSONValue(members: [LakeTable.partition: .string(day)]),
            size: Int64(bytes.count),
            modifiedAt: settings.now,
            statistics: Self.statistics(of: writer)
        )
    }

    /// The epoch in the name of a data file, or of its temporary file. Nil for a file of another program.
    static func epoch(of path: String) -> Int64? {
        let parts = path.split(separator: "/")
        guard parts.count == 2, parts[0].hasPrefix(LakeTable.partition + "=") else { return nil }
        let words = parts[1].drop { $0 == "." }.split(separator: "-")
        return words.count == 4 && words[0] == "part" ? Int64(words[1]) : nil
    }

    private static func statistics(of writer: ParquetWriter) -> JSONValue {
        var (least, most, nulls) = (JSONObject(), JSONObject(), JSONObject())
        for (field, column) in zip(writer.fields, writer.statistics) {
            nulls.set(field.name, .int(Int64(column.nullCount)))
            if let range = column.integers {
                func bound(_ value: Int64) -> JSONValue {
                    switch field.kind {
                    case .timestamp: .string(DateTime.text(value / 1_000))
                    case .boolean: .bool(value != 0)
                    default: .int(value)
                    }
                }
                least.set(field.name, bound(range.lowerBound))
                most.set(field.name, bound(range.upperBound))
            } else if column.nullCount < writer.rowCount {
                // Through pyarrow, the package deltalake finds no rows by a column without bounds.
                let texts = indexedTexts.contains(field.name) ? column.texts : nil
                least.set(field.name, .string(texts?.least ?? ""))
                most.set(field.name, .string(texts?.most ?? "\u{10FFFF}"))
            }
        }
        return JSONValue(members: [
            "numRecords": .int(Int64(writer.rowCount)), "minValues": .object(least), "maxValues": .object(most),
            "nullCount": .object(nulls),
        ])
    }

    /// Deletes files that were replaced, or never committed.
    ///
    /// - Parameter keepsRecent: spares those that a running query may still read.
    func vacuum(keepsRecent: Bool = true) throws {
        let horizon = keepsRecent ? settings.horizon : .max
        for log in tables.values {
            for path in try settings.store.list(log.folder) where log.files[path] == nil {
                // A later writer may be about to commit its files. An earlier one no longer can.
                guard let author = Self.epoch(of: path), author <= epoch, log.removalTime(of: path) ?? 0 < horizon
                else { continue }
                try settings.store.remove("\(log.folder)/\(path)")
            }
        }
    }

    /// The size of each table, for `lake status`.
    var summary: JSONValue {
        .array(
            LakeTable.allCases.compactMap { tables[$0] }.map { log in
                JSONValue(members: [
                    "name": .string(log.folder), "version": .int(log.version), "files": .int(Int64(log.files.count)),
                    "rows": .int(log.files.values.reduce(0) { $0 &+ $1.rowCount }),
                    "bytes": .int(log.files.values.reduce(0) { $0 &+ $1.size }),
                ])
            }
        )
    }
}
