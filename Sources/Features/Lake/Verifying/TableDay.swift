import DeltaLog
import EventStream
import Identifiers
import JSON
import LakeTables
import Parquet

/// What a comparison has found in one table.
struct TableFindings {
    var rows: Int64 = 0
    var missing: Int64 = 0
    /// Rows that are there twice, were erased, or have no event in the history.
    var extra: Int64 = 0
    var damagedFiles: [DataFile] = []
    var hasErasedRows = false

    var isSound: Bool { missing == 0 && extra == 0 && damagedFiles.isEmpty }
}

/// Compares one day of one table with the rows that the history gives. It holds a few hashes for each row.
final class TableDay {
    private enum Standing {
        /// Too old for the history to judge.
        case unjudged
        case needsEvent
        case surplus
    }

    /// Numbers the rows without a sequence that have the same content, so that each has a hash of its own.
    private struct Occurrences {
        private var counts: [Int: Int] = [:]

        mutating func next(_ hash: Int) -> Int {
            counts[hash, default: 0] += 1
            return [hash, counts[hash] ?? 0].hashValue
        }
    }

    private let writer: LakeWriter
    private let log: DeltaTable
    private let day: String
    private let repairs: Bool
    private let fields: [ParquetField]
    private let identity: RowIdentity
    private var files: [(file: DataFile, rows: [(hash: Int, standing: Standing)])] = []
    private var damaged: [DataFile] = []
    private var present: Set<Int> = []
    private var justified: Set<Int> = []
    /// Rows without a sequence that are there once more with one.
    private var superseded: Set<Int> = []
    private var hasEarlierRows = false
    private var hasErasedRows = false
    private var occurrences = (justified: Occurrences(), required: Occurrences())
    private var missing: ParquetWriter
    private var missingCount: Int64 = 0
    private var additions: [JSONValue] = []

    /// The instances that have rows.
    private(set) var instances: Set<Int64> = []

    init(_ day: String, of log: DeltaTable, in writer: LakeWriter, _ scope: RetainedHistory.Scope, repairs: Bool) throws
    {
        (self.day, self.log, self.writer, self.repairs) = (day, log, writer, repairs)
        fields = try log.columns()
        (identity, missing) = (RowIdentity(fields), ParquetWriter(fields))
        var occurrences = Occurrences()
        // The largest first: in a rebuilt log, they have the rows of the files that they had replaced.
        for file in log.files.values.filter({ $0.day == day }).sorted(by: {
            ($0.rowCount, $0.path) > ($1.rowCount, $1.path)
        }) {
            if writer.entry.rebuilding.contains(log.folder) { occurrences = Occurrences() }
            do {
                // All columns, since each has its own checksum. Nothing counts until the whole file has been read.
                var rows: [(row: RowIdentity.Row, hash: Int)] = []
                try writer.read(file, of: log, fields) { [identity] columns in
                    for place in 0..<columns[0].count {
                        let row = identity.row(place, of: columns)
                        rows.append((row, row.hash ?? identity.contentHash(place, of: columns)))
                    }
                }
                files.append(
                    (
                        file,
                        rows.map {
                            admit($0.row, hash: $0.row.sequence == nil ? occurrences.next($0.hash) : $0.hash, scope)
                        }
                    )
                )
            } catch is DamagedFile {
                damaged.append(file)
            }
        }
    }

    private func admit(_ row: RowIdentity.Row, hash: Int, _ scope: RetainedHistory.Scope) -> (Int, Standing) {
        if row.sequence == nil { hasEarlierRows = true }
        let isErased = row.instance.map(writer.rows.erased.contains) ?? false
        if isErased { hasErasedRows = true }
        guard !isErased, present.insert(hash).inserted else { return (hash, .surplus) }
        guard !log.folder.hasPrefix(LakeWriter.lostPrefix) else { return (hash, .unjudged) }
        if let instance = row.instance { instances.insert(instance) }
        return (hash, scope.starts[row.group].map(row.follows) == true ? .needsEvent : .unjudged)
    }

    /// Takes rows that the table may have.
    func allow(_ rows: ParquetFile) throws {
        try visit(rows) { columns, place, row in
            if let hash = row.hash { justified.insert(hash) }
            guard hasEarlierRows else { return }
            let earlier = occurrences.justified.next(identity.contentHash(place, of: columns))
            if row.hash.map(present.contains) == true { superseded.insert(earlier) } else { justified.insert(earlier) }
        }
    }

    /// Takes rows that the table must have.
    ///
    /// - Parameter mayBeErased: whether a row may be missing for that reason.
    func require(_ rows: ParquetFile, mayBeErased: (RowIdentity.Row) -> Bool) throws {
        try visit(rows) { columns, place, row in
            if row.hash.map(present.contains) == true { return }
            if hasEarlierRows, present.contains(occurrences.required.next(identity.contentHash(place, of: columns))) {
                return
            }
            if mayBeErased(row) { return }
            missingCount += 1
            if repairs { missing.append(row: place, of: columns) }
        }
        if missing.byteCount >= LakeWriter.bufferBytes { try storeMissing() }
    }

    private func visit(_ rows: ParquetFile, _ body: ([ColumnValues], Int, RowIdentity.Row) -> Void) throws {
        for group in 0..<rows.groupCount {
            let columns = try rows.read(fields, group: group)
            for place in 0..<columns[0].count { body(columns, place, identity.row(place, of: columns)) }
        }
    }

    private func storeMissing() throws {
        guard missing.rowCount > 0 else { return }
        let rows = exchange(&missing, with: ParquetWriter(fields))
        additions.append(try writer.write(rows, table: log.folder, day: day).addition(changesData: true))
    }

    /// Adds what was found, and for a repair the actions that correct it.
    func finish(_ findings: inout TableFindings, _ actions: inout [String: [JSONValue]]) throws {
        findings.missing += missingCount
        if hasErasedRows { findings.hasErasedRows = true }
        findings.damagedFiles += damaged
        for (file, rows) in files {
            let fates = rows.map { row -> LakeWriter.Fate in
                switch row.standing {
                case .surplus: .dropped
                case _ where superseded.contains(row.hash): .dropped
                case .needsEvent where !justified.contains(row.hash): .setApart
                default: .kept
                }
            }
            findings.rows += Int64(rows.count)
            findings.extra += Int64(fates.count { $0 != .kept })
            if repairs { try writer.sift(file, of: log, by: fates, into: &actions) }
        }
        guard repairs else { return }
        try storeMissing()
        let changes = damaged.map { $0.removal(at: writer.settings.now, changesData: true) } + additions
        if !changes.isEmpty { actions[log.folder, default: []] += changes }
    }
}
