import Dispatch
import Foundation
import Glibc
import ReplicaCore
import StateStore
import Synchronization

/// The folder in which a group's snapshots arrive. What has arrived of a file is kept as long as the next snapshot
/// names the same one, equal in size and hash: it is not fetched twice, nor from its beginning, whoever sends the
/// rest. What no manifest names goes. One snapshot at a time; what was here at the start of the process is gone.
final class IncomingFolder: Sendable {
    /// The disk has no room for a snapshot.
    struct InsufficientSpace: Error, CustomStringConvertible {
        let description: String
    }

    private struct State {
        /// Files of the present manifest of which something may be here, by name.
        var files: [String: SnapshotFile] = [:]
        /// Those that are here in full and were compared with their hash.
        var verified: Set<String> = []
        /// The state whose rows were compared with their digest.
        var checked: SnapshotFile?
    }

    let path: String
    private let schema: Schema
    private let state = Mutex(State())

    init(path: String, schema: Schema) {
        self.path = path
        self.schema = schema
    }

    /// Makes the folder ready for the files of a manifest, and removes all others.
    ///
    /// - Returns: how many bytes of them are here already.
    /// - Throws: `InsufficientSpace` if the rest would fill the disk; what `FileManager` throws.
    func prepare(for manifest: SnapshotManifest) throws -> UInt64 {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        let wanted = Dictionary(uniqueKeysWithValues: manifest.files.map { ($0.name, $0) })
        return try state.withLock { state in
            var bytes: UInt64 = 0
            for name in try FileManager.default.contentsOfDirectory(atPath: path) {
                if let file = wanted[name], state.files[name] == file {
                    bytes += min(size(of: name), file.byteCount)
                } else {
                    try FileManager.default.removeItem(atPath: "\(path)/\(name)")
                    state.verified.remove(name)
                }
            }
            state.files = wanted
            try checkRoom(for: manifest.totalBytes - bytes)
            return bytes
        }
    }

    /// A file of a draft is here in full, and was summed up on its way.
    func arrived(_ file: SnapshotFile) {
        state.withLock { state in
            state.files[file.name] = file
            state.verified.insert(file.name)
        }
    }

    /// The draft has become this manifest: the parts that have arrived are parts of its files, as far as anybody knows.
    func adopt(_ manifest: SnapshotManifest) {
        state.withLock { state in
            for file in manifest.files where !state.verified.contains(file.name) { state.files[file.name] = file }
        }
    }

    private func checkRoom(for bytes: UInt64) throws {
        guard let (available, total) = DataFolder.space(at: path),
            !SpaceLimit.admits(bytes, available: available, total: total)
        else { return }
        throw InsufficientSpace(
            description: "Expected room for a snapshot of \(bytes >> 20) MiB and a reserve in '\(path)', but only "
                + "\(available >> 20) MiB are free; free some space or enlarge the volume"
        )
    }

    private func size(of name: String) -> UInt64 {
        var facts = stat()
        return stat("\(path)/\(name)", &facts) == 0 ? UInt64(max(0, facts.st_size)) : 0
    }

    /// Whether the file is here in full, as the manifest has it.
    func has(_ file: SnapshotFile) -> Bool { state.withLock { $0.verified.contains(file.name) } }

    /// Compares a file that has arrived with its hash; one that differs is removed.
    ///
    /// - Parameter received: what was summed up on the way; nil if not all of it has passed by.
    /// - Throws: as `SnapshotInstaller.verify`.
    func verify(_ file: SnapshotFile, received: SnapshotFile? = nil) throws {
        do {
            if received != file { try SnapshotInstaller.verify(file, in: path) }
            state.withLock { _ = $0.verified.insert(file.name) }
        } catch {
            _ = unlink("\(path)/\(file.name)")
            throw error
        }
    }

    /// Compares the rows of the state that has arrived with what the manifest says of them.
    ///
    /// - Throws: what the check throws.
    func checkRows(
        of manifest: SnapshotManifest,
        pacedBy copy: MoveThrottle.Copy? = nil,
        by check: @escaping SnapshotReceiver.Check
    ) async throws {
        let file = StateFile(path: "\(path)/\(StateFile.name)", schema: schema)
        do {
            try await offload { try check(file, manifest, { copy?.worked(for: $0) }) }
        } catch {
            // Whoever offers it again must send it again.
            state.withLock { _ = $0.verified.remove(StateFile.name) }
            _ = unlink(file.path)
            throw error
        }
        state.withLock { $0.checked = manifest.files.first }
    }

    func areRowsChecked(of manifest: SnapshotManifest) -> Bool {
        state.withLock { $0.checked != nil && $0.checked == manifest.files.first }
    }

    /// Removes everything.
    func removeAll() {
        state.withLock { $0 = State() }
        try? FileManager.default.removeItem(atPath: path)
    }

    /// Somebody else has moved the files away.
    func forgetAll() { state.withLock { $0 = State() } }
}

/// A file that is being fetched; what an earlier download has left is gone on with. Used by one download at a time.
final class IncomingFile: @unchecked Sendable {
    private let path: String
    private let expected: UInt64
    private let descriptor: Int32
    /// Bytes that have arrived, in order from the beginning.
    private(set) var size: UInt64 = 0
    /// Of those bytes, unless some were here before.
    private var sum: SnapshotFileHasher?
    /// What comes before this is durable, or will be in a moment.
    private var synced: UInt64 = 0
    private static let syncedBytes: UInt64 = 8 << 20
    private let syncing = DispatchQueue(label: "snapshot-sync", qos: .utility)
    private let syncError = Atomic<Int32>(0)

    init(path: String, size expected: UInt64) throws {
        self.path = path
        self.expected = expected
        descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else {
            throw NodeFailure("Expected to write '\(path)', but got: \(DataFolder.lastError())")
        }
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, facts.st_size >= 0 else {
            throw NodeFailure("Expected the size of '\(path)', but got: \(DataFolder.lastError())")
        }
        size = UInt64(facts.st_size)
        if size == 0 { sum = SnapshotFileHasher() }
        synced = size
        guard size > expected else { return }
        guard ftruncate(descriptor, 0) == 0 else {
            throw NodeFailure("Expected to write '\(path)', but got: \(DataFolder.lastError())")
        }
        size = 0
    }

    deinit {
        // Nothing is syncing any more: that would hold on to this.
        if syncError.load(ordering: .relaxed) != 0 { unlink(path) }
        close(descriptor)
    }

    func append(_ bytes: [UInt8]) throws { try bytes.withUnsafeBytes { try append(piece: $0) } }

    func append(piece bytes: UnsafeRawBufferPointer) throws {
        guard size + UInt64(bytes.count) <= expected else {
            throw NodeFailure("Expected \(expected) bytes for '\(path)', but got more")
        }
        var written = 0
        while written < bytes.count {
            let count = write(descriptor, bytes.baseAddress?.advanced(by: written), bytes.count - written)
            guard count > 0 else {
                throw NodeFailure("Expected to write '\(path)', but got: \(DataFolder.lastError())")
            }
            written += count
            size += UInt64(count)
        }
        sum?.add(bytes)
        guard size - synced >= Self.syncedBytes else { return }
        synced = size
        syncing.async { [self] in sync() }
    }

    /// Makes durable what is here while more arrives, so that little is left to be done at the end. The disk tells of
    /// an error only once, so what is here is worth nothing after that.
    private func sync() {
        if fdatasync(descriptor) != 0 { syncError.store(errno, ordering: .relaxed) }
    }

    /// What has arrived, as its bytes say; nil if some were here before.
    func received(_ name: String) -> SnapshotFile? { sum.flatMap { $0.isValid ? $0.file(name) : nil } }

    /// Makes sure that all of it is there.
    func finish() throws {
        guard size == expected else {
            throw NodeFailure("Expected \(expected) bytes for '\(path)', but got \(size)")
        }
        syncing.sync {}
        let error = syncError.load(ordering: .relaxed)
        guard error == 0 else {
            unlink(path)
            throw NodeFailure("Expected to write '\(path)', but got: \(String(cString: strerror(error)))")
        }
    }
}
