import BackupCore
import Basics
import Foundation
import Gateway
package import System

/// Replaces a node's data after a takeover, and keeps the old data in a subfolder (`docs/internals/backups.md`).
///
/// The new content is prepared in a draft, and counts once that is renamed to `successor`. The server then restarts.
/// Before it opens the folder it moves the old content aside, renames `successor` to `successor.moving`, and moves the
/// new content into place. After a crash, the next start continues.
package enum FolderReplacement {
    /// A node may hear of another's takeover while it prepares its own. Only the first draft to be committed counts.
    enum Draft: String {
        case takeover = "successor.takeover"
        case rejoin = "successor.rejoin"
    }

    private static let readyName = "successor"
    private static let movingName = "successor.moving"
    /// Everything that belongs to one history of the cluster. Other files, such as the operator's, stay.
    private static let replacedNames: Set<String> = [
        "format", "feature-level", IdentityFile.name, ClusterSettings.fileName, PeerDirectories.fileName, "members",
        SelfPromotion.fileName, GroupCount.fileName, GroupCount.foundedName, "crash", "log", "state", "history",
        DataFolder.bulkFolderName, Takeover.reportName, HoldFile.name, OldCopy.fileName,
    ]

    private static let keptPrefix = "before-takeover-"

    /// The subfolder that keeps the data from before a takeover.
    static func keptName(epoch: Int64) -> String { "\(keptPrefix)\(epoch)" }

    /// The paths of all such subfolders.
    package static func keptFolders(in folder: String) -> [String] {
        ((try? DataFolder.names(in: folder)) ?? []).filter { $0.hasPrefix(keptPrefix) }.map { "\(folder)/\($0)" }
    }

    /// Removes what an earlier attempt has left, and returns the path at which to prepare the new content.
    @discardableResult
    static func clear(_ draft: Draft, in folder: String) throws -> String {
        let path = "\(folder)/\(draft.rawValue)"
        if FileManager.default.fileExists(atPath: path) { try FileManager.default.removeItem(atPath: path) }
        return path
    }

    static func commit(_ draft: Draft, in folder: String) throws { try move(draft.rawValue, to: readyName, in: folder) }

    /// Whether the server has to restart.
    package static func isDue(folder: String) -> Bool { access("\(folder)/\(readyName)", F_OK) == 0 }

    /// Whether a replacement is committed, but not complete.
    static func isUnderWay(folder: String) -> Bool {
        isDue(folder: folder) || access("\(folder)/\(movingName)", F_OK) == 0
    }

    /// Prepares an empty folder, with which this node rejoins the cluster after another site has taken over. It keeps
    /// its node id: the new epoch has none of its votes or acknowledgements.
    static func rejoin(_ settings: ClusterSettings, epoch: Int64, groups: Int, _ base: NodeBase) async {
        let folder = base.folder.path
        var next = settings
        next.members = MemberAddresses.read(in: folder, settings)
        (next.origin, next.epoch, next.groups) = (.joiner, epoch, max(1, groups))
        do {
            try await offload { [next] in
                guard !isDue(folder: folder) else { return }
                let path = try clear(.rejoin, in: folder)
                try ClusterSettings.initialize(folder: path, settings: next)
                unlink(FolderOwner.path(of: path))
                try commit(.rejoin, in: folder)
            }
        } catch {
            base.logger.critical("cannot rejoin; fix the cause and restart this node", metadata: ["error": "\(error)"])
        }
    }

    /// Carries out a replacement, if one is due. Call it only while no node runs in the folder.
    package static func complete(folder: String, logger: Logger) throws {
        let moving = "\(folder)/\(movingName)"
        guard isUnderWay(folder: folder) else { return }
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
                "set the data from before the takeover aside; keep it until no node lacks chunks of objects",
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
