import Basics
import FileStores
import Synchronization

/// Backups in an S3 bucket, which can neither rename nor link (`docs/internals/backups.md`).
///
/// ```
/// <backup>/unfinished                  while it is written or deleted
/// shared/<owner>/pieces/...            the shared files of one node's backups
/// shared/<owner>/uses/<backup>/<hash>  lists of those that a backup uses
/// ```
///
/// Only their owner writes and deletes shared files, so a lock in its memory is all the coordination they need.
final class BucketStorage: BackupStorage {
    private struct State {
        /// The shared files in the bucket; nil until they are listed.
        var stored: Set<String>?
        /// By backup, the shared files that it uses and that no list in the bucket names yet.
        var unlisted: [String: Set<String>] = [:]
        /// The shared files whose use the current `removeLeftovers` may not have seen.
        var recent: Set<String> = []
        /// While shared files are distrusted, those that were written since. It outlasts a failed backup.
        var rewritten: Set<String>?
    }

    private static let marker = "unfinished"

    let root: String
    private let store: any FileStore
    private let pool: String
    private let state = Mutex(State())

    var isLocal: Bool { false }

    /// - Parameter owner: the directory id of the node that writes.
    init(root: String, owner: UInt64) throws {
        self.root = root
        store = try fileStore(at: root, for: .backup)
        pool = Self.pool(of: owner)
    }

    static func pool(of owner: UInt64) -> String { "shared/\(String(owner, radix: 16))" }

    func names() throws -> [String] {
        try store.folders("").filter(BackupFolder.isName).filter { name in
            if try store.read("\(name)/\(BackupFolder.manifestName)") != nil { return true }
            // Files with neither manifest nor marker are a damaged backup, which must not be passed over. Some stores
            // also list a folder whose files are all gone.
            let files = try store.list(name)
            return !files.isEmpty && !files.contains(Self.marker)
        }
    }

    func read(_ path: String, limit: Int) throws -> [UInt8]? {
        let bytes = try store.read(path)
        guard bytes?.count ?? 0 > limit else { return bytes }
        throw BackupDamage(description: "'\(root)\(path)' is larger than \(limit) bytes")
    }

    func list(_ folder: String) throws -> [String] { try store.list(folder) }
    func folders(in backup: String) throws -> [String] { try store.folders(backup) }

    // MARK: Writing

    func begin(_ name: String) throws -> String {
        // First of all, so that `removeLeftovers` finds whatever follows.
        try record([], usedBy: name)
        try store.replace("\(name)/\(Self.marker)", [])
        return name
    }

    func write(_ bytes: [UInt8], to file: String, in backup: String) throws {
        if let files = state.withLock({ $0.unlisted[backup] }), !files.isEmpty {
            try record(files, usedBy: backup)
            state.withLock { $0.unlisted[backup]?.subtract(files) }
        }
        try store.replace("\(backup)/\(file)", bytes)
    }

    func writeShared(_ bytes: [UInt8], to file: String, in backup: String) throws {
        _ = try use(file, for: backup)
        try store.replace("\(pool)/\(file)", bytes)
        state.withLock { state in
            state.stored?.insert(file)
            state.rewritten?.insert(file)
        }
    }

    func share(_ file: String, with backup: String, from earlier: String?, isSound: ([UInt8]) throws -> Bool) throws
        -> Bool
    {
        try use(file, for: backup)
    }

    /// Protects a shared file from deletion.
    ///
    /// - Returns: whether it is stored.
    private func use(_ file: String, for backup: String) throws -> Bool {
        try state.withLock { state in
            if state.stored == nil { state.stored = try listShared() }
            state.unlisted[backup, default: []].insert(file)
            state.recent.insert(file)
            return state.stored?.contains(file) == true && state.rewritten?.contains(file) != false
        }
    }

    private func listShared() throws -> Set<String> { Set(try store.list("\(pool)/pieces").map { "pieces/\($0)" }) }

    private func record(_ files: Set<String>, usedBy backup: String) throws {
        let bytes = Array(files.sorted().joined(separator: "\n").utf8)
        try store.replace("\(pool)/uses/\(backup)/\(Digest.hexadecimal(Digest.of(bytes)))", bytes)
    }

    func distrustSharedFiles() { state.withLock { $0.rewritten = $0.rewritten ?? [] } }

    func publish(_ folder: String, as name: String) throws {
        try store.remove("\(name)/\(Self.marker)")
        state.withLock { $0.rewritten = nil }
    }

    // MARK: Deleting

    func remove(_ name: String) throws {
        _ = try begin(name)
        try store.remove("\(name)/\(BackupFolder.manifestName)")
    }

    func removeLeftovers(keeping kept: [String], sparesShared: Bool) throws {
        state.withLock { state in
            state.unlisted = state.unlisted.filter { kept.contains($0.key) }
            state.recent = Set(state.unlisted.values.joined())
        }
        let lists = Dictionary(grouping: try store.list("\(pool)/uses")) { String($0.prefix { $0 != "/" }) }
        var used: Set<String> = []
        // If a list is missing or damaged, any shared file may be in use.
        var isKnown = kept.allSatisfy { lists[$0] != nil }
        for (backup, names) in lists {
            let paths = names.map { "\(pool)/uses/\($0)" }
            if try !kept.contains(backup) && clear(backup) {
                try remove(files: paths)
                continue
            }
            let contents = ReadAhead(paths) { [store] in try store.read($0) ?? [] }
            for path in paths {
                let bytes = try contents.next()
                isKnown = isKnown && path.hasSuffix(Digest.hexadecimal(Digest.of(bytes)))
                used.formUnion(bytes.split(separator: 10).map { String(decoding: $0, as: UTF8.self) })
            }
        }
        let stored = try listShared()
        state.withLock { $0.stored = stored }
        let unused = isKnown && !sparesShared ? Array(stored.subtracting(used)) : []
        for start in stride(from: 0, to: unused.count, by: 32) {
            // The archive of the log goes on meanwhile, and may take up any of them again.
            try state.withLock { state in
                let files = unused.dropFirst(start).prefix(32).filter { !state.recent.contains($0) }
                state.stored?.subtract(files)
                try remove(files: files.map { "\(pool)/\($0)" })
            }
        }
    }

    /// Deletes the files of an unfinished backup, its marker last.
    ///
    /// - Returns: whether nothing is left of the backup.
    private func clear(_ backup: String) throws -> Bool {
        let files = try store.list(backup)
        guard files.contains(Self.marker), !files.contains(BackupFolder.manifestName) else { return files.isEmpty }
        try remove(files: files.filter { $0 != Self.marker }.map { "\(backup)/\($0)" })
        try store.remove("\(backup)/\(Self.marker)")
        return true
    }

    private func remove(files: [String]) throws {
        let removals = ReadAhead(files) { [store] in try store.remove($0) }
        for _ in files { try removals.next() }
    }
}
