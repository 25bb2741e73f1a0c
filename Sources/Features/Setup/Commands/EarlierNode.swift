import ClusterCertificates
import Foundation
import Glibc
import Node

/// The node or server that a machine has, and that `cluster setup --set-aside` replaces.
struct EarlierNode {
    private let machine: Machine
    private let clusterID: String

    /// Nil if there is none, or if it is what an earlier run of the same command has made.
    init?(_ setup: Setup) throws {
        machine = setup.machine
        guard setup.options.setAside, let identity = DataFolder.readText("\(machine.data)/identity") else { return nil }
        clusterID = String(identity.prefix { $0 != " " })
        guard let settings = try ClusterSettings.load(folder: machine.data), let keyring = try machine.keys.keyring()
        else { return }
        // The last step of a restore is the new kit.
        let isRepetition = setup.token?.pins(keyring) ?? (keyring.isRestored && keyring.kit == nil)
        if isRepetition, !setup.options.replace.contains(settings.nodeID) { return nil }
    }

    /// Call it once the node has stopped.
    ///
    /// - Returns: where its data is now.
    func setAside() throws -> String {
        // A link must go on leading to its disk, or the new node would fill another.
        let isLink = (try? FileManager.default.destinationOfSymbolicLink(atPath: machine.data)) != nil
        let data = isLink ? URL(filePath: machine.data).resolvingSymlinksInPath().path : machine.data
        let folder = OriginalCluster.asideFolder(of: data, clusterID: clusterID)
        // That of a still earlier node of the same cluster.
        rename(folder, "\(folder)-\(UTCTime.now())")
        guard rename(data, folder) == 0 else {
            throw SetupFailure(
                "The node is stopped, but '\(data)' cannot be renamed: \(DataFolder.lastError()). Move its content "
                    + "away, and repeat the command"
            )
        }
        if isLink {
            mkdir(data, 0o750)
            symlink(folder, OriginalCluster.asideFolder(of: machine.data, clusterID: clusterID))
        }
        return folder
    }
}
