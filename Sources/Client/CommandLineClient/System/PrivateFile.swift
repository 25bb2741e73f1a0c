import Glibc
import JSON
import ProcessKit

/// A file that only its user can read.
enum PrivateFile {
    /// Replaces the file atomically, with one that was never readable by others.
    static func replace(_ path: String, with document: JSONValue) throws {
        if let slash = path.lastIndex(of: "/") { try Files.makeFolder(String(path[...slash])) }
        let temporary = "\(path).\(getpid())"
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.failure(path) }
        defer {
            close(descriptor)
            unlink(temporary)
        }
        try Files.append(document.serializedPretty() + [10], to: descriptor, path: path)
        guard fsync(descriptor) == 0, rename(temporary, path) == 0 else { throw Self.failure(path) }
    }

    private static func failure(_ path: String) -> ClientFailure {
        .usage("cannot write \(path): \(SystemInfo.description(of: errno))")
    }
}
