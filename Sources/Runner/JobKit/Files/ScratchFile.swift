import Glibc
import ProcessKit

/// A temporary file without a name, so that not even a crash leaves it behind.
package struct ScratchFile: Sendable {
    package let file: Descriptor
    let folder: Descriptor
    package let folderPath: String

    package init() throws {
        // `/tmp` is often kept in memory.
        let path = SystemText.environment("TMPDIR") ?? (access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp")
        let (folder, name) = (try Descriptor(folder: path), ".thalweg-\(UInt64.random(in: 0...UInt64.max))")
        file = try Descriptor(openat(folder.number, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600), "write", path)
        unlinkat(folder.number, name, 0)
        (self.folder, folderPath) = (folder, path)
    }

    package func write(_ bytes: [UInt8]) throws { try file.write(bytes, path: folderPath) }

    /// For reading what has been written.
    package func source() throws -> FileSource { try FileSource(file, path: folderPath, object: nil) }
}
