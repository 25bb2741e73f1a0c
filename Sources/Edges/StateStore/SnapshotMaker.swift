package import Identifiers
package import ProcessEngine
import SQLite

/// Makes snapshots of a group's state and history while both are in use. Blocks: from a thread of the caller's own.
package enum SnapshotMaker {
    /// What a copy of a state holds.
    package struct Summary: Hashable, Sendable {
        package var schemaLevel: Int64
        package var position: StatePosition
        package var membership: [UInt8]
        package var digest: StateDigest
    }

    /// Told after each piece how many bytes were copied since the last call. May wait, to leave the disk to others;
    /// ends the work by throwing.
    package typealias Pace = (_ bytes: Int) throws -> Void

    /// Makes a snapshot in an empty folder. Its files are not synced: a crash makes it garbage.
    ///
    /// The state comes first, then the history: what moves from one to the other meanwhile is in both, which readers
    /// and the archiver expect, and never in none. The history must be as far as that state: whoever gets both has no
    /// log from before. Partitions that are no longer written to are linked, not copied, if `mayLink`.
    /// - Parameter waitForHistory: called as long as the history is behind the state; waits a moment, or throws.
    /// - Throws: `SQLiteError`, `FolderError`, `StateStoreError`; the folder is to be removed then.
    package static func make(
        group: GroupID,
        from live: StateFile,
        history: HistoryFolder?,
        in folder: String,
        mayLink: Bool = true,
        pace: Pace = { _ in },
        waitForHistory: () throws -> Void = {
            throw StateStoreError(.gap, "Expected a history that is as far as the state, but got one that is behind")
        }
    ) throws -> SnapshotManifest {
        let check = RowCheck(live)
        let target = "\(folder)/\(StateFile.name)"
        let (summary, state) = try self.copyState(from: live, to: target, check, pace)
        var files = [state]
        if let history {
            if let damage = history.damages.first { throw damage }
            while try self.appliedIndex(of: history) < summary.position.appliedIndex { try waitForHistory() }
            for partition in history.partitions {
                let name = SnapshotFile.historyName(partition.start)
                let file = try self.copy(partition, of: history, to: folder, name, mayLink: mayLink, pace)
                if let file { files.append(file) }
            }
        }
        try check.finish()
        return SnapshotManifest(
            group: group,
            schemaLevel: summary.schemaLevel,
            position: summary.position,
            membership: summary.membership,
            digest: summary.digest,
            files: files
        )
    }

    private static func copyState(
        from live: StateFile,
        to target: String,
        _ check: RowCheck,
        _ pace: Pace
    ) throws -> (Summary, SnapshotFile) {
        let still = live.vfs == nil ? try StillCopy(path: live.path) : nil
        // Not before: it reads the state as it is now, and keeps the file from holding what comes after that.
        check.start()
        if let still {
            let summary = try self.summary(of: still.connection)
            if let file = try still.copy(to: target, StateFile.name, pace) { return (summary, file) }
        }
        let summary = try self.copyPages(of: live, to: StateFile(path: target, vfs: live.vfs), pace)
        return (summary, try SnapshotFile(name: StateFile.name, in: Folder.parent(of: target)))
    }

    static func summary(of reader: Database) throws -> Summary {
        let (position, content) = try PositionStatements.load(reader)
        return Summary(
            schemaLevel: try reader.userVersion(),
            position: position,
            membership: try MembershipRecord.load(reader),
            digest: StateDigest(content)
        )
    }

    /// Copies the database of a state, as one moment sees it, without the writer's noticing. The files may be on any
    /// registered file system, a simulated one too.
    /// - Throws: `SQLiteError`, `StateStoreError`.
    package static func copyDatabase(
        from live: StateFile,
        to target: StateFile,
        pace: Pace = { _ in }
    ) throws -> Summary {
        let summary = try self.copyPages(of: live, to: target, pace)
        try self.verify(target, summary.digest)
        return summary
    }

    private static func copyPages(of live: StateFile, to target: StateFile, _ pace: Pace) throws -> Summary {
        let reader = try live.openReader(cacheBytes: 1 << 20)
        try reader.begin(.deferred)
        let summary = try self.summary(of: reader)
        try self.copy(reader, to: target, pace)
        try reader.rollback()
        return summary
    }

    /// A state that is wrong must not spread: its own node finds out before another fetches it.
    private static func verify(_ copy: StateFile, _ digest: StateDigest) throws {
        let database = try Database(
            path: copy.path,
            options: DatabaseOptions(access: .readWrite, isExclusive: true, autocheckpointPages: 0, vfs: copy.vfs)
        )
        let found = try SQLiteState.recomputeDigest(database)
        guard found != digest else { return }
        throw StateStoreError(.otherRows, "Expected rows with digest \(digest) in the state, but got \(found)")
    }

    private static func copy(_ reader: Database, to target: StateFile, _ pace: Pace) throws {
        let pageBytes = Int(try reader.int64("PRAGMA page_size") ?? 4096)
        var known = 0
        try reader.copy(to: target.path, vfs: target.vfs) { done, _ in
            try pace((done - known) * pageBytes)
            known = done
        }
    }

    /// The last entry of the event stream that is durable.
    private static func appliedIndex(of history: HistoryFolder) throws -> LogIndex {
        guard let newest = history.partitions.last else { return 0 }
        let reader = try HistorySchema.openReader(history.path(of: newest.start), vfs: history.vfs)
        return LogIndex(UInt64(clamping: try HistorySchema.value(.appliedIndex, in: reader)))
    }

    /// - Returns: nil if the partition was dropped meanwhile.
    private static func copy(
        _ partition: HistoryFolder.Partition,
        of history: HistoryFolder,
        to folder: String,
        _ name: String,
        mayLink: Bool,
        _ pace: Pace
    ) throws -> SnapshotFile? {
        let source = history.path(of: partition.start)
        let path = "\(folder)/\(name)"
        let isWrittenTo = partition == history.partitions.last
        if mayLink, !isWrittenTo, try Folder.size(of: "\(source)-wal") ?? 0 == 0, Folder.link(source, as: path) {
            return try SnapshotFile(name: name, in: folder)
        }
        do {
            if history.vfs == nil, let file = try StillCopy(path: source)?.copy(to: path, name, pace) { return file }
            let reader = try HistorySchema.openReader(source, vfs: history.vfs)
            try reader.begin(.deferred)
            try self.copy(reader, to: StateFile(path: path, vfs: history.vfs), pace)
            try reader.rollback()
            return try SnapshotFile(name: name, in: folder)
        } catch {
            if history.contains(start: partition.start) { throw error }
            try Folder.remove(path)
            return nil
        }
    }
}
