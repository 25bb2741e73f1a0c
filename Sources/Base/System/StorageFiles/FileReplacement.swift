import Glibc

/// A file's new content, which takes its place whole or not at all, also across a power cut. It is written to a draft,
/// which is removed unless it is committed or kept.
package final class FileReplacement {
    /// For writers that need more than `write`.
    package var descriptor: Int32 { self.file.descriptor }

    private let path: String
    private let draft: String
    private let file: SystemFile
    private var ownsDraft = true

    /// - Parameter draft: a path on the same file system. The default is a new hidden name beside the file, which suits
    ///   concurrent writers. A sole writer names a fixed one, so that crashes leave no more than one draft behind.
    package init(of path: String, draft: String? = nil, mode: UInt32) throws(StorageError) {
        if let draft { unlink(draft) }
        self.path = path
        self.draft = draft ?? "\(Self.folder(of: path)).thalweg-\(String(UInt64.random(in: 0 ... .max), radix: 36)).tmp"
        // Exclusive creation follows no symbolic link.
        let descriptor = open(self.draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw .system("write '\(path)'") }
        self.file = SystemFile(path, descriptor)
    }

    deinit { if self.ownsDraft { unlink(self.draft) } }

    /// Does all steps, for content that is in memory.
    package static func replace(
        _ path: String,
        with bytes: [UInt8],
        draft: String? = nil,
        mode: UInt32,
        syncs: Bool = true
    ) throws(StorageError) {
        let replacement = try FileReplacement(of: path, draft: draft, mode: mode)
        try replacement.write(bytes)
        try replacement.commit(syncs: syncs)
    }

    /// Writes the whole content.
    package func write(_ bytes: [UInt8]) throws(StorageError) { try self.file.write(bytes, at: 0) }

    /// - Parameter syncs: false for a file that may be lost or damaged by a power cut.
    package func commit(syncs: Bool = true) throws(StorageError) {
        if syncs { try self.synchronize() }
        try Self.commit(draft: self.draft, as: self.path, syncs: syncs)
        self.ownsDraft = false
    }

    /// - Returns: false if the file exists. It then stays as it is.
    package func commitIfAbsent() throws(StorageError) -> Bool {
        try self.synchronize()
        // Unlike renaming, linking fails if the name is taken, also over NFS.
        let isLinked = link(self.draft, self.path) == 0
        guard isLinked || errno == EEXIST else { throw .system("make the hard link '\(self.path)'") }
        try Self.synchronize(folder: Self.folder(of: self.path))
        return isLinked
    }

    /// Leaves the complete draft for `commit(draft:as:)`, so that several files can be prepared before any is replaced.
    package func keepDraft() throws(StorageError) {
        try self.synchronize()
        self.ownsDraft = false
    }

    package static func commit(draft: String, as path: String, syncs: Bool = true) throws(StorageError) {
        guard rename(draft, path) == 0 else { throw .system("replace '\(path)'") }
        if syncs { try Self.synchronize(folder: Self.folder(of: path)) }
    }

    /// Makes a folder's entries durable. Some network file systems cannot sync a folder, and need not. Nor can a user
    /// who may only write to it.
    package static func synchronize(folder: String) throws(StorageError) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if descriptor < 0, errno == EACCES { return }
        guard descriptor >= 0 else { throw .system("open '\(folder)'") }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 || errno == EINVAL else { throw .system("sync '\(folder)'") }
    }

    /// Includes the owner and the mode, unlike `fdatasync`.
    private func synchronize() throws(StorageError) {
        guard fsync(self.descriptor) == 0 else { throw .system("write '\(self.path)'") }
    }

    /// Ends with a slash.
    private static func folder(of path: String) -> String {
        path.utf8.lastIndex(of: UInt8(ascii: "/")).map { String(decoding: path.utf8[...$0], as: UTF8.self) } ?? "./"
    }
}
