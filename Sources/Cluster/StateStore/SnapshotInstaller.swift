import Basics
import SQLite
import StateMachine

/// Installs a received snapshot as a new generation. Blocks, so call it on a dedicated thread.
package enum SnapshotInstaller {
    /// Compares received files with their manifest.
    /// - Parameter folder: where they are, under the names of the manifest.
    /// - Throws: `StateStoreError` (`invalidSnapshot`) for a file that differs or is missing, `FolderError`.
    package static func verify(_ manifest: SnapshotManifest, in folder: String) throws {
        for file in manifest.files { try self.verify(file, in: folder) }
    }

    /// Like `verify(_:in:)`, for one file.
    package static func verify(_ file: SnapshotFile, in folder: String) throws {
        let size = try Folder.size(of: "\(folder)/\(file.name)")
        guard size == file.byteCount else {
            throw self.invalid("\(file.byteCount) bytes of '\(file.name)'", size.map { "\($0)" } ?? "no file")
        }
        guard try SnapshotFile(name: file.name, in: folder) == file else {
            throw self.invalid(
                "'\(file.name)' as it was sent",
                "other bytes: it was damaged on the way; fetch it again"
            )
        }
    }

    /// Durably installs verified files as the state and history of a generation, which `StateFolder.open` can then
    /// open. The generation in use is not touched. A crash leaves garbage that `StateFolder.removeAll(except:)`
    /// removes.
    /// - Parameters:
    ///   - incoming: the folder of the files, on the state's file system. They are moved out of it.
    ///   - generation: a new one. Leftovers of an earlier attempt are replaced.
    ///   - current: the generation in use.
    ///   - areRowsChecked: whether `check` has already passed.
    /// - Throws: `StateStoreError` (`invalidSnapshot`) if the database does not match the manifest, `FolderError`,
    ///   `SQLiteError`.
    package static func install(
        _ manifest: SnapshotManifest,
        from incoming: String,
        as generation: UInt64,
        current: UInt64,
        in folder: StateFolder,
        areRowsChecked: Bool = false,
        options: StateOptions = StateOptions()
    ) throws {
        guard generation > current else {
            throw self.invalid("a generation after \(current)", "\(generation)")
        }
        guard manifest.group == folder.group else {
            throw self.invalid("a snapshot of group \(folder.group)", "one of group \(manifest.group)")
        }
        let target = folder.path(of: generation)
        let state = StateFile(path: "\(incoming)/\(StateFile.name)", schema: folder.schema, vfs: options.vfs)
        if !areRowsChecked { try self.check(state, manifest) }
        try self.makeOwn(state, manifest)
        if folder.historyPath != nil { try self.checkHistory(manifest, in: incoming) }
        // The state goes last, so that a generation never exists without its history.
        if let historyPath = folder.historyPath {
            let history = HistoryFolder.path(in: historyPath, group: folder.group, generation: generation)
            let names = manifest.files.compactMap { file in
                SnapshotFile.historyStart(file.name).map { (file.name, "\($0).db") }
            }
            try self.place(names, from: incoming, at: history)
        }
        try self.place([(StateFile.name, StateFile.name)], from: incoming, at: target)
        try Folder.removeTree(incoming)
    }

    /// The history must reach the state's index, because the log that follows starts after it.
    private static func checkHistory(_ manifest: SnapshotManifest, in incoming: String) throws {
        let newest = manifest.files.compactMap { file in
            SnapshotFile.historyStart(file.name).map { (start: $0, name: file.name) }
        }.max { $0.start < $1.start }
        var index = LogIndex.zero
        if let newest {
            let reader = try HistorySchema.openReader("\(incoming)/\(newest.name)", vfs: nil)
            index = LogIndex(UInt64(clamping: try HistorySchema.value(.appliedIndex, in: reader)))
        }
        guard index >= manifest.position.appliedIndex else {
            throw self.invalid("a history up to entry \(manifest.position.appliedIndex)", "one up to entry \(index)")
        }
    }

    /// Moves files into a new folder, atomically and durably.
    private static func place(_ names: [(source: String, target: String)], from incoming: String, at path: String)
        throws
    {
        try Folder.removeTree(path)
        let unfinished = "\(path).new"
        try Folder.removeTree(unfinished)
        try Folder.make(unfinished)
        for (source, target) in names {
            try Folder.move("\(incoming)/\(source)", to: "\(unfinished)/\(target)")
            try Folder.synchronizeFile("\(unfinished)/\(target)")
        }
        try Folder.synchronize(unfinished)
        try Folder.move(unfinished, to: path)
        try Folder.synchronize(Folder.parent(of: path))
    }

    /// Checks a received database and marks all its content as durable, so the caller must sync the file before using
    /// it. Leaves no write-ahead file. Works on any registered file system, including a simulated one.
    /// - Throws: `StateStoreError` (`invalidSnapshot`) if it does not match the manifest, `SQLiteError`.
    package static func prepare(_ file: StateFile, as manifest: SnapshotManifest) throws {
        try self.check(file, manifest)
        try self.makeOwn(file, manifest)
    }

    private static func makeOwn(_ file: StateFile, _ manifest: SnapshotManifest) throws {
        let database = try Database(
            path: file.path,
            options: DatabaseOptions(
                access: .readWrite,
                cacheBytes: 1 << 20,
                isExclusive: true,
                autocheckpointPages: 0,
                vfs: file.vfs
            )
        )
        try database.begin()
        try PositionStatements(database).storeDurable(manifest.position.appliedIndex)
        try database.commit()
        let result = try database.checkpoint(.truncate)
        guard result.isComplete else {
            throw self.invalid("a state that nobody else uses", "one that is in use at '\(file.path)'")
        }
    }

    /// Compares a received database with its manifest, and its rows with their digest. Changes nothing.
    ///
    /// - Throws: `StateStoreError` (`invalidSnapshot`) if it is not what the manifest says, `SQLiteError`.
    package static func check(_ file: StateFile, _ manifest: SnapshotManifest, rest: SnapshotMaker.Rest = { _ in })
        throws
    {
        // Exclusive mode, so that no shared-memory file is created.
        let database = try Database(
            path: file.path,
            options: DatabaseOptions(access: .readWrite, isExclusive: true, autocheckpointPages: 0, vfs: file.vfs)
        )
        try database.execute("PRAGMA trusted_schema=OFF")
        try file.schema.check(database)
        let level = try database.userVersion()
        guard level == manifest.schemaLevel else {
            throw self.invalid("a state of schema level \(manifest.schemaLevel)", "level \(level)")
        }
        let members = try MembershipRecord.load(database)
        guard members == manifest.membership else {
            throw self.invalid("the members of the manifest", "\(members.count) other bytes")
        }
        let scan = try DigestScan(database, schema: file.schema)
        guard scan.position == manifest.position else {
            throw self.invalid("a state at \(manifest.position)", "\(scan.position)")
        }
        guard scan.expected == manifest.digest else {
            throw self.invalid("a state with digest \(manifest.digest)", "\(scan.expected)")
        }
        var found: StateDigest?
        while found == nil { found = try scan.advance(resting: rest) }
        guard let found, found == scan.expected else {
            throw self.invalid(
                "rows with digest \(scan.expected)",
                "\(found.map { "\($0)" } ?? "none"): the state of the node that sent it is damaged"
            )
        }
    }

    private static func invalid(_ expected: String, _ found: String) -> StateStoreError {
        StateStoreError(.invalidSnapshot, "The snapshot cannot be used: it must have \(expected), but has \(found)")
    }
}
