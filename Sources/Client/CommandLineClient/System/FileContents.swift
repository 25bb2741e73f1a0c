import Glibc
import System

/// Reads whole files that a user names.
package enum FileContents {
    /// The size limit for a deployed file. The server's own limit is lower.
    package static let deploymentBytesLimit = 16 << 20
    static let variablesBytesLimit = 16 << 20

    /// The bytes of the file at `path`; a usage failure when it cannot be read or is larger than `limit`.
    package static func read(_ path: String, limit: Int) throws(ClientFailure) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw .usage("cannot read \(path): \(SystemInfo.description(of: errno))")
        }
        defer { close(descriptor) }
        return try Self.readAll(descriptor, name: path, limit: limit)
    }

    package static func readStandardInput(limit: Int) throws(ClientFailure) -> [UInt8] {
        try Self.readAll(STDIN_FILENO, name: "standard input", limit: limit)
    }

    private static func readAll(_ descriptor: Int32, name: String, limit: Int) throws(ClientFailure) -> [UInt8] {
        let bytes: [UInt8]
        do { bytes = try FileCalls.read(descriptor, stoppingAbove: limit) } catch {
            throw .usage("cannot read \(name): \(SystemInfo.description(of: error.number))")
        }
        guard bytes.count <= limit else { throw .usage("\(name) is too large; the limit is \(limit) bytes") }
        return bytes
    }
}
