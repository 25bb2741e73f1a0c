package import Basics
package import Gateway
package import StateStore

/// Files that a feature keeps outside the replicated state, and that the state refers to.
package protocol BackupContent: Sendable {
    /// The name of the folder with the files, both in a data folder and in a backup.
    var folderName: String { get }

    /// - Parameter services: those that the running node's features have registered.
    func copier(into backup: BackupFiles, pace: BackupThrottle, services: Services) -> (any BackupCopier)?

    /// Copies the files that restored states refer to into their new data folder. Blocks.
    ///
    /// - Returns: the items that are missing or damaged.
    func restore(
        for states: [GroupID: SQLiteState],
        from source: RestoreSource,
        into data: String,
        progress: Restore.Progress
    ) throws -> [MissingItem]
}

/// Something whose files a restore could not copy.
package struct MissingItem: Sendable {
    package var name: String
    /// Whether the backup says that it was taken without them, so that it is not damaged.
    package var isExpected: Bool

    package init(_ name: String, isExpected: Bool = false) {
        self.name = name
        self.isExpected = isExpected
    }
}

/// Where a restore finds a feature's files.
package enum RestoreSource {
    case backup(BackupFiles)
    /// On the survivors of a lost majority, through the services of the one that was opened.
    case survivors(Services)
}

/// Copies a feature's files into one backup, in as many rounds as its log is archived.
package protocol BackupCopier: Sendable {
    /// Copied or shared so far.
    var byteCount: Int64 { get }
    /// The names of the items whose files the backup had to do without.
    var omitted: [String] { get }

    /// While files are held, none is deleted.
    func hold(_ isHeld: Bool)
    /// Lists the files that the committed state refers to and that are not copied yet.
    mutating func list() async throws
    /// Copies the files that were listed last.
    mutating func copy() async throws
}

extension BackupCopier {
    package var omitted: [String] { [] }
}

/// Combines the copiers of all features.
struct ContentBackup: BackupCopier {
    private var copiers: [any BackupCopier]

    init(_ access: ReplicaAccess, files: BackupFiles, pace: BackupThrottle) {
        copiers = access.base.configuration.installation.backupContents.compactMap {
            $0.copier(into: files, pace: pace, services: access.services)
        }
    }

    var byteCount: Int64 { copiers.reduce(0) { $0 + $1.byteCount } }
    var omitted: [String] { copiers.flatMap(\.omitted) }

    func hold(_ isHeld: Bool) { for copier in copiers { copier.hold(isHeld) } }
    mutating func list() async throws { for place in copiers.indices { try await copiers[place].list() } }
    mutating func copy() async throws { for place in copiers.indices { try await copiers[place].copy() } }

    mutating func catchUp() async throws {
        try await list()
        try await copy()
    }
}
