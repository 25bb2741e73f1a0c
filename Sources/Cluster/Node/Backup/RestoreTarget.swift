import Basics
import Foundation
import Gateway
import InstanceRecords
import JSON
import RaftCore
import RaftLog
import ReplicaCore
import StateMachine
import StateStore

/// The data folder that a restore fills. It gets its identity last, so no server starts from half a restore.
final class RestoreTarget: Sendable {
    /// Present while a restore is unfinished. Only then may the folder's content be thrown away.
    static let markerName = "restoring"
    private static let ownNames = [
        "state", "history", "log", "salvage", "format", "feature-level", "groups", "cluster", "hold",
        OriginalCluster.fileName,
    ]

    let path: String
    private let lock: Int32
    private let contentNames: [String]

    init(path: String, _ installation: Installation) throws {
        contentNames = installation.backupContents.map(\.folderName)
        try Self.checkEmpty(path)
        try DataFolder.makeFolder(path)
        self.path = path
        lock = try DataFolder.lockFolder(path)
        // Another process may have used it before it was locked.
        try Self.checkEmpty(path)
        discard()
        try DataFolder.writeDurably("", to: Self.markerName, in: path)
        for name in ["log", "state", "history"] { try DataFolder.makeFolder("\(path)/\(name)") }
    }

    deinit { close(lock) }

    private static func checkEmpty(_ path: String) throws {
        guard access(path, F_OK) == 0 else { return }
        let names = try DataFolder.names(in: path).filter { $0 != "lost+found" && $0 != "lock" }
        guard let name = names.first, DataFolder.isFormatted(path) || !names.contains(markerName) else { return }
        throw NodeFailure(
            "The data folder '\(path)' is not empty: it contains '\(name)'. Nothing is ever overwritten, so move it "
                + "away or give another folder with --data"
        )
    }

    /// Prevents a server from starting in the folder of an unfinished restore.
    static func checkFinished(_ path: String) throws {
        guard access("\(path)/\(markerName)", F_OK) == 0 else { return }
        throw DataFolderError(
            "The restore into '\(path)' did not finish. Run it again, or delete the folder"
        )
    }

    /// Frees the space of an unfinished restore. The marker stays, so that no empty server starts here by mistake.
    func discard() {
        guard !DataFolder.isFormatted(path) else { return }
        for name in Self.ownNames + contentNames { try? FileManager.default.removeItem(atPath: "\(path)/\(name)") }
    }

    /// Turns the folder into a single server or the first node of a new cluster.
    func finish(
        _ groups: [RestoredGroup],
        as cluster: ClusterSettings?,
        with returning: ReturningNodes = ReturningNodes(),
        noting report: inout JSONObject
    ) throws {
        let identity = FolderIdentity(
            clusterID: cluster?.clusterID ?? String(UInt64.random(in: 1 << 60 ... .max), radix: 16),
            nodeID: cluster?.nodeID ?? 1,
            directoryID: .random(in: 0 ... .max)
        )
        let node = NodeID(identity.nodeID)
        let members = Membership(
            configuration: ClusterConfiguration(voters: [node]),
            addresses: cluster.map { [.init(node: node, text: $0.address.description)] } ?? []
        )
        let all = Membership(
            configuration: ClusterConfiguration(voters: [node], learners: returning.addresses.map(\.node)),
            addresses: members.addresses + returning.addresses
        )
        // With a placement table, the planner chooses the members of the groups of instances.
        let isPlaced = try groups.first?.state.clusterLayout() != nil
        do {
            let owner = LogIdentity(node: node, directory: identity.directoryID)
            let log = try SegmentRaftLog(path: "\(path)/log", identity: owner, options: RaftLogOptions())
            defer { log.close() }
            for group in groups {
                let own = group.group == .cluster || !isPlaced ? all : members
                try group.refound(with: own, standby: returning.standby, in: log)
            }
        }
        try DataFolder.writeFormatIfMissing(path)
        let count = groups.count - 1
        if var cluster {
            cluster.groups = count
            try DataFolder.writeDurably(cluster.encoded(), to: ClusterSettings.fileName, in: path)
        } else if count > 1 {
            try DataFolder.writeDurably("\(count)\n", to: GroupCount.fileName, in: path)
        }
        let file = IdentityFile(identity, marks: cluster == nil ? [.log] : [.cluster, .log])
        try DataFolder.writeDurably(file.text + "\n", to: IdentityFile.name, in: path)
        unlink("\(path)/\(Self.markerName)")
        report.set("data", .string(path))
        report.set("clusterId", .string(identity.clusterID))
        report.set("nodeId", cluster == nil ? .null : .whole(identity.nodeID))
    }
}
