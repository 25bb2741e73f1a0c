import Foundation
import Glibc
import System

/// The small files of a data folder, which are read whole and written atomically.
extension DataFolder {
    /// The bytes of a small file; nil if there is none.
    package static func readFile(_ path: String, limit: Int) throws -> [UInt8]? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else {
            if errno == ENOENT || errno == ENOTDIR { return nil }
            throw DataFolderError("Cannot read '\(path)': \(lastError())")
        }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: limit + 1)
        let count = try buffer.withUnsafeMutableBytes { space -> Int in
            do { return try FileCalls.fill(space, from: descriptor) } catch {
                throw DataFolderError("Cannot read '\(path)': \(error)")
            }
        }
        guard count <= limit else { throw DataFolderError("'\(path)' is larger than \(limit) bytes") }
        buffer.removeLast(buffer.count - count)
        return buffer
    }

    /// The first line of a small file; nil if there is none.
    package static func readText(_ path: String) -> String? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: 4_096)
        let count = read(descriptor, &buffer, buffer.count)
        guard count > 0 else { return nil }
        let text = String(decoding: buffer[..<count], as: UTF8.self)
        return text.split(separator: "\n").first.map(String.init)
    }

    /// Writes a small file atomically and durably.
    package static func writeDurably(_ text: String, to name: String, in folder: String) throws {
        try writeDurably(Array(text.utf8), to: name, in: folder)
    }

    package static func writeDurably(_ bytes: [UInt8], to name: String, in folder: String, mode: UInt32 = 0o640) throws
    {
        do {
            try FileReplacement.replace("\(folder)/\(name)", with: bytes, draft: "\(folder)/\(name).new", mode: mode)
        } catch {
            throw DataFolderError("\(error)")
        }
    }

    /// Syncs a folder's entries.
    package static func syncFolder(_ path: String) -> Bool {
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return fsync(descriptor) == 0
    }

    /// The sorted names in a folder.
    package static func names(in directory: String) throws -> [String] {
        guard access("\(directory)/.", R_OK) == 0 else {
            throw NodeFailure("Cannot open the folder '\(directory)': \(DataFolder.lastError())")
        }
        return try FileManager.default.contentsOfDirectory(atPath: directory).sorted()
    }

    /// Keeps a secret in the data folder, where only the folder's owner can read it.
    package func keep(secret: String, as name: String) throws {
        try Self.writeDurably(Array("\(secret)\n".utf8), to: name, in: path, mode: 0o600)
    }

    package static func lastError() -> String { String(cString: strerror(errno)) }
}
