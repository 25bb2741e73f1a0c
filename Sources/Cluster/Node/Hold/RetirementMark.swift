import Basics
import FileStores
import Gateway
import JSON

/// The file of `--secrets-key-file`, among a node's options.
package struct SecretsKeyFile: Sendable {
    let path: String?

    package init(_ path: String?) { self.path = path }
}

/// Tells a cluster, through its backup location, that a restored copy has replaced it
/// (`docs/reference/backup-format.md`). All calls block.
struct RetirementMark {
    let clusterID: String
    let time: WallTime

    /// The keys that a cluster shares with its restored copies, and not with the storage.
    static func keys(of configuration: NodeConfiguration) throws -> [BackupKey] {
        let secrets = try configuration.options[SecretsKeyFile.self]?.path.map { try BackupKey.all(in: $0) }
        return (configuration.backups?.keys ?? []) + (secrets ?? [])
    }

    private static func path(of clusterID: String) -> String { "heartbeats/retired-\(clusterID)" }

    private func proof(by key: BackupKey) -> String {
        Digest.hexadecimal(key.conceal("\(Self.path(of: clusterID))@\(time.rawValue)"))
    }

    func write(to store: any FileStore, keys: [BackupKey]) throws {
        let content = JSONValue(members: [
            "retiredAt": .int(time.rawValue), "proofs": .array(keys.map { .string(proof(by: $0)) }),
        ])
        try store.replace(Self.path(of: clusterID), content.serialized())
    }

    /// Nil if there is none, or if the location cannot be read, which the backups report.
    ///
    /// - Throws: if it is damaged, or if this node has keys and none of them proves it.
    static func read(of clusterID: String, in store: any FileStore, _ configuration: NodeConfiguration) throws -> Self?
    {
        guard let bytes = try? store.read(path(of: clusterID)) else { return nil }
        guard let content = (try? JSONParser.parse(bytes))?.objectValue, let time = content["retiredAt"]?.int64Value
        else { throw NodeFailure("'\(path(of: clusterID))' is damaged") }
        let mark = Self(clusterID: clusterID, time: WallTime(time))
        let (keys, proofs) = (try keys(of: configuration), content["proofs"]?.arrayValue ?? [])
        guard keys.isEmpty || keys.contains(where: { proofs.contains(.string(mark.proof(by: $0))) }) else {
            throw NodeFailure("'\(path(of: clusterID))' was not made with a key of this cluster")
        }
        return mark
    }
}
