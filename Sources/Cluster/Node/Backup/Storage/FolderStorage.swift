import Foundation
import Synchronization

/// Backups in a folder. Shared files are hard links, so each backup is complete by itself, and is renamed as a whole.
final class FolderStorage: BackupStorage {
    let root: String
    /// The folder of the node that writes; nil for reading.
    private let data: DataFolder?
    /// The last backups that got shared files. An older backup's archive needs the same ones as a new backup, and
    /// either may be first.
    private let recent = Mutex<[String]>([])

    init(root: String, data: DataFolder? = nil) {
        self.root = root
        self.data = data
    }

    var isLocal: Bool { true }

    /// The temporary folder for the backup that this node is writing or deleting.
    var partial: String { "\(String(data?.identity.directoryID ?? 0, radix: 16)).partial" }

    private var path: String { root.count > 1 ? String(root.dropLast()) : root.isEmpty ? "." : root }

    func names() throws -> [String] { try DataFolder.names(in: path) }

    func read(_ path: String, limit: Int) throws -> [UInt8]? {
        var facts = stat()
        let size = stat(root + path, &facts) == 0 ? facts.st_size : 0
        do {
            return try DataFolder.readFile(root + path, limit: min(limit, size))
        } catch {
            throw access(root + path, R_OK) == 0 ? BackupDamage(description: "\(error)") : error
        }
    }

    func list(_ folder: String) throws -> [String] {
        access(root + folder, F_OK) != 0 && errno == ENOENT ? [] : try DataFolder.names(in: root + folder)
    }

    func folders(in backup: String) throws -> [String] { try list(backup) }

    func begin(_ name: String) throws -> String {
        try make(root + partial)
        return partial
    }

    func write(_ bytes: [UInt8], to file: String, in backup: String) throws {
        try data?.checkReserve(writingTo: root + backup)
        let (folder, name) = try prepare(file, in: backup)
        try DataFolder.writeDurably(bytes, to: name, in: folder)
    }

    func writeShared(_ bytes: [UInt8], to file: String, in backup: String) throws {
        try write(bytes, to: file, in: backup)
        uncache("\(backup)/\(file)")
        remember(backup)
    }

    private func remember(_ backup: String) {
        recent.withLock { $0 = $0.filter { $0 != backup }.suffix(3) + [backup] }
    }

    func share(_ file: String, with backup: String, from earlier: String?, isSound: ([UInt8]) throws -> Bool) throws
        -> Bool
    {
        let target = "\(root)\(backup)/\(file)"
        if access(target, F_OK) == 0 { return true }
        func take(from source: String) throws -> Bool {
            guard let bytes = try? read("\(source)/\(file)", limit: BackupFiles.sharedLimit) else { return false }
            uncache("\(source)/\(file)")
            guard try isSound(bytes) else { return false }
            let folder = try prepare(file, in: backup).folder
            // Where the file system has no hard links, every backup is a full copy.
            guard link("\(root)\(source)/\(file)", target) == 0 else { return false }
            try sync(folder)
            return true
        }
        if let earlier, try take(from: earlier) { return true }
        // In this order, because the draft may be published at any moment.
        return try take(from: partial) || recent.withLock { $0 }.contains { try $0 != earlier && take(from: $0) }
    }

    /// `share` checks every file.
    func distrustSharedFiles() {}

    func publish(_ folder: String, as name: String) throws {
        remember(name)
        try move(folder, to: name)
    }

    func remove(_ name: String) throws {
        try removeLeftovers(keeping: [], sparesShared: false)
        try move(name, to: partial)
    }

    func removeLeftovers(keeping kept: [String], sparesShared: Bool) throws {
        if access(root + partial, F_OK) == 0 { try FileManager.default.removeItem(atPath: root + partial) }
    }

    /// Makes the folders on a file's path, but not the backup's own: a deleted backup must not reappear as a fragment.
    private func prepare(_ file: String, in backup: String) throws -> (folder: String, name: String) {
        let parts = file.split(separator: "/")
        var folder = root + backup
        for part in parts.dropLast() {
            try make("\(folder)/\(part)")
            // Also if it existed, because its maker may have crashed.
            try sync(folder)
            folder += "/\(part)"
        }
        return (folder, String(parts.last ?? ""))
    }

    private func make(_ folder: String) throws {
        guard mkdir(folder, 0o750) == 0 || errno == EEXIST else {
            throw NodeFailure("Cannot make the folder '\(folder)': \(DataFolder.lastError())")
        }
    }

    private func sync(_ folder: String) throws {
        guard DataFolder.syncFolder(folder) else {
            throw NodeFailure("Cannot sync '\(folder)': \(DataFolder.lastError())")
        }
    }

    private func move(_ name: String, to target: String) throws {
        guard rename(root + name, root + target) == 0 else {
            throw NodeFailure("Cannot rename '\(root)\(name)' to '\(target)': \(DataFolder.lastError())")
        }
        try sync(path)
    }

    /// A backup would push the node's data out of the page cache.
    private func uncache(_ path: String) {
        let descriptor = open(root + path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        close(descriptor)
    }
}
