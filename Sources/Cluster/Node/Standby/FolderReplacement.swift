import Foundation
import Gateway
import Identifiers
package import Logging

/// Replaces a node's data after a takeover, and keeps the old data in a subfolder (`docs/internals/standby.md`).
///
/// The new content is prepared in `successor.partial`, and counts once that is renamed to `successor`. The server then
/// restarts. Before it opens the folder it moves the old content aside, renames `successor` to `successor.moving`, and
/// moves the new content into place. After a crash, the next start continues.
package enum FolderReplacement {
    private static let partialName = "successor.partial"
    private static let readyName = "successor"
    private static let movingName = "successor.moving"
    /// Everything that belongs to one history of the cluster. Other files, such as the operator's, stay.
    private static let replacedNames: Set<String> = [
        "format", "feature-level", IdentityFile.name, ClusterSettings.fileName, PeerDirectories.fileName, "members",
        SelfPromotion.fileName, GroupCount.fileName, GroupCount.foundedName, "crash", "log", "state", "history",
        DataFolder.bulkFolderName,
    ]

    /// The subfolder that keeps the data from before a takeover.
    static func keptName(epoch: Int64) -> String { "before-takeover-\(epoch)" }

    /// Removes what an earlier attempt has left, and returns the path at which to prepare the new content.
    static func begin(in folder: String) throws -> String {
        let path = "\(folder)/\(partialName)"
        if FileManager.default.fileExists(atPath: path) { try FileManager.default.removeItem(atPath: path) }
        return path
    }

    static func commit(in folder: String) throws { try move(partialName, to: readyName, in: folder) }

    /// Whether the server has to restart.
    package static func isDue(folder: String) -> Bool { access("\(folder)/\(readyName)", F_OK) == 0 }

    /// Prepares an empty folder, with which this node rejoins the cluster after another site has taken over. It keeps
    /// its node id: the new epoch has none of its votes or acknowledgements.
    static func rejoin(_ settings: ClusterSettings, epoch: Int64, groups: Int, _ base: NodeBase) async {
        let folder = base.folder.path
        var next = settings
        let known = MemberAddresses.read(in: folder)
        next.members = (known.isEmpty ? settings.members : known).filter { $0.node != settings.nodeID }
        (next.origin, next.epoch, next.groups) = (.joiner, epoch, max(1, groups))
        do {
            try await offload { [next] in
                guard !isDue(folder: folder) else { return }
                let path = try begin(in: folder)
                try ClusterSettings.initialize(folder: path, settings: next)
                unlink(FolderOwner.path(of: path))
                try commit(in: folder)
            }
        } catch {
            base.logger.critical("cannot rejoin; fix the cause and restart this node", metadata: ["error": "\(error)"])
        }
    }

    /// Carries out a replacement, if one is due. Call it only while no node runs in the folder.
    package static func complete(folder: String, logger: Logger) throws {
        let moving = "\(folder)/\(movingName)"
        guard isDue(folder: folder) || access(moving, F_OK) == 0 else { return }
        let lock = try DataFolder.lockFolder(folder)
        defer { close(lock) }
        if let next = try ClusterSettings.load(folder: "\(folder)/\(readyName)") {
            let kept = keptName(epoch: next.epoch)
            try DataFolder.makeFolder("\(folder)/\(kept)")
            for name in try DataFolder.names(in: folder).filter(isReplaced) {
                try move(name, to: "\(kept)/\(name)", in: folder)
            }
            try move(readyName, to: movingName, in: folder)
            logger.warning(
                "set the data from before the takeover aside; delete it when you no longer need it",
                metadata: ["path": "\(folder)/\(kept)"]
            )
        }
        for name in try DataFolder.names(in: moving).filter(isReplaced) {
            try move("\(movingName)/\(name)", to: name, in: folder)
        }
        try FileManager.default.removeItem(atPath: moving)
    }

    /// Throws if a part of the folder could not be moved aside, because it is on another file system.
    static func checkMovable(_ folder: String) throws {
        func device(_ path: String) -> dev_t? {
            var facts = stat()
            return stat(path, &facts) == 0 ? facts.st_dev : nil
        }
        for name in ["log", "state", "history", DataFolder.bulkFolderName] {
            guard let own = device("\(folder)/\(name)"), own != device(folder) else { continue }
            throw NodeFailure("'\(folder)/\(name)' is on a file system of its own; use 'thalweg recover' instead")
        }
    }

    private static func isReplaced(_ name: String) -> Bool {
        replacedNames.contains(name) || name.hasPrefix("released-")
    }

    private static func move(_ name: String, to target: String, in folder: String) throws {
        let (source, target) = ("\(folder)/\(name)", "\(folder)/\(target)")
        let parents = [target, source].map { String($0[..<($0.lastIndex(of: "/") ?? $0.endIndex)]) }
        guard rename(source, target) == 0, parents.allSatisfy(DataFolder.syncFolder) else {
            throw DataFolderError(
                "Cannot move '\(source)' to '\(target)': \(DataFolder.lastError()). Move it by hand, and start again"
            )
        }
    }
}
