import BackupCore
import ClusterCertificates
import Foundation
import Identifiers

/// A complete backup on disk. All calls block.
///
/// ```
/// manifest            written last
/// options             those of `serve`: see `RecordedOptions`
/// <group>/            the group's snapshot: state.db and history-*.db
/// log/00000001 ...    the archived log
/// log-added/ ...      its continuation once groups were added
/// objects/ ...        the files of features: see `BackupContent`
/// ```
struct BackupFolder: Sendable {
    static let manifestName = "manifest"
    /// Separate from `log`, because earlier releases reject a chunk with more groups than the manifest.
    static let addedLogName = "log-added"

    let path: String
    let manifest: BackupManifest

    var name: String { String(path.split(separator: "/").last ?? "") }

    init(path: String) throws {
        self.path = path
        let file = "\(path)/\(Self.manifestName)"
        manifest = try Self.read(file, limit: BackupManifest.byteLimit) { try BackupManifest(decoding: $0) }
    }

    /// The name of a new backup; names sort by time.
    static func name(at time: WallTime, node: NodeID) -> String {
        time.text.filter { $0 != ":" && $0 != "-" } + "-node\(node)"
    }

    static func chunkName(_ number: Int64) -> String {
        String(repeating: "0", count: max(0, 8 - String(number).count)) + String(number)
    }

    func lastChunkNumber() throws -> Int64 {
        var names = try DataFolder.names(in: "\(path)/log")
        let added = "\(path)/\(Self.addedLogName)"
        if access(added, F_OK) == 0 { names += try DataFolder.names(in: added) }
        return max(1, manifest.chunkCount, names.compactMap { Int64($0) }.max() ?? 0)
    }

    func chunk(_ number: Int64) throws -> LogChunk {
        let name = Self.chunkName(number)
        let added = "\(path)/\(Self.addedLogName)/\(name)"
        let file = access(added, F_OK) == 0 ? added : "\(path)/log/\(name)"
        return try Self.read(file, limit: LogChunk.byteLimit) { bytes in
            let chunk = try LogChunk(decoding: bytes)
            guard chunk.backup == manifest.id, chunk.number == number else {
                throw NodeFailure("The file is not part \(number) of this backup's log")
            }
            return chunk
        }
    }

    /// Nil for a backup of a release that recorded none.
    func options() throws -> RecordedOptions? {
        let file = "\(path)/\(RecordedOptions.fileName)"
        guard access(file, F_OK) == 0 else { return nil }
        return try Self.read(file, limit: 4 << 20) { try RecordedOptions(decoding: $0) }
    }

    private static func read<Value>(_ path: String, limit: Int, _ decode: ([UInt8]) throws -> Value) throws -> Value {
        var facts = stat()
        guard stat(path, &facts) == 0, let bytes = try DataFolder.readFile(path, limit: min(limit, facts.st_size))
        else { throw NodeFailure("Cannot read '\(path)': \(DataFolder.lastError())") }
        do { return try decode(bytes) } catch { throw NodeFailure("\(error) (in '\(path)')") }
    }

    /// Returns the backup at `path`, or all backups inside it, oldest first, and the errors of unreadable ones.
    static func all(at path: String) throws -> (sound: [BackupFolder], faults: [String]) {
        let names = try DataFolder.names(in: path)
        if names.contains(manifestName) { return ([try BackupFolder(path: path)], []) }
        var (sound, faults) = ([BackupFolder](), [String]())
        for name in names where name.wholeMatch(of: /[0-9T.]+Z-node[0-9]+/) != nil {
            do { sound.append(try BackupFolder(path: "\(path)/\(name)")) } catch { faults.append("\(error)") }
        }
        return (sound.sorted { $0.manifest.time < $1.manifest.time }, faults)
    }

    /// The backup to restore. Never guesses: the operator has to name one if some are damaged or of other clusters.
    static func choose(at path: String, until: WallTime?) throws -> BackupFolder {
        let (backups, faults) = try all(at: path)
        let advice = "name the folder of one backup (see 'thalweg backup list \(path)')"
        if let fault = faults.first { throw NodeFailure("\(fault); \(advice)") }
        guard let oldest = backups.first else { throw NodeFailure("There is no backup in '\(path)'") }
        let clusters = Set(backups.map(\.manifest.clusterID)).sorted()
        guard clusters.count == 1 else {
            throw NodeFailure(
                "'\(path)' has backups of several clusters, \(clusters.joined(separator: " and ")); "
                    + advice
            )
        }
        let limit = until ?? .max
        // Several nodes may write here. Of the newest backup of each, take the one whose log reaches furthest.
        var nodes: Set<UInt64> = []
        let candidates = backups.reversed().filter {
            $0.manifest.time <= limit && nodes.insert($0.manifest.directoryID).inserted
        }
        let reaches = candidates.map { backup in
            (backup: backup, time: try? min(limit, backup.reach()))
        }
        guard let newest = reaches.first else {
            throw NodeFailure(
                "The oldest backup was taken at \(oldest.manifest.time.text), so nothing can be restored as of "
                    + limit.text
            )
        }
        guard newest.time != nil else { return newest.backup }
        let furthest = reaches.compactMap(\.time).max()
        return (reaches.first { $0.time == furthest } ?? newest).backup
    }

    /// The latest time that can be restored.
    func reach() throws -> WallTime { try chunk(lastChunkNumber()).time }
}

extension WallTime {
    /// Like `2027-11-22T03:39:24.120Z`.
    var text: String { "\(UTCTime.text(rawValue / 1_000).dropLast()).\(String(1_000 + rawValue % 1_000).suffix(3))Z" }
}
