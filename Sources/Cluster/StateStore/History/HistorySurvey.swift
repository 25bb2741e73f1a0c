import Basics
import SQLite

/// Compares the files in a history's folder with those that should be there, when it is opened.
struct HistorySurvey {
    private struct Newest {
        var start: GroupTime
        var known: [HistoryFolder.Partition]
        var step: Int64
    }

    let folder: String
    let group: GroupID
    let schema: Schema
    let vfs: String?
    /// The files that exist, damaged or not.
    private(set) var files: Set<GroupTime> = []
    /// Files that were never finished, or are being removed.
    private(set) var leftovers: [GroupTime] = []
    private(set) var damages: [GroupTime: HistoryDamage] = [:]
    private var found: [GroupTime: HistoryFolder.Partition] = [:]
    private var newest: Newest?

    init(folder: String, group: GroupID, schema: Schema, vfs: String?) {
        self.folder = folder
        self.group = group
        self.schema = schema
        self.vfs = vfs
    }

    /// Sorted by start. Includes damaged and missing partitions, so that queries that need them fail.
    var partitions: [HistoryFolder.Partition] { self.found.values.sorted { $0.start < $1.start } }

    /// Inspects one file. Call it from the oldest to the newest.
    /// - Throws: `StateStoreError` for a file of another version, group or program, `SQLiteError` if it cannot be read.
    mutating func inspect(at path: String, start: GroupTime) throws {
        self.files.insert(start)
        self.newest = nil
        // A placeholder until the real end is known.
        self.found[start] = HistoryFolder.Partition(start: start, end: .max)
        do {
            if let reason = try self.writeAheadDamage(path) { return self.note(start, reason) }
            try self.read(path, start)
        } catch let error as SQLiteError where error.isCorrupt {
            self.note(start, "\(error)")
        } catch let error as StateStoreError where error.code == .invalidRow {
            self.note(start, "\(error)")
        }
    }

    /// Checks the write-ahead file first, because SQLite would treat the first bad frame as a torn write and drop the
    /// rest.
    private func writeAheadDamage(_ path: String) throws -> String? {
        guard let file = try StoredFile(writeAheadFile: path + "-wal", vfs: self.vfs) else { return nil }
        return switch try WriteAheadInspection.inspect(file) {
        case .sound: nil
        case .damagedFrame(let number): "\(PageDamage(path: path + "-wal", place: .frame(UInt64(number) + 1)))"
        case .damagedHeader: "\(PageDamage(path: path + "-wal", place: .header))"
        }
    }

    private mutating func read(_ path: String, _ start: GroupTime) throws {
        let found = try WriteAheadRecovery.committedFrames(ofDatabase: path, vfs: self.vfs)
        if found > 0, try Folder.size(of: path) == 0 {
            // SQLite would delete the write-ahead file, without which the database cannot be recovered.
            return self.note(start, "'\(path)' is empty, but its write-ahead file is not")
        }
        // Read-write, because a crash may have left something to recover.
        let database = try Database(path: path, options: DatabaseOptions(access: .readWrite, vfs: self.vfs))
        // The log and the state drop what the history has, so it must be durable, whichever process wrote it.
        try database.settle(.rewrites, found: found)
        if try database.int64("SELECT count(*) FROM sqlite_schema") == 0 {
            self.found[start] = nil
            self.files.remove(start)
            self.leftovers.append(start)
            return
        }
        try HistorySchema.check(database, self.schema)
        let group = try HistorySchema.value(.group, in: database)
        guard group == Int64(self.group.rawValue) else {
            throw StateStoreError(
                .foreignDatabase,
                "'\(database.path)' holds the history of group \(group) instead of group \(self.group)"
            )
        }
        let end = try HistorySchema.value(.end, in: database)
        self.found[start] = HistoryFolder.Partition(start: start, end: GroupTime(end))
        let select = try database.prepare("SELECT startTime, endTime FROM known_partition")
        var known: [HistoryFolder.Partition] = []
        while try select.step() {
            known.append(HistoryFolder.Partition(start: GroupTime(select.int64(0)), end: GroupTime(select.int64(1))))
        }
        self.newest = Newest(start: start, known: known, step: try HistorySchema.value(.step, in: database))
    }

    /// Compares the files found with the required ones, once all are inspected.
    /// - Parameter step: the step that the state has recorded.
    mutating func settle(step: Int64) {
        guard let newest else {
            // The newest one is damaged, which is known, or there is none.
            guard self.found.isEmpty, step > 0 else { return }
            self.found[0] = HistoryFolder.Partition(start: 0, end: .max)
            return self.note(0, "all of its partitions are missing from '\(self.folder)', and the state rests on them")
        }
        for known in newest.known {
            guard self.files.contains(known.start) else {
                self.found[known.start] = known
                self.note(known.start, "the partition '\(self.folder)/\(known.start).db' is missing")
                continue
            }
            if self.damages[known.start] != nil { self.found[known.start] = known }
        }
        for start in self.files.sorted() where !newest.known.contains(where: { $0.start == start }) {
            // Its removal was interrupted.
            self.found[start] = nil
            self.damages[start] = nil
            self.files.remove(start)
            self.leftovers.append(start)
        }
        if newest.step < step {
            self.note(
                newest.start,
                "'\(self.folder)/\(newest.start).db' and its write-ahead file have \(newest.step) transactions, but "
                    + "the state rests on \(step) of them: the newest were lost"
            )
        }
    }

    private mutating func note(_ start: GroupTime, _ reason: String) {
        self.damages[start] = HistoryDamage(partition: start, reason: reason)
    }
}
