package import Basics
import SQLite
package import StateMachine

/// Makes snapshots of a group's state and history while both are in use. Blocks, so call it on a dedicated thread.
package enum SnapshotMaker {
    /// What a copy of a state holds.
    package struct Summary: Hashable, Sendable {
        package var schemaLevel: Int64
        package var position: StatePosition
        package var membership: [UInt8]
        package var digest: StateDigest
    }

    /// Called after each piece with the bytes copied since the last call. May wait to throttle the disk, or throw to
    /// cancel.
    package typealias Pace = (_ bytes: Int) throws -> Void
    /// Called while rows are checked, with the time that the last ones took. May wait to throttle the processor.
    package typealias Rest = @Sendable (_ worked: Duration) -> Void

    /// Pins a snapshot and copies it at once into an empty folder, with links where it can (`PinnedSnapshot`).
    ///
    /// - Parameters:
    ///   - onDraft: receives the draft manifest before the first byte is copied (`PinnedSnapshot.draft`).
    ///   - waitForHistory: called as long as the history is behind the state; waits a moment, or throws.
    /// - Throws: `SQLiteError`, `FolderError`, `StateStoreError`; the caller must then delete the folder.
    package static func make(
        group: GroupID,
        from live: StateFile,
        history: HistoryFolder?,
        in folder: String,
        pace: Pace = { _ in },
        rest: @escaping Rest = { _ in },
        onDraft: (SnapshotManifest) throws -> Void = { _ in },
        waitForHistory: () throws -> Void = {
            throw StateStoreError(.gap, "The history is behind the state")
        }
    ) throws -> SnapshotManifest {
        let pinned = try PinnedSnapshot(
            group: group,
            from: live,
            history: history,
            in: folder,
            mayLink: true,
            waitForHistory: waitForHistory
        )
        try onDraft(pinned.draft())
        return try pinned.copy(pace: pace, rest: rest)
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

    /// Copies a consistent view of a state's database, without blocking the writer. The files may be on any registered
    /// file system, a simulated one too.
    /// - Throws: `SQLiteError`, `StateStoreError`.
    package static func copyDatabase(
        from live: StateFile,
        to target: StateFile,
        pace: Pace = { _ in }
    ) throws -> Summary {
        let reader = try live.openReader(cacheBytes: 1 << 20)
        try reader.begin(.deferred)
        let summary = try self.summary(of: reader)
        try self.copyPages(of: reader, to: target.path, vfs: target.vfs, pace)
        try reader.rollback()
        try self.verify(target, summary.digest)
        return summary
    }

    /// Verifies the copy before another node fetches it, so that a wrong state does not spread.
    private static func verify(_ copy: StateFile, _ digest: StateDigest) throws {
        let database = try Database(
            path: copy.path,
            options: DatabaseOptions(access: .readWrite, isExclusive: true, autocheckpointPages: 0, vfs: copy.vfs)
        )
        let found = try SQLiteState.recomputeDigest(database, schema: copy.schema)
        guard found != digest else { return }
        throw StateStoreError(.otherRows, "The state's rows have the digest \(found) instead of \(digest)")
    }

    /// Copies what the open transaction of a connection sees, by SQLite's backup interface.
    static func copyPages(of reader: Database, to path: String, vfs: String?, _ pace: Pace) throws {
        let pageBytes = Int(try reader.int64("PRAGMA page_size") ?? 4096)
        var known = 0
        try reader.copy(to: path, vfs: vfs) { done, _ in
            try pace((done - known) * pageBytes)
            known = done
        }
    }
}
