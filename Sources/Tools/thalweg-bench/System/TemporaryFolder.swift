import Glibc
import ProcessKit

/// A folder for one run, removed at its end.
final class TemporaryFolder {
    let path: String
    private var nextNumber = 0

    /// Makes a folder of its own in `parent`.
    init(in parent: String) throws {
        self.path = "\(parent)/\(getpid())"
        try Files.makeFolder(self.path)
    }

    func newPath(_ name: String) -> String {
        self.nextNumber += 1
        return "\(self.path)/\(self.nextNumber)-\(name)"
    }

    func remove() { Files.removeTree(self.path) }
}
