import Glibc
import Identifiers
import Records
import SQLite

/// Takes deleted instances out of the history of one member. Used by one thread, that of the archiver.
///
/// The state says which instances were deleted (`DeletedInstanceRecord`). One that the state still has is waited for:
/// it would be copied later. What a crash or a snapshot brings back goes again, since every start looks at all
/// deletions.
///
/// Files of partitions that are no longer written to may be shared with a snapshot that is on offer, by a hard link. So
/// rows go in the write-ahead file first, where whoever reads the partition sees that they are gone, and whoever makes
/// a snapshot copies the partition instead of linking it. The file itself follows when nobody else has it any more.
package final class HistoryEraser {
    /// Deletions that are looked for in one partition after the other. After a start most of them were carried out
    /// long ago.
    private static let pageLimit = 20_000
    /// Deletions that are carried out in one transaction.
    private static let transactionLimit = 500
    /// What it takes to remove an instance, in instances that are looked for in a partition.
    private static let removalWork = 200
    /// Whoever saw a write-ahead file without content, and links the file because of that, has done so by then.
    private static let linkingTime = Duration.seconds(10)

    private struct Changed {
        var database: Database
        /// When something came into its write-ahead file first.
        var time: ContinuousClock.Instant
    }

    /// Deletions that are being carried out.
    private struct Page {
        var roots: [Int64]
        /// Key of the last deletion.
        var end: Int64
        /// Those that were not gone through yet; the last one is next.
        var partitions: [HistoryFolder.Partition]
        /// So many roots are gone from the next partition.
        var position = 0
    }

    private let workLimit: Int
    private var live: StateFile
    private var folder: HistoryFolder
    private var reader: LiveReader?
    /// The last deletion that was carried out.
    private var last: Int64 = 0
    /// What comes after it, if a call has begun with that.
    private var page: Page?
    /// Partitions whose write-ahead file is not in the file yet.
    private var changed: [GroupTime: Changed] = [:]

    /// - Parameter workLimit: what one call does, in instances that are looked for in a partition.
    package init(live: StateFile, folder: HistoryFolder, workLimit: Int = 200_000) {
        self.workLimit = workLimit
        self.live = live
        self.folder = folder
    }

    /// Goes on with another state and the history that belongs to it.
    package func switchTo(live: StateFile, folder: HistoryFolder) {
        self.live = live
        self.folder = folder
        reader = nil
        last = 0
        page = nil
        changed = [:]
    }

    /// Whether `erase` has something to do even if the state stays as it is.
    package var hasWorkLeft: Bool { page != nil || !changed.isEmpty }

    /// Gives up the connection to the state; the next call opens another.
    package func closeFiles() { reader = nil }

    /// Carries out the next deletions, durably.
    ///
    /// - Returns: how many are done with.
    /// - Throws: `SQLiteError`, `StateStoreError`; the call may be repeated. Damage of a partition is thrown when the
    ///   others are through, and once: the partition is passed over.
    @discardableResult
    package func erase(now: ContinuousClock.Instant = .now) throws -> Int {
        var damage: SQLiteError?
        var count = 0
        var work = 0
        while work < workLimit, var page = try self.page ?? nextPage() {
            work += page.roots.count
            try carryOut(&page, now, &work, &damage)
            guard page.partitions.isEmpty else {
                self.page = page
                break
            }
            self.page = nil
            last = page.end
            count += page.roots.count
        }
        try settle(now, &damage)
        if let damage { throw damage }
        return count
    }

    private func nextPage() throws -> Page? {
        let reader = try self.reader ?? LiveReader(live)
        self.reader = reader
        let deletions = try reader.deletions(after: last, limit: Self.pageLimit)
        guard let end = deletions.last else { return nil }
        return Page(roots: deletions.map(\.instance), end: end.key, partitions: folder.partitions)
    }

    /// Goes on with a page until it is done with, or there was enough to do for one call.
    private func carryOut(
        _ page: inout Page,
        _ now: ContinuousClock.Instant,
        _ work: inout Int,
        _ damage: inout SQLiteError?
    ) throws {
        while let partition = page.partitions.last {
            // It may have expired since the page began.
            if folder.contains(start: partition.start), folder.damage(of: partition.start) == nil {
                do {
                    let reader = try PartitionReader(folder.path(of: partition.start), folder.schema, vfs: folder.vfs)
                    while page.position < page.roots.count {
                        let roots = page.roots.dropFirst(page.position).prefix(Self.transactionLimit)
                        let instances = try reader.instances(below: roots)
                        if !instances.isEmpty { try remove(instances, from: partition, now) }
                        page.position += roots.count
                        work += roots.count + instances.count * Self.removalWork
                        if work >= workLimit { return }
                    }
                } catch let failure as SQLiteError where failure.isCorrupt {
                    damage = damage ?? failure
                }
            }
            page.partitions.removeLast()
            page.position = 0
        }
    }

    private func remove(
        _ instances: [Int64],
        from partition: HistoryFolder.Partition,
        _ now: ContinuousClock.Instant
    ) throws {
        let options = DatabaseOptions(
            access: .readWrite,
            busyTimeout: .milliseconds(100),
            cacheBytes: 4 << 20,
            autocheckpointPages: 0,
            vfs: folder.vfs
        )
        let known = changed[partition.start]
        let database = try known?.database ?? Database(path: folder.path(of: partition.start), options: options)
        changed[partition.start] = Changed(database: database, time: known?.time ?? now)
        // What was in the rows is overwritten, too.
        try database.execute("PRAGMA secure_delete=ON")
        try database.begin()
        do {
            try PackWriter(database).remove(Set(instances), folder.schema)
            let stored = try StoredSchema(database)
            for table in folder.schema.packedLayouts.map(\.table.name) where stored.columns[table] != nil {
                let removal = try database.prepare("DELETE FROM \(table) WHERE processInstanceKey = ?")
                for key in instances {
                    try removal.bind(1, key)
                    try removal.run()
                }
            }
            try database.commit()
        } catch {
            try? database.rollback()
            throw error
        }
    }

    /// Brings the partitions' own files up to date where nobody else has them.
    private func settle(_ now: ContinuousClock.Instant, _ damage: inout SQLiteError?) throws {
        for (start, change) in changed where now - change.time >= Self.linkingTime {
            guard folder.contains(start: start) else {
                changed[start] = nil
                continue
            }
            guard Self.linkCount(of: folder.path(of: start)) == 1 else { continue }
            do {
                if try change.database.checkpoint(.truncate).isComplete { changed[start] = nil }
            } catch let failure as SQLiteError where failure.isCorrupt {
                changed[start] = nil
                damage = damage ?? failure
            }
        }
    }

    /// How many names a file has; 1 where the file system does not say.
    private static func linkCount(of path: String) -> Int {
        var facts = stat()
        return stat(path, &facts) == 0 ? Int(facts.st_nlink) : 1
    }
}

/// Reads a root instance and what it called, of the state or of a partition.
private let instancesBelowRoot = """
    SELECT processInstanceKey FROM process_instance WHERE processInstanceKey = ?1 UNION ALL \
    SELECT processInstanceKey FROM process_instance \
    WHERE rootProcessInstanceKey = ?1 AND parentProcessInstanceKey IS NOT NULL
    """

/// Finds instances in a partition: in its rows, and in those that are packed.
private struct PartitionReader {
    private let rows: Statement
    private let packs: (storage: PackStorage, select: Statement)?

    init(_ path: String, _ schema: Schema, vfs: String?) throws {
        rows = try HistorySchema.openReader(path, vfs: vfs).prepare(instancesBelowRoot)
        let database = try HistorySchema.openReader(path, vfs: vfs)
        // Whoever called others, or was called, is in the tables (`SQLiteState.takeEnded`).
        let select = "SELECT processInstanceKey FROM process_instance WHERE processInstanceKey = ?"
        packs = try PackStorage.laid(over: database, schema).map { ($0, try database.prepare(select)) }
    }

    /// Those of the roots that the partition has, and what they called.
    func instances(below roots: ArraySlice<Int64>) throws -> [Int64] {
        packs?.storage.beginSnapshot()
        var found: [Int64] = []
        for select in [rows, packs?.select].compactMap({ $0 }) {
            for root in roots {
                try select.bind(1, root)
                while try select.step() { found.append(select.int64(0)) }
                select.reset()
            }
        }
        return found
    }
}

/// What the saved state says of deleted instances.
private struct LiveReader {
    private let deletions: Statement
    private let presence: Statement

    init(_ live: StateFile) throws {
        let database = try live.openReader(cacheBytes: 1 << 20)
        deletions = try database.prepare(
            """
            SELECT deletionKey, processInstanceKey FROM deleted_instance WHERE deletionKey > ? \
            ORDER BY deletionKey LIMIT ?
            """
        )
        presence = try database.prepare(instancesBelowRoot)
    }

    /// Deletions in their order, up to the first whose instance has not left the state.
    func deletions(after key: Int64, limit: Int) throws -> [(key: Int64, instance: Int64)] {
        try deletions.bind(1, key)
        try deletions.bind(2, Int64(limit))
        var found: [(key: Int64, instance: Int64)] = []
        defer { deletions.reset() }
        while try deletions.step() {
            let instance = deletions.int64(1)
            if try isPresent(instance) { break }
            found.append((deletions.int64(0), instance))
        }
        return found
    }

    private func isPresent(_ instance: Int64) throws -> Bool {
        try presence.bind(1, instance)
        defer { presence.reset() }
        return try presence.step()
    }
}
