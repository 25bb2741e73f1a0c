import Dispatch
import Foundation
import Glibc
import ReplicaCore
import StateStore
import Synchronization

/// The folder that receives a group's snapshots, one at a time. A partial download is kept and resumed, from any
/// sender, if the next manifest lists the same file with the same size and hash. All other files are deleted, including
/// those left by an earlier process.
final class IncomingFolder: Sendable {
    /// The disk has too little free space for a snapshot.
    struct InsufficientSpace: Error, CustomStringConvertible {
        let description: String
    }

    private struct State {
        /// The files of the current manifest, by name. They may be partly downloaded.
        var files: [String: SnapshotFile] = [:]
        /// The files that are complete and match their hash.
        var verified: Set<String> = []
        /// The state file whose rows were verified against the digest.
        var checked: SnapshotFile?
    }

    let path: String
    private let schema: Schema
    private let state = Mutex(State())

    init(path: String, schema: Schema) {
        self.path = path
        self.schema = schema
    }

    /// Prepares the folder for a manifest's files, and deletes all others.
    ///
    /// - Returns: how many of their bytes are already present.
    /// - Throws: `InsufficientSpace` if the rest would fill the disk, or an error of `FileManager`.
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

    /// Records a draft's file that was downloaded completely and hashed on the way.
    func arrived(_ file: SnapshotFile) {
        state.withLock { state in
            state.files[file.name] = file
            state.verified.insert(file.name)
        }
    }

    /// Switches from a draft to its final manifest. Partial downloads are assumed to belong to its files.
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
            description:
                "'\(path)' has only \(available >> 20) MiB free, too little for a snapshot of \(bytes >> 20) MiB and a "
                + "reserve. Free some space or enlarge the volume"
        )
    }

    private func size(of name: String) -> UInt64 {
        var facts = stat()
        return stat("\(path)/\(name)", &facts) == 0 ? UInt64(max(0, facts.st_size)) : 0
    }

    /// Whether the file is complete and verified.
    func has(_ file: SnapshotFile) -> Bool { state.withLock { $0.verified.contains(file.name) } }

    /// Verifies a downloaded file against its hash, and deletes it on a mismatch.
    ///
    /// - Parameter received: the size and hash computed during the download; nil if it was resumed.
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

    /// Verifies the rows of the downloaded state against the manifest.
    func checkRows(
        of manifest: SnapshotManifest,
        pacedBy copy: MoveThrottle.Copy? = nil,
        by check: @escaping SnapshotReceiver.Check
    ) async throws {
        let file = StateFile(path: "\(path)/\(StateFile.name)", schema: schema)
        do {
            try await offload { try check(file, manifest, { copy?.worked(for: $0) }) }
        } catch {
            // Force a fresh download when it is offered again.
            state.withLock { _ = $0.verified.remove(StateFile.name) }
            _ = unlink(file.path)
            throw error
        }
        state.withLock { $0.checked = manifest.files.first }
    }

    func areRowsChecked(of manifest: SnapshotManifest) -> Bool {
        state.withLock { $0.checked != nil && $0.checked == manifest.files.first }
    }

    func removeAll() {
        state.withLock { $0 = State() }
        try? FileManager.default.removeItem(atPath: path)
    }

    /// Resets the bookkeeping after the files were moved away.
    func forgetAll() { state.withLock { $0 = State() } }
}

/// A file being downloaded. Resumes an earlier partial download. Used by one download at a time.
final class IncomingFile: @unchecked Sendable {
    private let path: String
    private let expected: UInt64
    private let descriptor: Int32
    /// The number of bytes received.
    private(set) var size: UInt64 = 0
    /// The running hash; nil if the download was resumed.
    private var sum: SnapshotFileHasher?
    /// The bytes before this offset are synced, or being synced.
    private var synced: UInt64 = 0
    private static let syncedBytes: UInt64 = 8 << 20
    private let syncing = DispatchQueue(label: "snapshot-sync", qos: .utility)
    private let syncError = Atomic<Int32>(0)

    init(path: String, size expected: UInt64) throws {
        self.path = path
        self.expected = expected
        descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else {
            throw NodeFailure("Cannot write '\(path)': \(DataFolder.lastError())")
        }
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, facts.st_size >= 0 else {
            throw NodeFailure("Cannot read the size of '\(path)': \(DataFolder.lastError())")
        }
        size = UInt64(facts.st_size)
        if size == 0 { sum = SnapshotFileHasher() }
        synced = size
        guard size > expected else { return }
        guard ftruncate(descriptor, 0) == 0 else {
            throw NodeFailure("Cannot write '\(path)': \(DataFolder.lastError())")
        }
        size = 0
    }

    deinit {
        // No sync is pending, since it would retain `self`.
        if syncError.load(ordering: .relaxed) != 0 { unlink(path) }
        close(descriptor)
    }

    func append(_ bytes: [UInt8]) throws { try bytes.withUnsafeBytes { try append(piece: $0) } }

    func append(piece bytes: UnsafeRawBufferPointer) throws {
        guard size + UInt64(bytes.count) <= expected else {
            throw NodeFailure("More than the announced \(expected) bytes arrived for '\(path)'")
        }
        var written = 0
        while written < bytes.count {
            let count = write(descriptor, bytes.baseAddress?.advanced(by: written), bytes.count - written)
            guard count > 0 else {
                throw NodeFailure("Cannot write '\(path)': \(DataFolder.lastError())")
            }
            written += count
            size += UInt64(count)
        }
        sum?.add(bytes)
        guard size - synced >= Self.syncedBytes else { return }
        synced = size
        syncing.async { [self] in sync() }
    }

    /// Syncs during the download, so that little is left at the end. The kernel reports an error only once, so an error
    /// invalidates the whole file.
    private func sync() {
        if fdatasync(descriptor) != 0 { syncError.store(errno, ordering: .relaxed) }
    }

    /// The size and hash of the received bytes; nil if the download was resumed.
    func received(_ name: String) -> SnapshotFile? { sum.flatMap { $0.isValid ? $0.file(name) : nil } }

    /// Checks that the file is complete and that no sync has failed.
    func finish() throws {
        guard size == expected else {
            throw NodeFailure("\(size) bytes arrived for '\(path)' instead of \(expected)")
        }
        syncing.sync {}
        let error = syncError.load(ordering: .relaxed)
        guard error == 0 else {
            unlink(path)
            throw NodeFailure("Cannot write '\(path)': \(String(cString: strerror(error)))")
        }
    }
}
