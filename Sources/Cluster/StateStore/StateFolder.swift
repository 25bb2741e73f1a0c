package import Basics
import SQLite

/// The generations of a group's state: `state/<group>/<generation>/state.db`, and the history that belongs to each,
/// `history/<group>/<generation>/`. A group begins with generation 0; a received snapshot becomes the next one.
///
/// Which generation is in use is not stored here: the group's log knows, and changes it together with the snapshot it
/// belongs to. So the folders of a new generation are put in place before, whole and durable, and the old one stays as
/// it is; whatever the log does not name is garbage, which `removeAll(except:)` deletes at the next start.
///
/// ```
/// state/1/0/state.db        in use
/// state/1/1/state.db        installed; in use once the log says so
/// state/1/incoming/         files that are being received
/// state/1/outgoing-7/       files that are being sent
/// state/1/1.new/            half made
/// state/1/garbage/          half removed
/// ```
package struct StateFolder: Hashable, Sendable {
    package let group: GroupID
    package let schema: Schema
    /// The folder of the group.
    package let path: String
    /// The history folder of the data folder; nil for a group without history.
    package let historyPath: String?

    /// Makes the folders that are missing.
    /// - Parameters:
    ///   - path: the state folder of the data folder, which exists; each group has a folder in it.
    ///   - historyPath: the history folder of the data folder, which exists; nil for a group without history.
    /// - Throws: `FolderError`.
    package init(path: String, historyPath: String?, group: GroupID, schema: Schema) throws {
        self.group = group
        self.schema = schema
        self.path = "\(path)/\(group)"
        self.historyPath = historyPath
        try Folder.make(self.path)
        if let historyPath { try Folder.make("\(historyPath)/\(group)") }
    }

    package func path(of generation: UInt64) -> String { "\(self.path)/\(generation)" }

    /// Names the database of a generation.
    package func file(of generation: UInt64, vfs: String? = nil) -> StateFile {
        StateFile(path: "\(self.path(of: generation))/\(StateFile.name)", schema: self.schema, vfs: vfs)
    }

    /// Opens the state of a generation.
    /// - Parameter mayCreate: whether to create a missing state. True only if the group's log is new too; otherwise an
    ///   empty state would hide a lost one.
    /// - Throws: `StateStoreError` (`missing`) if there is none, and as `SQLiteState.init`.
    package func open(_ generation: UInt64, mayCreate: Bool, options: StateOptions = StateOptions()) throws
        -> SQLiteState
    {
        let folder = self.path(of: generation)
        if mayCreate { try Folder.make(folder) }
        let path = self.file(of: generation).path
        // An empty file would become a new state, and SQLite would delete its write-ahead file.
        guard try mayCreate || Folder.size(of: path) ?? 0 > 0 else {
            throw StateStoreError(
                .missing,
                "The state of group \(self.group) is missing at '\(path)'. The data folder is not complete"
            )
        }
        return try SQLiteState(folder: folder, schema: self.schema, options: options)
    }

    /// Opens the history of a generation, creating it if needed; nil for a group without history.
    /// - Parameter step: the step that the state has recorded (`SQLiteState.historyStep`).
    /// - Throws: as `HistoryFolder.init`.
    package func openHistory(_ generation: UInt64, step: Int64 = 0) throws -> HistoryFolder? {
        try self.historyPath.map { path in
            try HistoryFolder(path: path, group: self.group, schema: self.schema, generation: generation, step: step)
        }
    }

    /// The step that a generation's history must have reached; 0 if there is no state yet.
    /// - Throws: `SQLiteError`, `StateStoreError` for a state that cannot be read.
    package func historyStep(of generation: UInt64) throws -> Int64 {
        let file = self.file(of: generation)
        guard try Folder.size(of: file.path) ?? 0 > 0 else { return 0 }
        let reader = try Database(path: file.path, options: DatabaseOptions(access: .readOnly, cacheBytes: 64 << 10))
        guard try reader.int64("SELECT count(*) FROM sqlite_schema WHERE name = 'store_property'") == 1 else {
            return 0
        }
        return try PositionStatements.loadHistoryStep(reader)
    }

    /// The existing generations, in ascending order.
    package func generations() throws -> [UInt64] { try Folder.names(in: self.path).compactMap { UInt64($0) }.sorted() }

    /// Deletes all other generations, and unfinished transfers. Called at start and after a change of generation. Open
    /// connections to the old one can still read; new ones fail.
    /// - Throws: `FolderError`.
    package func removeAll(except current: UInt64) throws {
        try Self.remove(in: self.path, except: current)
        if let historyPath { try Self.remove(in: "\(historyPath)/\(self.group)", except: current) }
    }

    private static func remove(in folder: String, except current: UInt64) throws {
        let garbage = "\(folder)/garbage"
        try Folder.removeTree(garbage)
        for name in try Folder.names(in: folder) where name != "\(current)" {
            // All files lose their paths at once. Otherwise a late reader could open a database whose write-ahead file
            // is gone, and SQLite would make an empty one. A full disk may refuse the new name.
            let path = "\(folder)/\(name)"
            let isMoved = (try? Folder.move(path, to: garbage)) != nil
            try Folder.removeTree(isMoved ? garbage : path)
        }
        try Folder.synchronize(folder)
    }

    /// The folder for files that are received, which another call empties: one transfer at a time.
    /// - Throws: `FolderError`.
    package func makeIncoming() throws -> String { try self.makeEmpty("incoming") }

    /// A folder for files that are sent. The number distinguishes concurrent ones; the caller removes it (`remove`).
    /// - Throws: `FolderError`.
    package func makeOutgoing(_ number: UInt64) throws -> String { try self.makeEmpty("outgoing-\(number)") }

    package func removeIncoming() throws { try Folder.removeTree("\(self.path)/incoming") }
    package func removeOutgoing(_ number: UInt64) throws { try Folder.removeTree("\(self.path)/outgoing-\(number)") }

    private func makeEmpty(_ name: String) throws -> String {
        let folder = "\(self.path)/\(name)"
        try Folder.removeTree(folder)
        try Folder.make(folder)
        return folder
    }
}
