import Glibc
import Node
import Objects
import System

/// Chunks as files, in a data folder. All calls block.
///
/// ```
/// objects/3f/3fa9…     a chunk, below the first two digits of its name
/// objects/incoming/    files that are being written
/// ```
struct ChunkFolder: Sendable {
    enum Content {
        case sound(ChunkBuffer)
        case absent
        /// It cannot be read, or its hash does not match its name.
        case damaged
    }

    static let name = DataFolder.bulkFolderName

    let path: String

    init(in parent: String) { path = "\(parent)/\(Self.name)" }

    var incoming: String { "\(path)/incoming" }

    /// It is made for the first chunk.
    var exists: Bool { access(path, F_OK) == 0 }

    func file(of chunk: ChunkName) -> String { "\(shelf(of: chunk))/\(chunk)" }
    private func shelf(of chunk: ChunkName) -> String { "\(path)/\(chunk.description.prefix(2))" }

    func has(_ chunk: ChunkName) -> Bool { access(file(of: chunk), F_OK) == 0 }

    /// 0 if it is not here.
    func size(of chunk: ChunkName) -> Int64 {
        var facts = stat()
        return stat(file(of: chunk), &facts) == 0 ? Int64(facts.st_size) : 0
    }

    /// Reads from the device, and leaves nothing in the system's cache: a large object would push the state out of it.
    ///
    /// - Parameter tag: the tag of the intact bytes, if it is known. Bytes that have it are not hashed.
    func read(_ chunk: ChunkName, tag: ChunkTag? = nil) throws -> Content {
        let descriptor = open(file(of: chunk), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return .absent }
            if errno == EIO { return .damaged }
            throw Self.failure("open", file(of: chunk))
        }
        defer { close(descriptor) }
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, facts.st_size <= ObjectLimits.chunkBytes else { return .damaged }
        let (size, bytes) = (facts.st_size, ChunkBufferPool.buffer(for: facts.st_size))
        // For file systems that cannot be read directly.
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        bytes.fill { room in
            Self.move(size, through: descriptor, isDirect: true) { done in
                Glibc.read(descriptor, room.baseAddress.map { $0 + done }, room.count - done)
            }
        }
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        return tag != nil && ChunkTag(of: bytes) == tag || bytes.name == chunk ? .sound(bytes) : .damaged
    }

    /// Repeats a read or a write until so many bytes are moved, or it fails.
    ///
    /// - Parameter isDirect: whether to bypass the system's cache, where the file system allows that.
    /// - Returns: how many were moved.
    private static func move(_ size: Int, through descriptor: Int32, isDirect: Bool, _ step: (_ done: Int) -> Int)
        -> Int
    {
        var (done, isDirect) = (0, isDirect && fcntl(descriptor, F_SETFL, __O_DIRECT) == 0)
        while done < size {
            let count = step(done)
            if count > 0 {
                done += count
            } else if count < 0, errno == EINVAL, isDirect {
                // What is left is not aligned as this disk needs it.
                guard fcntl(descriptor, F_SETFL, 0) == 0 else { break }
                isDirect = false
            } else if count == 0 || errno != EINTR {
                break
            }
        }
        return done
    }

    /// Durably, and in the place of whatever has the name. No file ever has a chunk's name before it is synced.
    func write(_ bytes: ChunkBuffer, as chunk: ChunkName, keepsCached: Bool = false) throws {
        for folder in [incoming, shelf(of: chunk)] where access(folder, F_OK) != 0 {
            // Not the folders above: a disk that is not mounted should not go unnoticed.
            for level in [path, folder] where mkdir(level, 0o750) != 0 && errno != EEXIST {
                throw Self.failure("make", level)
            }
        }
        do { try replace(chunk, with: bytes, keepsCached: keepsCached) } catch let error as StorageError {
            throw error.kind == .full ? BlobFailure.diskFull("\(error)") : .unavailable("\(error)")
        }
    }

    private func replace(_ chunk: ChunkName, with bytes: ChunkBuffer, keepsCached: Bool) throws {
        let draft = "\(incoming)/\(String(UInt64.random(in: 0 ... .max), radix: 16))"
        let replacement = try FileReplacement(of: file(of: chunk), draft: draft, mode: 0o640)
        defer { withExtendedLifetime(replacement) {} }
        let descriptor = replacement.descriptor
        let written = bytes.withBytes { all in
            Self.move(all.count, through: descriptor, isDirect: !keepsCached) { done in
                Glibc.write(descriptor, all.baseAddress.map { $0 + done }, all.count - done)
            }
        }
        guard written == bytes.count else { throw Self.failure("write", draft) }
        try replacement.commit()
        if !keepsCached { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
    }

    /// Syncs every folder on a chunk's path, because the writer may have crashed before doing so.
    func settle(_ chunk: ChunkName) throws {
        for folder in [shelf(of: chunk), path, "\(path)/.."] where !DataFolder.syncFolder(folder) {
            throw Self.failure("sync", folder)
        }
    }

    /// Takes a chunk out of the system's cache.
    func uncache(_ chunk: ChunkName) {
        let descriptor = open(file(of: chunk), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        close(descriptor)
    }

    func remove(_ chunk: ChunkName) { unlink(file(of: chunk)) }

    /// Deletes what an earlier process has left half written.
    func removeDrafts() {
        for name in (try? DataFolder.names(in: incoming)) ?? [] { unlink("\(incoming)/\(name)") }
    }

    func names() throws -> Set<ChunkName> {
        guard exists else { return [] }
        var names: Set<ChunkName> = []
        for shelf in try DataFolder.names(in: path) where shelf.utf8.count == 2 {
            names.formUnion(try DataFolder.names(in: "\(path)/\(shelf)").compactMap { ChunkName($0) })
        }
        return names
    }

    private static func failure(_ verb: String, _ path: String) -> BlobFailure {
        let isFull = errno == ENOSPC || errno == EDQUOT
        let text = "Cannot \(verb) '\(path)': \(DataFolder.lastError())"
        return isFull ? .diskFull(text) : .unavailable(text)
    }
}
