import Synchronization

/// The keys that a node's backups use. A node without any may get them while it runs.
package final class BackupKeyFile: Sendable {
    private let state = Mutex<(path: String?, keys: [BackupKey])>((nil, []))
    private let kit = Atomic(false)

    package init() {}

    package var path: String? { state.withLock { $0.path } }
    /// The first encrypts new backups.
    package var keys: [BackupKey] { state.withLock { $0.keys } }
    /// Whether the cluster has a recovery kit, from which a restore takes the keys.
    package var isInKit: Bool { kit.load(ordering: .relaxed) }

    package func noteKit() { kit.store(true, ordering: .relaxed) }

    package func load(_ path: String) throws {
        let keys = try BackupKey.all(in: path)
        state.withLock { $0 = (path, keys) }
    }

    /// The option that names it, if there is one.
    var arguments: [String] { path.map { ["--backup-key-file=\($0)"] } ?? [] }
}
