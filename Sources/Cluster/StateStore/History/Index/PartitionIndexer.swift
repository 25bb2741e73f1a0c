import Basics
import InstanceRecords
import Records
import SQLite

/// Brings the index of one partition up to date, a bounded step at a time. Used by the archiver's thread, so the
/// partition does not change during a step. After an error it must be discarded.
final class PartitionIndexer {
    private static let keysPerSurvey = 4_096
    private static let instancesPerRead = 128

    let partition: GroupTime
    private let folder: HistoryFolder
    /// The partition's ordinary rows, and its packed ones.
    private let sources: [SearchDatabase]
    /// Nil until there is something to index.
    private var file: IndexFile?

    init(_ partition: GroupTime, in folder: HistoryFolder) throws {
        self.partition = partition
        self.folder = folder
        sources = try [nil, PackCache()].map { try folder.openSource(partition, packs: $0, deadline: Deadline()) }
        if Folder.exists(folder.indexPath(of: partition)) { _ = try openedFile() }
    }

    private func openedFile() throws -> IndexFile {
        let file = try self.file ?? IndexFile(folder.indexPath(of: partition), vfs: folder.vfs)
        self.file = file
        folder.coverage.change(partition) { $0.hasFile = true }
        return file
    }

    private func reading(_ body: () throws -> Void) throws {
        defer { for source in sources { source.endSnapshot() } }
        for source in sources { try source.beginSnapshot() }
        try body()
    }

    /// Compares the next keys of the partition with those of the index. They differ after a crash, or if a release
    /// without indexes has written to the partition.
    func survey() throws {
        let first = folder.coverage[partition].surveyed
        var keys: [Int64] = []
        var isSealed = false
        try reading {
            if first == .min, let sealed = try file?.sealedCount() { isSealed = try sealed == instanceCount() }
            guard !isSealed else { return }
            let sql = "SELECT processInstanceKey FROM process_instance WHERE processInstanceKey > ? ORDER BY 1 LIMIT ?"
            for source in sources {
                keys += try source.query(sql, [.integer(first), .integer(Int64(Self.keysPerSurvey))]) {
                    try $0.integers()
                }
            }
        }
        keys = Array(keys.sorted().prefix(Self.keysPerSurvey))
        let last = keys.count < Self.keysPerSurvey ? .max : keys[keys.count - 1]
        let indexed = Set(isSealed ? [] : try file?.instances(after: first, through: last) ?? [])
        try forget(Array(indexed.subtracting(keys)))
        let hasFile = file != nil
        folder.coverage.change(partition) { entry in
            entry.pending += keys.filter { !indexed.contains($0) }
            (entry.surveyed, entry.hasFile) = (last, hasFile)
        }
    }

    private func instanceCount() throws -> Int64? {
        let sql = """
            SELECT (SELECT count(*) FROM process_instance) + (SELECT coalesce(sum(rowCount), 0) FROM pack \
            WHERE tableNumber = \(ProcessInstanceRecord.table.number))
            """
        return try sources[0].query(sql, []) { try $0.integers().first }
    }

    /// Takes instances out of the index. Others that go with them become pending.
    func forget(_ instances: [Int64]) throws {
        guard let file, case let segments = try file.segments(of: instances), !segments.isEmpty else { return }
        folder.coverage.change(partition) { ($0.isShrinking, $0.revision) = (true, $0.revision + 1) }
        let removed = try file.remove(segments)
        folder.coverage.change(partition) { entry in
            entry.pending += removed
            (entry.isShrinking, entry.revision) = (false, entry.revision + 1)
        }
    }

    /// Records that the index of a closed partition is complete, which spares later starts the survey.
    func seal() throws {
        if let file, try file.sealedCount() == nil { try file.seal() }
    }

    /// Indexes pending instances as one batch, until the time is up.
    func indexPending(until end: ContinuousClock.Instant) throws {
        let (file, pending) = (try openedFile(), folder.coverage[partition].pending)
        folder.coverage.change(partition) { $0.lastIndexedArrival = $0.lastArrival }
        var done = 0
        try file.addBatch {
            var tallies: [View: RowTally] = [:]
            try reading {
                repeat {
                    let keys = Array(pending[done...].prefix(Self.instancesPerRead))
                    for source in sources { try index(keys, of: source, in: file, &tallies) }
                    done += keys.count
                } while done < pending.count && .now < end
            }
            for (view, tally) in tallies { try file.addCounters(tally, of: view) }
        }
        folder.coverage.change(partition) { $0.pending.removeFirst(done) }
    }

    private func index(
        _ keys: [Int64],
        of source: SearchDatabase,
        in file: IndexFile,
        _ tallies: inout [View: RowTally]
    ) throws {
        func read(_ view: View, _ fields: [String], of keys: [Int64], _ body: (FoundRow) throws -> Void) throws {
            let query = try SearchQuery(SearchRequest(view: view)).narrowed(toInstances: keys)
            try source.forEachRow(of: query, fields: fields.map(view.position), body)
        }
        var kindIDs: [[ViewValue]: Int64] = [:]
        var kinds: [Int64: ViewValue] = [:]
        let width = IndexFile.kindFields.count
        let instanceFields = ["businessId", "startedBy"] + IndexFile.kindFields + IndexFile.dateFields
        try read(.processInstance, instanceFields, of: keys) { row in
            let values = Array(row.values[2..<2 + width])
            let known = kindIDs[values]
            let kind = try known ?? file.kind(values)
            if known == nil { kindIDs[values] = kind }
            guard try file.addInstance(row.key, kind: kind, dates: row.values.dropFirst(2 + width)) else { return }
            kinds[row.key] = .integer(kind)
            if row.values[0] != .null { try file.addTerm(.null, row.values[0], of: row.key) }
            if row.values[1] != .null { try file.addTerm(.text("startedBy"), row.values[1], of: row.key) }
        }
        guard !kinds.isEmpty else { return }
        try read(.dataSubject, ["digest"], of: kinds.keys.sorted()) { row in
            try file.addTerm(.text(View.dataSubject.name), row.values[0], of: row.instance)
        }
        for (view, fields) in IndexFile.countedFields {
            var tally = tallies.removeValue(forKey: view) ?? RowTally()
            let hasTerms = view == .variable
            try read(view, hasTerms ? fields + ["value"] : fields, of: kinds.keys.sorted()) { row in
                tally.add([kinds[row.instance] ?? .null] + row.values.prefix(fields.count), key: row.key)
                if hasTerms { try file.addTerm(row.values[0], row.values[1], of: row.instance) }
            }
            tallies[view] = tally
        }
    }
}
