import CommandLineClient
import Glibc
import ProcessKit
import System

/// A file that the user has named for content. Unlike the files of jobs, it may be a link, a pipe or a device.
package enum OutputFile {
    /// Writes the content to a descriptor.
    package typealias Writer = @Sendable (Int32) async throws -> Void

    /// Whether it is another name of standard output, like `/dev/stdout`.
    package static func isStandardOutput(_ path: String) -> Bool {
        var (named, own) = (stat(), stat())
        guard stat(path, &named) == 0, fstat(STDOUT_FILENO, &own) == 0 else { return false }
        return named.st_dev == own.st_dev && named.st_ino == own.st_ino
    }

    /// A regular file appears whole or stays as it was; anything else is written to as it is.
    package static func fill(_ path: String, with writer: @escaping Writer) async throws {
        var facts = stat()
        guard stat(path, &facts) == 0 else {
            guard lstat(path, &facts) != 0 else {
                throw ClientFailure.usage("\(path) is a broken symbolic link; give the path of a file instead")
            }
            return try await Self.replace(path, like: nil, with: writer)
        }
        let isDescriptor = ["/dev/stderr", "/dev/fd/", "/proc/"].contains { path.hasPrefix($0) }
        if facts.st_mode & S_IFMT == S_IFREG, !isDescriptor {
            return try await Self.replace((try? Files.absolute(path)) ?? path, like: facts, with: writer)
        }
        let descriptor = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard descriptor >= 0 else { throw ClientFailure.file("write", path) }
        defer { close(descriptor) }
        try await writer(descriptor)
    }

    private static func replace(_ path: String, like old: stat?, with writer: @escaping Writer) async throws {
        // Left to themselves, these signals would end the process before it has removed the draft.
        let interrupts = Interrupts.stream()
        let draft: FileReplacement
        do { draft = try FileReplacement(of: path, mode: old == nil ? 0o666 : 0o600) } catch {
            throw ClientFailure.file("write", path)
        }
        let descriptor = draft.descriptor
        let work: @Sendable () async throws -> Void = { try await writer(descriptor) }
        try await race(work) {
            for await _ in interrupts { throw ClientFailure(code: .interrupted, message: "") }
        }
        if let old {
            // Only root may give a file away.
            _ = fchown(descriptor, old.st_uid, old.st_gid)
            _ = fchmod(descriptor, old.st_mode & 0o777)
        }
        do { try draft.commit() } catch { throw ClientFailure.file("write", path) }
    }
}
