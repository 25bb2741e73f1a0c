/// Where backups are kept: a folder or a bucket. It knows nothing of what files contain, or of encryption.
///
/// A backup is a folder of files, which appear whole or not at all. *Shared* files never change their content, and are
/// stored once for all backups that use them. All calls block, and may come from several threads.
protocol BackupStorage: Sendable {
    /// What stands before a path in its full location: empty, or ending with a slash.
    var root: String { get }
    /// Whether locations are paths of this machine's file system.
    var isLocal: Bool { get }

    /// The folders at the root, without those of unfinished backups.
    func names() throws -> [String]
    /// Nil if there is no such file.
    func read(_ path: String, limit: Int) throws -> [UInt8]?
    /// The files of a folder; none if it is missing.
    func list(_ folder: String) throws -> [String]
    /// The names of a backup's subfolders, and perhaps of its files.
    func folders(in backup: String) throws -> [String]

    /// Starts a backup.
    ///
    /// - Returns: the folder to write it to.
    func begin(_ name: String) throws -> String
    /// Durably, and only after the shared files that the backup has taken up so far.
    func write(_ bytes: [UInt8], to file: String, in backup: String) throws
    func writeShared(_ bytes: [UInt8], to file: String, in backup: String) throws
    /// Lets a backup use a shared file, if it is stored already.
    ///
    /// - Parameters:
    ///   - earlier: a backup that may have it.
    ///   - isSound: checks the stored bytes, where reading them is cheap.
    func share(_ file: String, with backup: String, from earlier: String?, isSound: ([UInt8]) throws -> Bool) throws
        -> Bool
    /// Has the next backup write anew whatever `share` cannot check.
    func distrustSharedFiles()
    /// Ends a backup whose manifest is written.
    func publish(_ folder: String, as name: String) throws

    /// Makes a backup disappear in one step. Its space may stay in use until `removeLeftovers`.
    func remove(_ name: String) throws
    /// Deletes what this node's unfinished and removed backups have left. Not while it writes a new backup.
    ///
    /// - Parameters:
    ///   - kept: this node's backups.
    ///   - sparesShared: whether shared files that nothing uses may stay, for the next backup to take up.
    func removeLeftovers(keeping kept: [String], sparesShared: Bool) throws
}

/// A file of a backup is missing, or not what was written. Unlike a failure of the storage, this will not pass.
struct BackupDamage: Error, CustomStringConvertible {
    let description: String
}
