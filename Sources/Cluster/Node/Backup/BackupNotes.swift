import Basics
import FileStores

/// Small files beside the backups, which a restore of any of them can read (`docs/reference/backup-format.md`). They
/// are encrypted like the backups. All calls block.
package struct BackupNotes: Sendable {
    private let location: String
    private let keys: [BackupKey]
    /// Whether a note that is not encrypted may have been made by anybody who can write to the storage.
    private let needsKey: Bool

    package init(_ settings: BackupSettings) { (location, keys, needsKey) = (settings.directory, settings.keys, false) }

    init(beside backup: BackupFolder, in repository: BackupRepository) throws {
        let root = repository.storage.root
        location = repository.storage.isLocal ? try ClusterSettings.absolute(root) : root
        (keys, needsKey) = (repository.keys, backup.files.key != nil)
    }

    /// Writes a note, unless it is there with the current key.
    package func keep(_ content: [UInt8], as path: String) throws {
        let folder = try HeartbeatFolder(location)
        guard !folder.isMissing else { throw StoreFailure("'\(location)' has no backups. Mount its storage") }
        let (found, key) = (try folder.store.read(path), keys.first)
        guard found.flatMap({ key == nil ? $0 : key?.open($0, context: path) }) != content else { return }
        try folder.store.replace(path, key?.seal(content, context: path) ?? content)
    }

    /// The notes of a folder whose names begin with a prefix.
    package func read<Note>(in folder: String, prefix: String, _ decode: ([UInt8]) throws -> Note) throws -> [Note] {
        let store = try HeartbeatFolder(location).store
        return try store.list(folder).filter { $0.hasPrefix(prefix) }.compactMap { name in
            let path = "\(folder)/\(name)"
            guard let file = try store.read(path) else { return nil }
            let isPlain = BackupKey.id(in: file) == nil && !needsKey
            let content = isPlain ? file : keys.lazy.compactMap { $0.open(file, context: path) }.first
            guard let content, let note = try? decode(content) else {
                throw NodeFailure(
                    "'\(path)' beside the backups is damaged, or has another key. Give all keys of the cluster with "
                        + "--backup-key-file, or move that file away to restore without it"
                )
            }
            return note
        }
    }
}
