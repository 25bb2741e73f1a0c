package import Basics
import SQLite
import StateMachine

/// A point-in-time view of a group's state and history, held until they are copied. Both stay in use; the write-ahead
/// log of each file grows until its copy is made. All calls block.
///
/// The state is pinned first, then the history: what moves from one to the other in between is in both, which readers
/// and the archiver expect, and never in neither. The history must have reached that state, because the receiver has no
/// earlier log.
///
/// `@unchecked Sendable`: one thread may pin it and another copy it, but never two at a time.
package final class PinnedSnapshot: @unchecked Sendable {
    private let group: GroupID
    private let live: StateFile
    private let folder: String
    private let summary: SnapshotMaker.Summary
    /// In the order of the manifest. A file without a database is a link that is in the folder already.
    private var files: [(name: String, database: PinnedDatabase?)]

    /// - Parameters:
    ///   - folder: an empty one, for the copies. The caller must delete it after a failure.
    ///   - mayLink: whether partitions that are no longer written to are linked instead of copied.
    ///   - waitForHistory: called as long as the history is behind the state; waits a moment, or throws.
    /// - Throws: `SQLiteError`, `FolderError`, `StateStoreError`.
    package init(
        group: GroupID,
        from live: StateFile,
        history: HistoryFolder?,
        in folder: String,
        mayLink: Bool,
        waitForHistory: () throws -> Void
    ) throws {
        let state = try PinnedDatabase(path: live.path, vfs: live.vfs) { try live.openReader(cacheBytes: 1 << 20) }
        (self.group, self.live, self.folder) = (group, live, folder)
        summary = try SnapshotMaker.summary(of: state.connection)
        files = [(StateFile.name, state)]
        guard let history else { return }
        if let damage = history.damages.first { throw damage }
        while try Self.appliedIndex(of: history) < summary.position.appliedIndex { try waitForHistory() }
        // The newest first: a copy that lacks a deleted instance's rows must also lack the values in its events.
        for partition in history.partitions.reversed() { try pin(partition, of: history, mayLink: mayLink) }
        files[1...].reverse()
    }

    /// The last entry of the event stream that is durable.
    private static func appliedIndex(of history: HistoryFolder) throws -> LogIndex {
        guard let newest = history.partitions.last else { return 0 }
        let reader = try HistorySchema.openReader(history.path(of: newest.start), vfs: history.vfs)
        return LogIndex(UInt64(clamping: try HistorySchema.value(.appliedIndex, in: reader)))
    }

    private func pin(_ partition: HistoryFolder.Partition, of history: HistoryFolder, mayLink: Bool) throws {
        let (source, name) = (history.path(of: partition.start), SnapshotFile.historyName(partition.start))
        let isWrittenTo = partition == history.partitions.last
        if mayLink, !isWrittenTo, try Folder.size(of: "\(source)-wal") ?? 0 == 0,
            Folder.link(source, as: "\(folder)/\(name)")
        {
            return files.append((name, nil))
        }
        do {
            let database = try PinnedDatabase(path: source, vfs: history.vfs) {
                try HistorySchema.openReader(source, vfs: history.vfs)
            }
            files.append((name, database))
        } catch {
            // One that has expired meanwhile is left out.
            if history.contains(start: partition.start) { throw error }
        }
    }

    /// The manifest that `copy` will return, without the hashes. Each file with a size exists from now on and is only
    /// appended to, unless a damaged page forces it to be rewritten. A file of size 0 must not be read before `copy`
    /// has returned.
    ///
    /// - Throws: `SQLiteError`, `FolderError`.
    package func draft() throws -> SnapshotManifest {
        manifest(
            of: try files.map { name, database in
                let path = "\(folder)/\(name)"
                let size = try database.map { try $0.beginCopy(at: path) } ?? Folder.size(of: path)
                return SnapshotFile(name: name, byteCount: size ?? 0, hash: ContentHash())
            }
        )
    }

    /// Makes the files, once. They are not synced: a crash makes them garbage.
    ///
    /// - Parameter earlier: the folder of an earlier copy. Files that have not changed since become links to it.
    /// - Throws: `SQLiteError`, `FolderError`, `StateStoreError`, and what `pace` throws.
    package func copy(
        sharingWith earlier: String? = nil,
        pace: SnapshotMaker.Pace,
        rest: @escaping SnapshotMaker.Rest = { _ in }
    ) throws -> SnapshotManifest {
        defer { files = [] }
        // Not earlier: the check's read transaction would keep later changes from being checkpointed.
        let check = RowCheck(live, rest: rest)
        check.start()
        var copies: [SnapshotFile] = []
        while !files.isEmpty {
            // Release each database as soon as it is copied.
            let (name, database) = files.removeFirst()
            let copy = try database?.copy(to: folder, name, sharingWith: earlier, pace)
            copies.append(try copy ?? SnapshotFile(name: name, in: folder, pace: pace))
        }
        try check.finish()
        return manifest(of: copies)
    }

    private func manifest(of files: [SnapshotFile]) -> SnapshotManifest {
        SnapshotManifest(
            group: group,
            schemaLevel: summary.schemaLevel,
            position: summary.position,
            membership: summary.membership,
            digest: summary.digest,
            files: files
        )
    }
}

/// A database that is in use, as an open transaction sees it.
private struct PinnedDatabase {
    let connection: Database
    /// Nil if the file alone does not hold what the transaction sees.
    private let still: DatabaseFileCopy?
    private let vfs: String?

    init(path: String, vfs: String?, openReader: () throws -> Database) throws {
        self.vfs = vfs
        still = vfs == nil ? try DatabaseFileCopy(path: path) : nil
        connection = try still?.connection ?? openReader()
        guard still == nil else { return }
        try connection.begin(.deferred)
        // A transaction sees the moment of its first read.
        _ = try connection.int64("SELECT count(*) FROM sqlite_schema")
    }

    /// - Returns: the size that the copy will have; 0 if it is not written in order.
    func beginCopy(at target: String) throws -> UInt64 {
        guard let still else { return 0 }
        _ = try NewFile(path: target)
        return try still.byteCount()
    }

    func copy(to folder: String, _ name: String, sharingWith earlier: String?, _ pace: SnapshotMaker.Pace) throws
        -> SnapshotFile
    {
        let target = "\(folder)/\(name)"
        if let earlier, let file = try still?.link("\(earlier)/\(name)", as: target, name, pace) { return file }
        if let file = try still?.copy(to: target, name, pace) { return file }
        try SnapshotMaker.copyPages(of: connection, to: target, vfs: vfs, pace)
        try connection.rollback()
        return try SnapshotFile(name: name, in: folder)
    }
}
