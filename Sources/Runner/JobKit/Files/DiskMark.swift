import Glibc
import ProcessKit
import System

/// The random id in a hidden file of an allowed folder. Runners that read the same id, and see each other's
/// ``DiskStamp``s, share a disk. The file's third word says that tenants have been kept apart there since it was
/// written.
package struct DiskMark: Equatable, Sendable {
    package static let fileName = ".thalweg-disk"
    private static let sampledEntries = 1_000

    package let id: String
    /// When the folder's oldest entry was written, as of the time when it was marked, in seconds since 1970.
    package let since: Int
    /// The folder's device and inode.
    private let identity: [UInt64]

    /// Marks the folder if it has no mark; nil if that is not possible. Blocks.
    ///
    /// - Parameter former: is written again if the folder is still the same, because clean-ups delete old files.
    package init?(in folder: String, former: DiskMark?) {
        var facts = stat()
        guard stat(folder, &facts) == 0 else { return nil }
        let own = [UInt64(facts.st_dev), UInt64(facts.st_ino)]
        let path = "\(folder)/\(Self.fileName)"
        if !Files.exists(path) { try? Self.create(at: path, in: folder, like: former?.identity == own ? former : nil) }
        guard let words = Files.contents(path, limit: 64)?.prefix(64).split(whereSeparator: { $0 <= 32 }),
            !words.isEmpty
        else { return nil }
        identity = own
        id = String(decoding: words[0], as: UTF8.self)
        since = words.dropFirst().first.flatMap { Int(String(decoding: $0, as: UTF8.self)) } ?? 0
        if words.count < 3 { try? Self.draft(of: path, id: id, since: since).commit() }
    }

    /// Whether the runner keeps something of its own under this name.
    static func isReserved(_ name: some StringProtocol) -> Bool { name == fileName || name == DiskStamp.folderName }

    /// Gives a copy of a disk an id of its own, unless another runner has just done so. Blocks.
    package func replace(in folder: String) throws {
        var facts = stat()
        let path = "\(folder)/\(Self.fileName)"
        guard DiskMark(in: folder, former: nil)?.id == id, stat(path, &facts) == 0 else { return }
        let draft = try Self.draft(of: path, id: Self.newID(), since: time(nil))
        // It tells which files are from before tenants were kept apart.
        futimens(draft.descriptor, [facts.st_atim, facts.st_mtim])
        try draft.commit()
    }

    private static func newID() -> String { String(UInt64.random(in: 1 << 63 ... .max), radix: 16) }

    private static func draft(of path: String, id: String, since: Int) throws -> FileReplacement {
        let draft = try FileReplacement(of: path, mode: 0o644)
        // Runners on a shared disk may be other users.
        fchmod(draft.descriptor, 0o644)
        try draft.write(Array("\(id) \(since) divided\n".utf8))
        return draft
    }

    private static func create(at path: String, in folder: String, like former: DiskMark?) throws {
        let times = Files.names(in: folder).filter { !$0.hasPrefix(".") && $0 != "lost+found" }.prefix(sampledEntries)
            .compactMap { name in
                var facts = stat()
                return lstat("\(folder)/\(name)", &facts) == 0 ? facts.st_mtim.tv_sec : nil
            }
        let id = former?.id ?? newID()
        let draft = try draft(of: path, id: id, since: former?.since ?? times.min() ?? time(nil))
        // Some shares have no hard links. If two runners race there, the loser reads the other id before its next job.
        do { _ = try draft.commitIfAbsent() } catch { try draft.commit() }
    }
}
