import Basics
import Glibc
import ReplicaCore

/// While its folder has this file, a node keeps the cluster's feature level from rising, so that the previous release
/// can come back. Only its presence counts, so an operator can create it for a server that is still to be upgraded.
enum KeptLevel {
    static let fileName = "keep-level"

    static func isSet(in folder: String) -> Bool { access("\(folder)/\(fileName)", F_OK) == 0 }
}

extension NodeContext {
    /// Stores durably whether this node keeps the feature level down. Blocks.
    package func keepLevel(_ isKept: Bool) throws {
        let path = "\(folder.path)/\(KeptLevel.fileName)"
        if isKept {
            if !KeptLevel.isSet(in: folder.path) {
                try DataFolder.writeDurably("", to: KeptLevel.fileName, in: folder.path)
            }
        } else if unlink(path) != 0 && errno != ENOENT || !DataFolder.syncFolder(folder.path) {
            throw NodeFailure("Cannot delete '\(path)': \(DataFolder.lastError())")
        }
        groups.post(.cluster, .keepLevel(isKept))
    }
}
