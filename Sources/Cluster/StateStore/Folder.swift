import Glibc
import System

/// A failed system call on a file or folder of the store.
package struct FolderError: Error, Hashable, Sendable, CustomStringConvertible {
    package let operation: String
    package let path: String
    /// The operating system's error number.
    package let number: Int32

    package var description: String {
        "Cannot \(self.operation) '\(self.path)': \(String(cString: strerror(self.number)))"
    }

    /// No space is left, or a quota is exhausted.
    package var isOutOfSpace: Bool { self.number == ENOSPC || self.number == EDQUOT }
}

/// The system calls that the store makes besides SQLite's.
enum Folder {
    private static let removalAttempts = 5

    /// Creates a folder durably, unless it exists. Its parent must exist.
    static func make(_ path: String) throws {
        if mkdir(path, 0o750) != 0 {
            if errno == EEXIST { return }
            throw FolderError(operation: "make the folder", path: path, number: errno)
        }
        // What is stored in it is durable only if the folder itself is.
        try self.synchronize(self.parent(of: path))
    }

    static func parent(of path: String) -> String {
        let parent = path.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
        return parent.isEmpty ? (path.hasPrefix("/") ? "/" : ".") : parent
    }

    /// Syncs a folder's entries.
    static func synchronize(_ path: String) throws { try self.synchronize(path, flags: O_RDONLY | O_DIRECTORY) }

    static func synchronizeFile(_ path: String) throws { try self.synchronize(path, flags: O_RDONLY) }

    private static func synchronize(_ path: String, flags: Int32) throws {
        let descriptor = open(path, flags | O_CLOEXEC)
        guard descriptor >= 0 else { throw FolderError(operation: "open", path: path, number: errno) }
        defer { close(descriptor) }
        if fsync(descriptor) != 0 { throw FolderError(operation: "synchronize", path: path, number: errno) }
    }

    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    /// Without `.` and `..`; in no order.
    static func names(in path: String) throws -> [String] {
        do { return try FileCalls.list(path).names } catch {
            throw FolderError(operation: "list the folder", path: path, number: error.number)
        }
    }

    static func remove(_ path: String) throws {
        if unlink(path) != 0, errno != ENOENT {
            throw FolderError(operation: "remove", path: path, number: errno)
        }
    }

    /// Removes a folder recursively, as deep as the store nests them; does nothing if it is missing. Another thread may
    /// remove it concurrently, or create a few last files in it.
    static func removeTree(_ path: String, depth: Int = 3) throws {
        if unlink(path) == 0 || errno == ENOENT { return }
        guard errno == EISDIR || errno == EPERM, depth > 0 else {
            throw FolderError(operation: "remove", path: path, number: errno)
        }
        for attempt in 1...self.removalAttempts {
            let names: [String]
            do { names = try self.names(in: path) } catch let error as FolderError where error.number == ENOENT {
                return
            }
            for name in names { try self.removeTree("\(path)/\(name)", depth: depth - 1) }
            if rmdir(path) == 0 || errno == ENOENT { return }
            guard errno == ENOTEMPTY, attempt < self.removalAttempts else {
                throw FolderError(operation: "remove the folder", path: path, number: errno)
            }
        }
    }

    static func move(_ source: String, to target: String) throws {
        if rename(source, target) != 0 {
            throw FolderError(operation: "move to '\(target)' the file", path: source, number: errno)
        }
    }

    /// Creates a hard link. Returns false on failure, for example if the file is gone.
    static func link(_ source: String, as target: String) -> Bool { Glibc.link(source, target) == 0 }

    /// The size of a file; nil if it does not exist.
    static func size(of path: String) throws -> UInt64? {
        var facts = stat()
        guard stat(path, &facts) == 0 else {
            if errno == ENOENT { return nil }
            throw FolderError(operation: "look at", path: path, number: errno)
        }
        return UInt64(max(0, facts.st_size))
    }

    /// Calls `body` with all bytes of a file, a piece at a time. All pieces but the last have the same size.
    static func read(_ path: String, pieceBytes: Int = 1 << 20, _ body: (UnsafeRawBufferPointer) throws -> Void) throws
    {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FolderError(operation: "open", path: path, number: errno) }
        defer { close(descriptor) }
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: pieceBytes, alignment: 16)
        defer { memory.deallocate() }
        while true {
            let filled: Int
            do { filled = try FileCalls.fill(memory, from: descriptor) } catch {
                throw FolderError(operation: "read", path: path, number: error.number)
            }
            if filled > 0 { try body(UnsafeRawBufferPointer(rebasing: memory[..<filled])) }
            if filled < pieceBytes { return }
        }
    }
}
