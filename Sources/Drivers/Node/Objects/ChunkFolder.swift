import Gateway
import Glibc
import Objects

/// Chunks as files, in a data folder or a backup. All calls block.
///
/// ```
/// objects/3f/3fa9…     a chunk, below the first two digits of its name
/// objects/incoming/    files that are being written
/// ```
struct ChunkFolder: Sendable {
    enum Content {
        case sound([UInt8])
        case absent
        /// It cannot be read, or is not what its name says.
        case damaged
    }

    static let name = "objects"

    let path: String

    init(in parent: String) { path = "\(parent)/\(Self.name)" }

    var incoming: String { "\(path)/incoming" }

    /// It is made for the first chunk.
    var exists: Bool { access(path, F_OK) == 0 }

    func file(of chunk: ChunkName) -> String { "\(shelf(of: chunk))/\(chunk)" }
    private func shelf(of chunk: ChunkName) -> String { "\(path)/\(chunk.description.prefix(2))" }

    func has(_ chunk: ChunkName) -> Bool { access(file(of: chunk), F_OK) == 0 }

    /// - Parameter keepsCached: false reads from the device, and leaves nothing in the system's cache.
    func read(_ chunk: ChunkName, keepsCached: Bool = true) throws -> Content {
        let descriptor = open(file(of: chunk), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return .absent }
            if errno == EIO { return .damaged }
            throw Self.failure("open", file(of: chunk))
        }
        defer { close(descriptor) }
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, facts.st_size <= ObjectLimits.chunkBytes else { return .damaged }
        if !keepsCached { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
        let size = facts.st_size
        let bytes = [UInt8](unsafeUninitializedCapacity: size) { space, filled in
            while filled < size, let start = space.baseAddress {
                let count = Glibc.read(descriptor, start + filled, size - filled)
                if count > 0 { filled += count } else if count == 0 || errno != EINTR { return }
            }
        }
        if !keepsCached { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
        return ChunkName(of: bytes) == chunk ? .sound(bytes) : .damaged
    }

    /// Durably, and in the place of whatever has the name. No file ever has a chunk's name before it is synced.
    func write(_ bytes: [UInt8], as chunk: ChunkName, keepsCached: Bool = false) throws {
        for folder in [incoming, shelf(of: chunk)] where access(folder, F_OK) != 0 {
            // Not the folders above: a backup's disk that is not mounted should not go unnoticed.
            for level in [path, folder] where mkdir(level, 0o750) != 0 && errno != EEXIST {
                throw Self.failure("make", level)
            }
        }
        let draft = "\(incoming)/\(String(UInt64.random(in: 0 ... .max), radix: 16))"
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { throw Self.failure("create", draft) }
        defer {
            close(descriptor)
            unlink(draft)
        }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard count >= 0 || errno == EINTR else { throw Self.failure("write", draft) }
            rest = rest.dropFirst(max(0, count))
        }
        guard fsync(descriptor) == 0, rename(draft, file(of: chunk)) == 0 else { throw Self.failure("write", draft) }
        if !keepsCached { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
        guard DataFolder.syncFolder(shelf(of: chunk)) else { throw Self.failure("sync", shelf(of: chunk)) }
    }

    /// Makes the whole way to a chunk durable: whoever made a folder or gave the name may not have got that far.
    func settle(_ chunk: ChunkName) throws {
        for folder in [shelf(of: chunk), path, "\(path)/.."] where !DataFolder.syncFolder(folder) {
            throw Self.failure("sync", folder)
        }
    }

    func remove(_ chunk: ChunkName) { unlink(file(of: chunk)) }

    /// Deletes what an earlier process has left half written.
    func removeDrafts() {
        for name in (try? BackupFolder.names(in: incoming)) ?? [] { unlink("\(incoming)/\(name)") }
    }

    func names() throws -> Set<ChunkName> {
        guard exists else { return [] }
        var names: Set<ChunkName> = []
        for shelf in try BackupFolder.names(in: path) where shelf.utf8.count == 2 {
            names.formUnion(try BackupFolder.names(in: "\(path)/\(shelf)").compactMap { ChunkName($0) })
        }
        return names
    }

    private static func failure(_ verb: String, _ path: String) -> BlobFailure {
        let isFull = errno == ENOSPC || errno == EDQUOT
        let text = "Expected to \(verb) '\(path)', but got: \(DataFolder.lastError())"
        return isFull ? .diskFull(text) : .unavailable(text)
    }
}
