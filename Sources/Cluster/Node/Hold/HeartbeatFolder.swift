import BackupCore
import Basics
import FileStores
import Glibc
import JSON

/// The heartbeats in a backup location (`docs/reference/backup-format.md`). All calls block.
struct HeartbeatFolder: Sendable {
    /// A node that writes a heartbeat.
    struct Author {
        let clusterID: String
        let epoch: Int64
        let nodeID: UInt64

        var path: String { "\(HeartbeatFolder.name)/\(clusterID)-\(epoch)-\(nodeID)" }

        /// Only who has the backup key can make it.
        func proof(by key: BackupKey) -> String { Digest.hexadecimal(key.conceal(path)) }

        func mark(_ beat: BeatOrder.Beat, by key: BackupKey?) -> String {
            beat.text + (key.map { " " + Digest.hexadecimal($0.conceal("\(path)@\(beat.text)")) } ?? "")
        }
    }

    /// A restored cluster that watches its original.
    struct Copy {
        let clusterID: String
        let record: HoldRecord

        /// Once it has begun to work, a stray node without a quorum does not stop it. Nor does a later copy, or the
        /// two would stop and start together for ever.
        fileprivate func givesWay(to author: Author, _ beat: JSONObject) -> Bool {
            guard record.isProvisional else { return true }
            guard beat["hasLeader"]?.boolValue == true else { return false }
            return author.clusterID == record.originalID
                || (beat["restoredAt"]?.int64Value ?? 0, author.clusterID) < (record.restoredAt.rawValue, clusterID)
        }
    }

    private static let name = "heartbeats"

    private let location: String
    let store: any FileStore

    /// Touches nothing yet.
    init(_ location: String) throws {
        self.location = location
        store = try fileStore(at: location, for: .backup)
    }

    var isBucket: Bool { location.hasPrefix("s3://") }

    /// Whether no server has ever had a heartbeat in this folder, or its disk is not mounted.
    var isMissing: Bool { !isBucket && access("\(location)/\(Self.name)", F_OK) != 0 && errno == ENOENT }

    func write(
        _ beat: BeatOrder.Beat,
        of author: Author,
        interval: Duration,
        record: HoldRecord,
        hasLeader: Bool,
        key: BackupKey?
    ) throws {
        let content = JSONValue(members: [
            "beat": .string(author.mark(beat, by: key)),
            "everyMilliseconds": .int(interval.milliseconds),
            "hasLeader": .bool(hasLeader),
            "restoredFrom": record.originalID.map { .string($0) } ?? .null,
            "restoredAt": record.originalID == nil ? .null : .int(record.restoredAt.rawValue),
            "proof": key.map { .string(author.proof(by: $0)) } ?? .null,
        ])
        try store.replace(author.path, content.serialized())
    }

    func withdraw(_ author: Author) throws { try store.remove(author.path) }

    /// The heartbeats of a cluster, and of those that have replaced it through a restore.
    ///
    /// - Parameter copy: the restored cluster that asks, if it runs already.
    func beats(of clusterID: String, for copy: Copy? = nil) throws -> [String: OriginalWatch.Beat] {
        guard !isMissing else { throw StoreFailure("'\(location)/\(Self.name)' is missing. Mount its storage") }
        var beats: [String: OriginalWatch.Beat] = [:]
        for author in try authors() where author.clusterID != copy?.clusterID {
            guard let content = try read(author),
                author.clusterID == clusterID || content["restoredFrom"]?.stringValue == clusterID,
                copy?.givesWay(to: author, content) ?? true
            else { continue }
            beats[author.path] = OriginalWatch.Beat(content)
        }
        return beats
    }

    /// The epoch of a site that has taken over from a node's. With keys the storage is not trusted without proof.
    func takeover(from own: Author, keys: [BackupKey]) throws -> Int64? {
        let later = try authors().filter { $0.clusterID == own.clusterID && $0.epoch > own.epoch }
        let proven = try later.filter { author in
            guard !keys.isEmpty else { return true }
            let proof = try read(author)?["proof"]?.stringValue
            return keys.contains { author.proof(by: $0) == proof }
        }
        return proven.map(\.epoch).max()
    }

    /// Skips what an interrupted write has left.
    private func authors() throws -> [Author] {
        try store.list(Self.name).compactMap { name in
            let parts = name.split(separator: "-")
            guard parts.count == 3, let epoch = Int64(parts[1]), let node = UInt64(parts[2]) else { return nil }
            return Author(clusterID: String(parts[0]), epoch: epoch, nodeID: node)
        }
    }

    /// Nil if it was just withdrawn.
    func read(_ author: Author) throws -> JSONObject? {
        try store.read(author.path).map { (try? JSONParser.parse($0))?.objectValue ?? JSONObject() }
    }
}

extension OriginalWatch.Beat {
    init(_ content: JSONObject) {
        self.init(mark: content["beat"]?.stringValue ?? "", interval: content["everyMilliseconds"]?.int64Value ?? 0)
    }
}
