import BackupCore
import Basics
import FileStores
import Glibc

/// Which unencrypted backups may be restored by somebody who has keys. Whoever can write to the storage could have made
/// them.
package enum PlainBackups: Sendable {
    case refused
    /// One whose own folder is given.
    case ifNamed
    /// Also those from before the first encrypted one.
    case ifEarlier
}

/// The backups at one location, and the keys that open them. All calls block.
struct BackupRepository: Sendable {
    typealias Listing = (sound: [BackupFolder], faults: [(name: String, error: any Error)])

    let storage: any BackupStorage
    /// The first encrypts new backups.
    private(set) var keys: [BackupKey]
    private let location: String
    /// If the location is that of one backup, its name.
    private let only: String?

    var isOneBackup: Bool { only != nil }
    var advice: String { "name the folder of one backup (see 'thalweg backup list \(location)')" }

    /// Touches no bucket yet.
    ///
    /// - Parameters:
    ///   - location: a folder or `s3://BUCKET/PREFIX`, with one backup or several.
    ///   - data: the folder of the node that is to write backups there.
    init(_ location: String, keys: [BackupKey], writingFor data: DataFolder? = nil) throws {
        let isBucket = location.hasPrefix("s3://")
        guard isBucket || !(location.isEmpty || location.contains("://")) else {
            throw NodeFailure("Backups are in a folder or at s3://BUCKET/PREFIX, not at '\(location)'")
        }
        let (parent, name) = Self.split(location)
        let manifest = "\(location)/\(BackupFolder.manifestName)"
        let isOne = data == nil && (isBucket ? BackupFolder.isName(name) : access(manifest, F_OK) == 0)
        let root = isOne ? parent : "\(parent)\(name)/"
        (self.location, self.keys, only) = (location, keys, isOne ? name : nil)
        if isBucket {
            storage = try BucketStorage(root: root, owner: data?.identity.directoryID ?? 0)
        } else {
            storage = FolderStorage(root: root, data: data)
        }
    }

    func with(keys: [BackupKey]) -> BackupRepository {
        var other = self
        other.keys = keys
        return other
    }

    /// The last name in a path, and what stands before it.
    static func split(_ path: String) -> (root: String, name: String) {
        var path = path[...]
        while path.hasSuffix("/") { path.removeLast() }
        let start = path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex
        return (String(path[..<start]), String(path[start...]))
    }

    func open(_ name: String) throws -> BackupFolder { try BackupFolder(name, in: storage, keys: keys) }

    /// The backups, oldest first, and the errors of unreadable ones.
    func all() throws -> Listing {
        if let only { return ([try open(only)], []) }
        var found: Listing = ([], [])
        for name in try storage.names() where BackupFolder.isName(name) {
            do {
                found.sound.append(try open(name))
            } catch  where !(error is StoreFailure) {
                found.faults.append((name, error))
            }
        }
        found.sound.sort { $0.manifest.time < $1.manifest.time }
        return found
    }

    /// Backups under names that somebody else has given them. Nodes neither extend nor delete these.
    func renamed() throws -> [BackupFolder] {
        guard only == nil, storage.isLocal else { return [] }
        let names = try storage.names().filter { !BackupFolder.isName($0) && !$0.hasSuffix(".partial") }
        return names.sorted().compactMap { try? open($0) }
    }

    /// The backup to restore. Never guesses: the operator has to name one if some are damaged, of other clusters or
    /// histories, or newer and renamed.
    func choose(until: WallTime?, plain: PlainBackups = .refused) throws -> BackupFolder {
        let (backups, faults) = try all()
        let limit = until ?? .max
        let earlier = backups.filter { $0.manifest.time <= limit }
        // The key of an older backup may have been retired.
        let newestName = earlier.last?.name ?? ""
        if let fault = faults.first(where: { !($0.error is BackupFolder.Locked && $0.name < newestName) }) {
            let isAlone = backups.isEmpty && fault.error is BackupFolder.Locked
            throw NodeFailure(isAlone ? "\(faults.last?.error ?? fault.error)" : "\(fault.error); \(advice)")
        }
        for backup in try renamed() where backup.manifest.time <= limit {
            if let newest = earlier.last, newest.manifest.time >= backup.manifest.time { continue }
            throw NodeFailure("'\(backup.path)' is a renamed backup, and newer than those beside it; \(advice)")
        }
        guard let oldest = backups.first else { throw NodeFailure("There is no backup in '\(location)'") }
        let clusters = Set(backups.map(\.manifest.clusterID)).sorted()
        guard clusters.count == 1 else {
            throw NodeFailure(
                "'\(location)' has backups of several clusters, \(clusters.joined(separator: " and ")); " + advice
            )
        }
        guard !earlier.isEmpty else {
            throw NodeFailure(
                "The oldest backup was taken at \(oldest.manifest.time.text), so nothing can be restored as of "
                    + limit.text
            )
        }
        let backup = try Self.furthest(of: prevailing(among: backups, until: until), limit: limit) ?? oldest
        let isEarlier = !backups.contains { $0.files.key != nil && $0.manifest.time < backup.manifest.time }
        let isTrusted = plain != .refused && only != nil || plain == .ifEarlier && isEarlier
        guard keys.isEmpty || backup.files.key != nil || isTrusted else {
            throw NodeFailure(
                "'\(backup.path)' is not encrypted, so nothing proves where it came from. If you trust it, name its "
                    + (plain == .refused ? "folder and leave out --backup-key-file" : "folder")
            )
        }
        return backup
    }

    /// What else at this location is newer than the chosen backup, or may be, oldest first. For the location of one
    /// backup, that is in the folder around it.
    func passedOver(for chosen: BackupFolder) -> [(path: String, time: WallTime?, reason: String)] {
        let names = ((try? storage.names()) ?? []).filter { $0 != chosen.name && !$0.hasSuffix(".partial") }
        let earliest = BackupFolder.name(at: chosen.manifest.time, node: NodeID(0))
        var found: [(path: String, time: WallTime?, reason: String)] = []
        for name in names.sorted() {
            do {
                let other = try open(name).manifest
                guard other.time > chosen.manifest.time else { continue }
                if other.clusterID != chosen.manifest.clusterID {
                    found.append((storage.root + name, other.time, "it belongs to cluster \(other.clusterID)"))
                } else if other.epoch < chosen.manifest.epoch {
                    found.append((storage.root + name, other.time, "it was taken at the old site after a takeover"))
                } else {
                    found.append((storage.root + name, other.time, "it was taken at \(other.time.text)"))
                }
            } catch {
                // Only the name tells the time of one that cannot be read, and a renamed one may have any.
                let isRenamed = access("\(storage.root)\(name)/\(BackupFolder.manifestName)", F_OK) == 0
                guard BackupFolder.isName(name) ? name > earliest : isRenamed && only == nil
                else { continue }
                found.append((storage.root + name, nil, "it cannot be read: \(error)"))
            }
        }
        return found.sorted { $0.time ?? .max < $1.time ?? .max }
    }

    /// Several nodes may write here. Of the newest backup of each, takes the one whose log reaches furthest.
    private static func furthest(of backups: [BackupFolder], limit: WallTime) throws -> BackupFolder? {
        var nodes: Set<UInt64> = []
        let candidates = backups.reversed().filter { nodes.insert($0.manifest.directoryID).inserted }
        guard candidates.count > 1 else { return candidates.first }
        let reaches: [WallTime?] = try candidates.map { backup in
            do { return min(limit, try backup.reach()) } catch  where !(error is StoreFailure) { return nil }
        }
        // Damage in the newest is reported by its restore, not passed over.
        guard reaches[0] != nil else { return candidates[0] }
        return candidates[reaches.firstIndex(of: reaches.compactMap { $0 }.max()) ?? 0]
    }
}
