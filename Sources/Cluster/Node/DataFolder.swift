import Basics
import Glibc
import RaftLog

/// Why a data folder cannot be used, and what to do.
package struct DataFolderError: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// The folder a node keeps everything in. Holds a lock on it as long as it lives: one process at a time.
///
/// ```
/// format           version of the layout
/// feature-level    once it has risen: see `FolderLevel`
/// keep-level       while an upgrade can be rolled back: see `KeptLevel`
/// identity         cluster, node and folder
/// cluster          only in a cluster: see `ClusterSettings`
/// peers            only in a cluster: see `PeerDirectories`
/// sites, promote   only in a cluster: see `SiteDirectory` and `SelfPromotion`
/// old-copy         once an old copy of a disk was noticed: see `OldCopy`
/// moved            while other members have new addresses: see `AddressMoves`
/// opening          while a single server becomes a cluster: see `ClusterOpening`
/// groups           only with several groups of instances: see `GroupCount`
/// released-<group> for a replica that has moved away: see `ReleaseMark`
/// lock             held by the running process
/// clock            when the node last ran: see `ClockFile`
/// crash            what was being executed, for the next start
/// log/             the Raft log of all groups
/// state/<group>/   the state of a group
/// history/<group>/ finished instances and the event stream
/// objects/         the content of large objects
/// ```
package final class DataFolder: Sendable {
    /// The format of a new folder. It becomes `FolderLevel.formatVersion` when the feature level rises.
    package static let formatVersion = 3

    /// The folder for files too numerous to sync at every start. Their writers must sync them.
    package static let bulkFolderName = "objects"

    package let path: String
    package let identity: FolderIdentity
    /// Whether the node created its log before this start. If so, the log must exist.
    let hasLog: Bool
    private let marks: Set<IdentityFile.Mark>
    private let lock: Int32

    /// Opens a folder, creating it if needed, and syncs its content before using it. A refused folder stays unchanged.
    package init(path: String) throws {
        self.path = path
        try DataFolder.check(path)
        try DataFolder.makeFolder(path)
        lock = try DataFolder.lockFolder(path)
        do {
            // Another process may have changed it before it was locked.
            try DataFolder.check(path)
            DataFolder.noteHolder(lock)
            try FolderSync.settle(path)
            try DataFolder.writeFormatIfMissing(path)
            let file = try DataFolder.readIdentity(path) ?? DataFolder.makeIdentity(path)
            identity = file.identity
            marks = file.marks
            hasLog = file.marks.contains(.log)
            for folder in ["log", "state", "history"] { try DataFolder.makeFolder("\(path)/\(folder)") }
        } catch {
            close(lock)
            throw error
        }
    }

    deinit { close(lock) }

    /// Durably records that the node has a log. Call it before the node sends its first vote or acknowledgement.
    func noteLog() throws {
        guard !hasLog else { return }
        let file = IdentityFile(identity, marks: marks.union([.log]))
        try DataFolder.writeDurably(file.text + "\n", to: IdentityFile.name, in: path)
    }

    /// The paths that must keep their inodes while the node runs.
    var place: FolderInodes {
        FolderInodes([path] + ["lock", "identity", "log", "log/lock", "state", "history"].map { "\(path)/\($0)" })
    }

    /// The available and total bytes of the file system.
    package func space() -> (available: UInt64, total: UInt64)? { Self.space(at: path) }

    /// The same for the file system of any path.
    package static func space(at path: String) -> (available: UInt64, total: UInt64)? {
        var facts = statvfs()
        guard statvfs(path, &facts) == 0 else { return nil }
        let block = UInt64(facts.f_frsize)
        return (UInt64(facts.f_bavail) * block, UInt64(facts.f_blocks) * block)
    }

    /// Creates a folder and its parents, durably.
    package static func makeFolder(_ path: String) throws {
        var partial = ""
        var above = path.hasPrefix("/") ? "/" : "."
        for part in path.split(separator: "/", omittingEmptySubsequences: false) {
            partial += part.isEmpty ? "/" : "\(part)/"
            defer { above = partial }
            if partial == "/" { continue }
            if mkdir(partial, 0o750) == 0 {
                // Best effort: the parent may not be readable.
                _ = syncFolder(above)
            } else if errno != EEXIST {
                throw DataFolderError("Cannot make the folder '\(partial)': \(lastError())")
            }
        }
    }

    package static func lockFolder(_ path: String) throws -> Int32 {
        let descriptor = open("\(path)/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else {
            throw DataFolderError("Cannot open '\(path)/lock': \(lastError()). Check its permissions")
        }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let owner = readText("\(path)/lock").map { " (process \($0))" } ?? ""
            close(descriptor)
            throw DataFolderError(
                "Another process uses the data folder '\(path)'\(owner). Stop that one, or give this one another "
                    + "folder with --data"
            )
        }
        return descriptor
    }

    /// Whether another process uses the folder now.
    package static func isLocked(_ path: String) -> Bool {
        let descriptor = open("\(path)/lock", O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return flock(descriptor, LOCK_SH | LOCK_NB) != 0
    }

    /// Writes the process id into the lock file, for the error message of other processes.
    package static func noteHolder(_ lock: Int32) {
        let text = "\(getpid())"
        _ = ftruncate(lock, 0)
        _ = text.withCString { pwrite(lock, $0, strlen($0), 0) }
    }
}

// MARK: - Checks

extension DataFolder {
    /// Throws if the folder cannot be opened. Changes nothing.
    static func check(_ path: String) throws {
        try checkFormat(path)
        guard let file = try readIdentity(path) else {
            try RestoreTarget.checkFinished(path)
            guard access("\(path)/\(ClusterSettings.fileName)", F_OK) != 0 else { throw interrupted(path) }
            try checkNew(path)
            return
        }
        if file.marks.contains(.cluster), access("\(path)/\(ClusterSettings.fileName)", F_OK) != 0 {
            throw DataFolderError(
                "The file 'cluster' is missing from '\(path)', the folder of a cluster's node. Restore it, or replace "
                    + "the node"
            )
        }
        try checkLog(path, file)
    }

    static func interrupted(_ path: String) -> DataFolderError {
        DataFolderError("The formatting of '\(path)' was interrupted. Run the same 'thalweg cluster' command again")
    }

    static func checkFormat(_ path: String) throws {
        guard access("\(path)/format", F_OK) == 0 || isFormatted(path) else { return }
        let text = readText("\(path)/format") ?? ""
        guard let version = Int(text), version > 0 else {
            throw DataFolderError(
                "'\(path)/format' has '\(text.prefix(32))' instead of a version number. Put the file back, or restore "
                    + "a backup"
            )
        }
        guard version <= FolderLevel.formatVersion else {
            throw DataFolderError(
                "The data folder '\(path)' has format \(version), which a newer version of Thalweg wrote. Start that "
                    + "version, or give another folder with --data. If there is none, the file 'format' is damaged: "
                    + "restore a backup."
            )
        }
        guard version >= formatVersion else {
            throw DataFolderError(
                "The data folder '\(path)' has format \(version), which an older version of Thalweg wrote. "
                    + (version == 1 ? "Run 'thalweg serve' on it once to import it." : "Start that version.")
            )
        }
    }

    /// A folder without an identity must be a new one.
    private static func checkNew(_ path: String) throws {
        let states = ["state/0", "state/1"].filter { access("\(path)/\($0)", F_OK) == 0 }
        for name in (SegmentRaftLog.isThere(in: "\(path)/log") ? ["log"] : []) + states {
            throw DataFolderError(
                "The file 'identity' is missing from '\(path)', which holds data ('\(name)'). Restore the whole folder "
                    + "from a backup, or give another folder with --data"
            )
        }
        try FolderOwner.checkEmpty(path)
    }

    /// A node that has lost its log must not start: it could contradict its own votes and acknowledgements.
    private static func checkLog(_ path: String, _ file: IdentityFile) throws {
        guard file.marks.contains(.log), !SegmentRaftLog.isThere(in: "\(path)/log") else { return }
        let what = "The log in '\(path)/log' is gone, and with it what this server acknowledged. "
        guard file.marks.contains(.cluster) else {
            throw DataFolderError(
                what
                    + "If a file system is not mounted there, mount it; else restore the whole folder from a backup, "
                    + "or give another folder with --data to start empty"
            )
        }
        let node = file.identity.nodeID
        throw DataFolderError(
            what
                + "Node \(node) may have voted and confirmed what it does not know any more, so it must not start. "
                + "If a file system is not mounted there, mount it; else remove the node ('thalweg cluster remove "
                + "\(node)') and let it join again, with an empty folder and under another id ('thalweg cluster join')"
        )
    }

    static func writeFormatIfMissing(_ path: String) throws {
        if access("\(path)/format", F_OK) != 0 { try writeDurably("\(formatVersion)\n", to: "format", in: path) }
    }

    // MARK: Identity

    /// The folder's identity; nil if it was never formatted.
    static func readIdentity(_ path: String) throws -> IdentityFile? {
        guard isFormatted(path) else { return nil }
        let text = readText("\(path)/\(IdentityFile.name)") ?? ""
        guard let file = IdentityFile(text: text) else {
            throw DataFolderError(
                "'\(path)/identity' has '\(text.prefix(80))' instead of a cluster, a node and a folder. Restore it "
                    + "from a backup"
            )
        }
        return file
    }

    /// Creates the identity of a new single server.
    private static func makeIdentity(_ path: String) throws -> IdentityFile {
        try writeIdentity(path, cluster: String(UInt64.random(in: 1 << 60 ... .max), radix: 16), node: 1, marks: [])
    }

    /// Writes a folder's permanent identity.
    @discardableResult
    static func writeIdentity(
        _ path: String,
        cluster: String,
        node: UInt64,
        marks: Set<IdentityFile.Mark>
    ) throws -> IdentityFile {
        var generator = SystemRandomNumberGenerator()
        let identity = FolderIdentity(clusterID: cluster, nodeID: node, directoryID: generator.next())
        let file = IdentityFile(identity, marks: marks)
        try writeDurably(file.text + "\n", to: IdentityFile.name, in: path)
        return file
    }

    /// Whether the folder has an identity, which formatting writes last.
    static func isFormatted(_ path: String) -> Bool { access("\(path)/\(IdentityFile.name)", F_OK) == 0 }
}
