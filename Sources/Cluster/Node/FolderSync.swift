import Glibc
import System

/// Syncs the existing content of a data folder. An earlier process may have exited before syncing its files or their
/// folders, and nothing may be relied on while a power cut could still lose it.
enum FolderSync {
    /// Deeper than any path of the layout (`history/<group>/<generation>/<file>`).
    private static let depthLimit = 5

    /// Syncs all files and folders, which is cheap for clean ones.
    /// - Parameter keepsCached: false also evicts the files from the page cache.
    /// - Throws: `DataFolderError` if a sync fails.
    static func settle(_ folder: String, keepsCached: Bool = true) throws { try settle(folder, keepsCached, depth: 0) }

    private static func settle(_ path: String, _ keepsCached: Bool, depth: Int) throws {
        guard depth <= depthLimit else { return }
        let names: [String]
        do { names = try FileCalls.list(path).names } catch {
            // Not a folder of ours, such as `lost+found`.
            if error.number == EACCES, depth > 0 { return }
            throw DataFolderError("Cannot list the folder '\(path)': \(error)")
        }
        for name in names {
            if depth == 0, name == DataFolder.bulkFolderName { continue }
            var facts = stat()
            guard lstat("\(path)/\(name)", &facts) == 0 else { continue }
            switch facts.st_mode & S_IFMT {
            case S_IFDIR: try settle("\(path)/\(name)", keepsCached, depth: depth + 1)
            case S_IFREG: try synchronize("\(path)/\(name)", O_RDONLY, keepsCached: keepsCached)
            default: continue
            }
        }
        try synchronize(path, O_RDONLY | O_DIRECTORY)
    }

    private static func synchronize(_ path: String, _ flags: Int32, keepsCached: Bool = true) throws {
        let descriptor = open(path, flags | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == EACCES || errno == ENOENT { return }
            throw DataFolderError("Cannot open '\(path)': \(DataFolder.lastError())")
        }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else {
            throw DataFolderError(
                "Cannot make '\(path)' durable: \(DataFolder.lastError()). The device or its file system is failing; "
                    + "check the kernel log"
            )
        }
        if !keepsCached { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
    }
}
