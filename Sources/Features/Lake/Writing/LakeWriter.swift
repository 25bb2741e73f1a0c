import Basics
import EventStream
import FileStores
import HTTPAPI
import JSON
import LakeTables

/// Adds events to the tables, each exactly once.
///
/// Every call blocks, and calls must not overlap. After an error the writer is dropped, and the next one continues
/// from the journal.
final class LakeWriter: @unchecked Sendable {
    /// Rows are committed early once they take this much memory.
    static let bufferBytes = 64 << 20
    static let application = "thalweg"
    /// Before the name of a table: the one for its rows of periods that restores have lost.
    static let lostPrefix = "lost/"
    private static let gapLimit = 1_000
    /// Texts whose exact bounds go into the log. Those of other columns could outlive an erasure there.
    private static let indexedTexts: Set = ["process_id", "tenant_id", "state", "type", "element_id"]

    let settings: LakeSettings
    let rows: RowBuilder
    /// By folder.
    private(set) var tables: [String: DeltaTable] = [:]
    /// The latest commit.
    private(set) var entry: JournalEntry
    /// The position after the events that were added, whether committed or not.
    var cursor: EventCursor
    /// The number of this writer's first commit. It is in the name of each file that the writer makes.
    let epoch: Int64
    /// Why data files cannot be read, by path. They are left alone until a repair.
    var damaged: [String: String] = [:]
    /// Whether the tables must be compared with the history as soon as they have caught up.
    var needsRepair = false
    /// Whether the last comparison with the history has found a difference.
    var differs = false
    /// The last data file that `inspect` has read.
    var inspectedPath = ""

    private let journal: Journal
    private var fileCount = 0
    /// Files that were there before this writer, and have a higher epoch because the journal was lost or put back.
    private var inherited: Set<String> = []

    /// Finishes the previous writer's last commit, and fences that writer.
    ///
    /// - Parameter last: the journal's latest entry, or number -1 for a new lake.
    /// - Parameter rebuilds: gives damaged tables a new log with all their files, which a repair has to sort out.
    /// - Throws: `DamagedTables` unless it does.
    init(_ settings: LakeSettings, after last: JournalEntry, rebuilds: Bool) throws {
        (self.settings, journal, rows) = (settings, Journal(store: settings.store), RowBuilder(settings.rules))
        (entry, cursor, epoch) = (last, last.cursor, last.number + 1)
        rows.erased = try journal.erasedKeys().union(last.erased)
        let folders = ["", Self.lostPrefix].flatMap { prefix in LakeTable.allCases.map { prefix + $0.rawValue } }
        guard last.actions.keys.allSatisfy(folders.contains) else {
            throw StoreFailure("A later release has written the lake. Upgrade this node")
        }
        var reasons: [String: String] = [:]
        for folder in folders {
            let paths = try settings.store.list(folder)
            for path in paths where Self.epoch(of: path) ?? 0 > epoch { inherited.insert("\(folder)/\(path)") }
            do {
                let log = try Self.open(folder, with: paths, after: last, in: settings.store)
                if log.version >= 0 || !folder.hasPrefix(Self.lostPrefix) { tables[folder] = log }
            } catch let damage as LogDamage {
                reasons[folder] = damage.description
            }
        }
        guard reasons.isEmpty || rebuilds else { throw DamagedTables(reasons: reasons.values.sorted()) }
        try publish()
        (entry.rebuilding, entry.rules) = (Set(reasons.keys), last.rules.union(settings.rules))
        for folder in reasons.keys { entry.marks[folder] = last.marks[folder] ?? JournalEntry.Mark(transaction: -1) }
        needsRepair = !reasons.isEmpty
        try commit("OPEN", [:])
        try journal.checkFencing(with: entry)
        for folder in reasons.keys { try DeltaTable.removeLog(of: folder, in: settings.store) }
        for folder in Set(tables.keys).union(reasons.keys) { try declare(folder) }
        for folder in reasons.keys.sorted() { try adoptFiles(of: folder) }
        if entry.isPurging { try purge() } else { try vacuum() }
    }

    /// - Throws: `LogDamage` if other programs cannot open the table, or it is not where the journal has left it.
    private static func open(
        _ folder: String,
        with listed: [String],
        after last: JournalEntry,
        in store: any FileStore
    ) throws -> DeltaTable {
        guard !last.rebuilding.contains(folder) else { throw LogDamage("The repair of '\(folder)' has not finished") }
        let paths = listed.filter { !$0.hasSuffix(".tmp") }
        guard last.number >= 0 || paths.allSatisfy({ $0.hasPrefix("_") || epoch(of: $0) != nil }) else {
            throw StoreFailure("'\(folder)' has files that are not the lake's. Give --lake a new folder")
        }
        guard last.number >= 0 || paths.isEmpty else { throw LogDamage("'\(folder)' has no journal") }
        let log = try DeltaTable(folder, in: store)
        let (own, mark) = (log.transaction(of: application), last.marks[folder])
        guard own <= last.number else { throw LogDamage("'\(folder)' is ahead of the lake's journal") }
        guard log.version >= 0 || mark == nil && paths.isEmpty else { throw LogDamage("'\(folder)' has lost its log") }
        guard own >= mark?.transaction ?? -1 else { throw LogDamage("'\(folder)' lacks its latest commits") }
        try log.checkLog(in: Set(paths))
        try log.checkCheckpoint()
        return log
    }

    /// Creates a table, or adds the columns that it lacks.
    @discardableResult
    func declare(_ folder: String) throws -> DeltaTable {
        let log = try tables[folder] ?? DeltaTable(folder, in: settings.store)
        let fields = LakeTable(rawValue: String(folder.trimmingPrefix(Self.lostPrefix)))?.fields ?? []
        try log.declare(fields, partitionedBy: LakeTable.partition, now: settings.now)
        tables[folder] = log
        return log
    }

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
            if entry.rebuilding.contains(table.rawValue) { entry.marks[table.rawValue]?.rows? += file.rowCount }
        }
        guard !actions.isEmpty || cursor != entry.cursor else { return }
        entry.cursor = cursor
        try commit("WRITE", actions)
    }

    func commit(_ operation: String, _ actions: [String: [JSONValue]]) throws {
        (entry.number, entry.operation, entry.actions) = (entry.number + 1, operation, actions)
        for (folder, log) in tables where log.version >= 0 && !entry.rebuilding.contains(folder) {
            let rows = log.rowCount(after: actions[folder] ?? [])
            entry.marks[folder] = JournalEntry.Mark(transaction: log.transaction(of: Self.application), rows: rows)
        }
        try journal.append(entry)
        try publish()
    }

    /// Commits an erasure together with the duty to delete the files that it replaces.
    func commitErasure(_ actions: [String: [JSONValue]], of keys: Set<Int64>, running: Set<Int64>) throws {
        try journal.noteErased(keys, before: entry.number + 1)
        rows.erased.formUnion(keys)
        (entry.erased, entry.isPurging) = (entry.erased.union(running), true)
        try commit("DELETE", actions)
        try purge()
    }

    /// Commits a cursor that does not follow from reading, together with the rows that it takes back and the gaps that
    /// it leaves. Replaced files go at once, so that a rebuilt log cannot adopt rows of a lost period.
    func commitJump(to next: EventCursor, _ actions: [String: [JSONValue]], gaps: [JSONValue]) throws {
        let fillsGaps = next.lineage != cursor.lineage && !entry.gaps.isEmpty
        if fillsGaps || !cursor.belongs(to: next.lineage) { entry.hasUnsettledRestore = true }
        (cursor, entry.cursor, entry.isPurging) = (next, next, !actions.isEmpty)
        entry.unrecordedEnd = entry.unrecordedEnd.continued(in: next.lineage) ?? next
        for folder in entry.rebuilding where actions[folder] != nil { entry.marks[folder]?.rows = nil }
        note(gaps)
        try commit(actions.isEmpty ? "WRITE" : "DELETE", actions)
        if entry.isPurging { try purge() }
    }

    /// - Parameter purges: deletes replaced files at once, because they have rows that were erased or lost.
    func commitRepair(gaps: [JSONValue], purges: Bool) throws {
        (entry.rebuilding, damaged, needsRepair, differs) = ([], [:], false, false)
        note(gaps)
        (entry.isPurging, entry.hasUnsettledRestore) = (purges, false)
        try commit("REPAIR", [:])
        if purges { try purge() }
    }

    private func note(_ gaps: [JSONValue]) { entry.gaps = Array((entry.gaps + gaps).suffix(Self.gapLimit)) }

    private func purge() throws {
        try vacuum(keepsRecent: false)
        entry.isPurging = false
        try commit("VACUUM", [:])
    }

    /// Brings the latest entry into each table's log that lacks it.
    private func publish() throws {
        let info = JSONValue(members: ["operation": .string(entry.operation), "cursor": .string(entry.cursor.text)])
        for log in sortedTables {
            guard log.version >= 0, let actions = entry.actions[log.folder] else { continue }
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
        return describe(writer, path: path, day: day, size: bytes.count)
    }

    /// - Parameter writer: a finished one with the file's rows.
    func describe(_ writer: ParquetWriter, path: String, day: String, size: Int) -> DataFile {
        DataFile(
            path: path,
            partitionValues: JSONValue(members: [LakeTable.partition: .string(day)]),
            size: Int64(size),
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
                guard let author = Self.epoch(of: path), author <= epoch || inherited.contains("\(log.folder)/\(path)"),
                    log.removalTime(of: path) ?? 0 < horizon
                else { continue }
                try settings.store.remove("\(log.folder)/\(path)")
            }
        }
    }

    var sortedTables: [DeltaTable] {
        ["", Self.lostPrefix].flatMap { prefix in LakeTable.allCases.compactMap { tables[prefix + $0.rawValue] } }
    }

    /// The size of each table, for `lake status`.
    var summary: [LakeTableSize] {
        sortedTables.map { log in
            LakeTableSize(
                name: log.folder,
                version: log.version,
                files: log.files.count,
                rows: log.rowCount(),
                bytes: log.files.values.reduce(0) { $0 &+ $1.size }
            )
        }
    }
}
