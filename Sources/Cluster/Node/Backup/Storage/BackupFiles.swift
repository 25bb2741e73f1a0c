import BackupCore
import Basics
import Foundation
import StateStore
import Synchronization

/// The files of one backup, as they were before encryption (`docs/reference/backup-format.md`). All calls block.
///
/// A plain folder has every file as it is. In a bucket or with a key, snapshots are cut into *pieces*, and these and
/// the features' files are stored under hashed names.
package struct BackupFiles: Sendable {
    static let sharedLimit = 32 << 20
    private static let pieceBytes = 1 << 20
    private static let hashBytes = 32
    private static let writing = Mutex(())

    let storage: any BackupStorage
    /// Within the storage.
    let folder: String
    let key: BackupKey?
    let isInPieces: Bool
    /// The backup to share files with.
    var earlier: String?
    private let id: UInt64
    private let owner: UInt64

    init(_ storage: any BackupStorage, folder: String, of manifest: BackupManifest, key: BackupKey?) {
        (self.storage, self.folder, self.key) = (storage, folder, key)
        (id, owner, isInPieces) = (manifest.id, manifest.directoryID, manifest.isInPieces)
    }

    var path: String { storage.root + folder }

    // MARK: The backup's own files

    /// Nil if there is no such file.
    package func read(_ file: String, limit: Int) throws -> [UInt8]? {
        try read(at: "\(folder)/\(file)", context: context(of: file), limit: limit)
    }

    package func write(_ bytes: [UInt8], to file: String) throws {
        try storage.write(key?.seal(bytes, context: context(of: file)) ?? bytes, to: file, in: folder)
    }

    func missing(_ file: String) -> BackupDamage { BackupDamage(description: "'\(path)/\(file)' is missing") }

    /// Binds every other file to the manifest, which has the id.
    private func context(of file: String) -> String {
        file == BackupFolder.manifestName ? file : "\(String(id, radix: 16))/\(file)"
    }

    private func read(at path: String, context: String, limit: Int) throws -> [UInt8]? {
        guard let bytes = try storage.read(path, limit: limit + BackupKey.addedBytes) else { return nil }
        guard let key else { return bytes }
        guard let content = key.open(bytes, context: context) else { throw Self.changed(storage.root + path) }
        return content
    }

    static func changed(_ location: String) -> BackupDamage {
        BackupDamage(description: "'\(location)' is not what the backup wrote: it is damaged, truncated or replaced")
    }

    // MARK: Shared files

    /// Whether the backup has a shared file, or could take it from an earlier one.
    ///
    /// - Parameters:
    ///   - name: a relative path that never stands for other content.
    ///   - isSound: checks the earlier backup's copy.
    package func share(_ name: String, isSound: ([UInt8]) throws -> Bool) throws -> Bool {
        let file = sharedFile(name)
        return try storage.share(file, with: folder, from: earlier) { bytes in
            guard let key else { return try isSound(bytes) }
            return try key.open(bytes, context: file).map(isSound) ?? false
        }
    }

    /// A new backup and an older one's archive may both have found the file missing. Only the first stores it.
    package func writeShared(_ bytes: [UInt8], as name: String) throws {
        try Self.writing.withLock { _ in
            if try !share(name, isSound: { $0 == bytes }) { try store(bytes, as: name) }
        }
    }

    private func store(_ bytes: [UInt8], as name: String) throws {
        let file = sharedFile(name)
        try storage.writeShared(key?.seal(bytes, context: file) ?? bytes, to: file, in: folder)
    }

    /// Nil if it is missing or known to be damaged. Without a key, the caller has to check the content.
    package func readShared(_ name: String) throws -> [UInt8]? {
        do { return try readShared(name) { _ in true } } catch is BackupDamage { return nil }
    }

    private func readShared(_ name: String, isSound: ([UInt8]) -> Bool) throws -> [UInt8] {
        let file = sharedFile(name)
        // Both, so that a bucket can be copied to a folder, and the other way round.
        let places = ["\(folder)/\(file)", "\(BucketStorage.pool(of: owner))/\(file)"]
        let paths = storage.isLocal ? places : places.reversed()
        for path in paths {
            guard let bytes = try read(at: path, context: file, limit: Self.sharedLimit) else { continue }
            guard key != nil || isSound(bytes) else { throw Self.changed(storage.root + path) }
            return bytes
        }
        throw BackupDamage(description: "'\(storage.root)\(paths[0])' is missing")
    }

    private func sharedFile(_ name: String) -> String {
        guard isInPieces else { return name }
        let hash = Digest.hexadecimal(key?.conceal(name) ?? Digest.of(Array(name.utf8)))
        return "pieces/\(hash.prefix(2))/\(hash)"
    }

    // MARK: Snapshots

    /// Stores the pieces of a local file that the storage lacks, and the list of their hashes.
    func writePieces(of file: SnapshotFile, group: GroupID, from source: String, pace: BackupThrottle) throws {
        let (path, numbers) = ("\(source)/\(file.name)", Self.pieceNumbers(of: file))
        let pieces = ReadAhead(numbers) { number -> (bytes: [UInt8], hash: [UInt8]) in
            let handle = try FileHandle(forReadingFrom: URL(filePath: path))
            defer { try? handle.close() }
            try handle.seek(toOffset: UInt64(number * Self.pieceBytes))
            let bytes = try handle.read(upToCount: Self.pieceBytes)?.withUnsafeBytes { [UInt8]($0) } ?? []
            let hash = Digest.of(bytes)
            let name = Self.pieceName(number, of: file, group: group, hash: hash)
            // A piece in a folder is encrypted, and so sound if it opens.
            if try !share(name, isSound: { _ in true }) { try store(bytes, as: name) }
            return (bytes, hash)
        }
        var (hashes, sum) = ([UInt8](), SnapshotFileHasher())
        for _ in numbers {
            let (bytes, hash) = try pieces.next()
            hashes += hash
            bytes.withUnsafeBytes { sum.add($0) }
            try pace.copied(bytes.count, into: source)
        }
        guard sum.file(file.name) == file else { throw NodeFailure("'\(path)' has changed during the backup") }
        try write(hashes, to: "\(group)/\(file.name).pieces")
    }

    /// Reads a file of a group's snapshot, a piece at a time.
    func read(_ file: SnapshotFile, group: GroupID, _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
        guard isInPieces else {
            if storage.isLocal { return try file.read(in: "\(path)/\(group)", body) }
            throw NodeFailure("'\(path)' was written to a folder. Copy it to one, and restore it from there")
        }
        let (list, numbers) = ("\(group)/\(file.name).pieces", Self.pieceNumbers(of: file))
        guard let hashes = try read(list, limit: numbers.count * Self.hashBytes) else { throw missing(list) }
        guard hashes.count == numbers.count * Self.hashBytes else { throw Self.changed("\(path)/\(list)") }
        let pieces = ReadAhead(numbers) { number -> [UInt8] in
            let hash = Array(hashes.dropFirst(number * Self.hashBytes).prefix(Self.hashBytes))
            return try readShared(Self.pieceName(number, of: file, group: group, hash: hash)) { Digest.of($0) == hash }
        }
        for _ in numbers { try pieces.next().withUnsafeBytes(body) }
    }

    private static func pieceNumbers(of file: SnapshotFile) -> Range<Int> {
        0..<Int((file.byteCount + UInt64(pieceBytes - 1)) / UInt64(pieceBytes))
    }

    /// With its place, so that no two pieces of a backup have one name. Pages of a database never shift.
    private static func pieceName(_ number: Int, of file: SnapshotFile, group: GroupID, hash: [UInt8]) -> String {
        "\(group)/\(file.name)/\(number)/\(Digest.hexadecimal(hash))"
    }
}
