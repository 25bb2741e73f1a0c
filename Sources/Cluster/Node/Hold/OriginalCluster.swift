import BackupCore
package import Basics
import Gateway
import Glibc
import ProcessKit
import RaftCore
import ReplicaCore
import StateStore

/// What a restored cluster knows of the one that it replaces, beside its heartbeats (`docs/internals/backups.md`).
package struct OriginalCluster: Sendable {
    /// Lists the original's nodes, until the alarm channels have heard of its end. A trial has none.
    static let fileName = "original-nodes"

    package let clusterID: String
    package let restoredAt: WallTime
    private let folder: String

    /// Nil unless the cluster was restored.
    package init?(of hold: Hold, in folder: String) {
        let record = hold.file.record
        guard let clusterID = record.originalID else { return nil }
        (self.clusterID, restoredAt, self.folder) = (clusterID, record.restoredAt, folder)
    }

    /// Where `cluster setup --set-aside` puts the data of a machine's earlier node.
    package static func asideFolder(of data: String, clusterID: String) -> String { "\(data).old-\(clusterID)" }

    static func isSetAside(_ clusterID: String, beside data: String) -> Bool {
        access(asideFolder(of: data, clusterID: clusterID), F_OK) == 0
    }

    /// Exists if this machine was one of the original's.
    package var asideFolder: String { Self.asideFolder(of: folder, clusterID: clusterID) }

    // MARK: Alarms

    static func note(nodesOf backup: BackupFolder, in data: String) throws {
        let first = try backup.manifest.snapshots.first.map { try SnapshotManifest(encoded: $0) }
        let nodes = first.flatMap { try? Membership(decoding: $0.membership) }?.configuration.allMembers.sorted() ?? []
        try DataFolder.writeDurably(nodes.map { "\($0)" }.joined(separator: " ") + "\n", to: fileName, in: data)
    }

    /// Nil unless it is up to this node to clear the original's alarms. Blocks.
    package var unreportedNodes: [NodeID]? {
        let text = DataFolder.readText("\(folder)/\(Self.fileName)")
        return text?.split(whereSeparator: \.isWhitespace).compactMap { UInt64($0).map { NodeID($0) } }
    }

    package func forgetNodes() { unlink("\(folder)/\(Self.fileName)") }

    // MARK: Its other machines

    /// Whether a node that this machine's earlier one knew still listens. Its heartbeats may be on a disk of its own.
    /// Blocks.
    ///
    /// - Parameter members: of the restored cluster, which take over those addresses.
    func hasRunningNode(besides members: Membership) -> Bool {
        guard let settings = try? ClusterSettings.load(folder: asideFolder) else { return false }
        return MemberAddresses.read(in: asideFolder, settings).map(\.address).contains { address in
            !members.addresses.contains { NodeAddress($0.text) == address }
                && PortProbe.isListening(host: address.host, port: Int(address.port))
        }
    }
}

extension HoldService {
    /// Where the original's machines are set aside one after the other, the rest of them may well run, so the hold
    /// waits for them. Only until it first ends, because their addresses may be put to other uses.
    func awaitingOldMachines(_ verdict: OriginalWatch.Verdict) async -> OriginalWatch.Verdict {
        guard hold.file.record.cause == .restored, let original = OriginalCluster(of: hold, in: base.folder.path),
            OriginalCluster.isSetAside(original.clusterID, beside: base.folder.path)
        else { return verdict }
        guard verdict == .gone else { return .undecided }
        let members = base.groups.membership
        return (try? await offload { original.hasRunningNode(besides: members) }) == false ? .gone : .undecided
    }
}
