import BackupCore
import Basics
import ClusterCertificates
import StateMachine

/// A complete backup, in a folder or a bucket. All calls block.
///
/// ```
/// manifest            written last
/// options             those of `serve`: see `RecordedOptions`
/// timeline            which history it has: see `BackupOrigin`
/// abandoned           once an operator has chosen another history
/// <group>/            the group's snapshot: state.db and history-*.db
/// log/00000001 ...    the archived log
/// log-added/ ...      its continuation once groups were added
/// log-level-5/ ...    its continuation once the feature level has risen, which earlier releases must not replay
/// objects/ ...        the files of features: see `BackupContent`
/// ```
struct BackupFolder: Sendable {
    /// The backup is encrypted with a key that was not given.
    struct Locked: Error, CustomStringConvertible {
        let description: String
    }

    static let manifestName = "manifest"
    /// Separate from `log`, because earlier releases reject a chunk with more groups than the manifest. They cannot
    /// read a backup in pieces at all, so that has only `log`.
    private static let addedLogName = "log-added"
    private static let levelLogPrefix = "log-level-"

    let files: BackupFiles
    let manifest: BackupManifest

    var name: String { files.folder }
    var path: String { files.path }

    init(_ name: String, in storage: any BackupStorage, keys: [BackupKey]) throws {
        let path = "\(name)/\(Self.manifestName)"
        let location = storage.root + path
        guard var bytes = try storage.read(path, limit: BackupManifest.byteLimit) else {
            throw BackupDamage(description: "'\(location)' is missing")
        }
        let id = BackupKey.id(in: bytes)
        let key = keys.first { $0.id == id }
        if let key {
            guard let content = key.open(bytes, context: Self.manifestName) else { throw BackupFiles.changed(location) }
            bytes = content
        } else if let id {
            let advice =
                keys.isEmpty
                ? "Give --backup-key-file, or the recovery kit with --kit"
                : "The key file lacks that key. Add it on a new line, or use the newest recovery kit"
            throw Locked(description: "'\(location)' is encrypted with key \(id). \(advice)")
        }
        manifest = try Self.decode(location) { try BackupManifest(decoding: bytes) }
        files = BackupFiles(storage, folder: name, of: manifest, key: key)
    }

    /// An unencrypted backup in a folder.
    init(path: String) throws {
        let (root, name) = BackupRepository.split(path)
        try self.init(name, in: FolderStorage(root: root), keys: [])
    }

    /// The name of a new backup; names sort by time.
    static func name(at time: WallTime, node: NodeID) -> String {
        time.text.filter { $0 != ":" && $0 != "-" } + "-node\(node)"
    }

    static func isName(_ name: String) -> Bool { name.wholeMatch(of: /[0-9T.]+Z-node[0-9]+/) != nil }

    static func chunkName(_ number: Int64) -> String {
        String(repeating: "0", count: max(0, 8 - String(number).count)) + String(number)
    }

    static func chunkFile(_ number: Int64, isAdded: Bool = false, level: FeatureLevel? = nil) -> String {
        "\(level.map(logName) ?? (isAdded ? addedLogName : "log"))/\(chunkName(number))"
    }

    private static func logName(at level: FeatureLevel) -> String { "\(levelLogPrefix)\(level)" }

    /// The feature levels that the cluster has risen to while its log was archived here.
    func laterLevels() throws -> [FeatureLevel] {
        try files.storage.folders(in: name).filter { $0.hasPrefix(Self.levelLogPrefix) }
            .compactMap { UInt32($0.dropFirst(Self.levelLogPrefix.count)) }.map { FeatureLevel($0) }
    }

    /// - Parameter supported: leaves out the log of higher feature levels.
    func lastChunkNumber(upTo supported: FeatureLevel = FeatureLevel(.max)) throws -> Int64 {
        var folders = files.isInPieces ? ["log"] : ["log", Self.addedLogName]
        folders += try laterLevels().filter { $0 <= supported }.map(Self.logName)
        let names = try folders.flatMap { try files.storage.list("\(name)/\($0)") }
        return max(1, manifest.chunkCount, names.compactMap { Int64($0) }.max() ?? 0)
    }

    func chunk(_ number: Int64) throws -> LogChunk {
        for isAdded in files.isInPieces ? [false] : [true, false] {
            if let chunk = try chunk(number, in: Self.chunkFile(number, isAdded: isAdded)) { return chunk }
        }
        for level in try laterLevels() {
            if let chunk = try chunk(number, in: Self.chunkFile(number, level: level)) { return chunk }
        }
        throw files.missing(Self.chunkFile(number))
    }

    private func chunk(_ number: Int64, in file: String) throws -> LogChunk? {
        guard let bytes = try files.read(file, limit: LogChunk.byteLimit) else { return nil }
        return try Self.decode("\(path)/\(file)") {
            let chunk = try LogChunk(decoding: bytes)
            guard chunk.backup == manifest.id, chunk.number == number else {
                throw NodeFailure("The file is not part \(number) of this backup's log")
            }
            return chunk
        }
    }

    /// The chunks from the first to `last`.
    func chunks(through last: Int64) -> ReadAhead<Int64, LogChunk> {
        ReadAhead(stride(from: 1, through: last, by: 1)) { try chunk($0) }
    }

    /// Nil for a backup of a release that recorded none.
    func options() throws -> RecordedOptions? {
        try files.read(RecordedOptions.fileName, limit: 4 << 20).map { bytes in
            try Self.decode("\(path)/\(RecordedOptions.fileName)") { try RecordedOptions(decoding: bytes) }
        }
    }

    /// The latest time that can be restored.
    func reach() throws -> WallTime { try chunk(lastChunkNumber()).time }

    static func decode<Value>(_ location: String, _ body: () throws -> Value) throws -> Value {
        do { return try body() } catch { throw BackupDamage(description: "\(error) (in '\(location)')") }
    }
}

extension WallTime {
    /// Like `2027-11-22T03:39:24.120Z`.
    var text: String { "\(UTCTime.text(rawValue / 1_000).dropLast()).\(String(1_000 + rawValue % 1_000).suffix(3))Z" }
}
