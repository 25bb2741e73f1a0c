import Glibc
import ProcessKit

/// A temporary folder with a lock that ends with its process. So one that a killed runner has left behind can be told
/// apart from those in use, and removed.
package struct RunnerFolder: Sendable {
    /// A file, because NFS keeps a folder's lock from other machines. It sorts last, so a removal can be resumed.
    private static let lockName = "/thalweg-runner.lock"

    package let path: String
    private let lock: Descriptor

    /// An empty folder in it, for a program.
    package var home: String { self.path + "/home" }

    package init(in parent: String? = nil) throws {
        let path = try Files.makeTemporaryFolder(in: parent)
        // The lock gets its name only once it is held, or another runner could take the folder for abandoned.
        let draft = path + "/new.lock"
        do {
            self.lock = try Descriptor(open(draft, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600), "write", draft)
            let isLocked = flock(self.lock.number, LOCK_EX | LOCK_NB) == 0
            guard !isLocked || rename(draft, path + Self.lockName) == 0, mkdir(path + "/home", 0o700) == 0 else {
                throw JobFailure.file("write", path)
            }
        } catch {
            Files.removeTree(path)
            throw error
        }
        self.path = path
    }

    package func remove() { withExtendedLifetime(self.lock) { Files.removeTree(self.path) } }

    /// Removes this user's folders whose processes have ended. Blocks.
    package static func removeAbandoned(in parent: String? = nil) {
        let parent = parent ?? SystemText.environment("TMPDIR") ?? "/tmp"
        for name in Files.names(in: parent) where name.hasPrefix("thalweg.") {
            let path = "\(parent)/\(name)"
            var facts = stat()
            guard lstat(path, &facts) == 0, facts.kind == S_IFDIR, facts.st_uid == geteuid(),
                let lock = try? Descriptor(open(path + Self.lockName, O_RDWR | O_NOFOLLOW | O_CLOEXEC), "open", path),
                flock(lock.number, LOCK_EX | LOCK_NB) == 0
            else { continue }
            withExtendedLifetime(lock) { Files.removeTree(path) }
        }
    }
}
