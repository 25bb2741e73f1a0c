package import Glibc
import System

/// File system helpers for tools and tests.
package enum Files {
    /// The bytes of a file. Reading stops after the chunk that reaches `limit`.
    package static func read(_ path: String, limit: Int = .max) throws -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SystemFailure.system("read '\(path)'") }
        defer { close(descriptor) }
        do { return try FileCalls.read(descriptor, stoppingAbove: limit - 1) } catch {
            throw SystemFailure.system("read '\(path)'", error.number)
        }
    }

    /// The bytes of a file; nil when it cannot be read.
    package static func contents(_ path: String, limit: Int = .max) -> [UInt8]? { try? Self.read(path, limit: limit) }

    /// A file as text; nil when it cannot be read.
    package static func text(_ path: String) -> String? {
        Self.contents(path).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Writes a file, replacing what was there.
    package static func write(_ bytes: some Collection<UInt8>, to path: String) throws {
        let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw SystemFailure.system("write '\(path)'") }
        defer { close(descriptor) }
        try Self.append(Array(bytes), to: descriptor, path: path)
    }

    /// Writes all bytes to an open file, at its position.
    /// - Parameter path: what an error calls the file.
    package static func append(_ bytes: [UInt8], to descriptor: Int32, path: String) throws {
        do { try FileCalls.write(bytes, to: descriptor) } catch {
            throw SystemFailure.system("write '\(path)'", error.number)
        }
    }

    /// Opens a file for appending.
    package static func openToAppend(_ path: String) throws -> Int32 {
        let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw SystemFailure.system("open '\(path)'") }
        return descriptor
    }

    package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    /// The size of a file in bytes; nil if there is none.
    package static func size(_ path: String) -> Int? {
        var status = stat()
        return stat(path, &status) == 0 ? Int(status.st_size) : nil
    }

    /// The absolute path, with symbolic links resolved.
    package static func absolute(_ path: String) throws -> String {
        guard let resolved = realpath(path, nil) else { throw SystemFailure.system("find '\(path)'") }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}

extension Files {
    /// Creates a folder and its missing parents.
    package static func makeFolder(_ path: String) throws {
        var made = path.hasPrefix("/") ? "/" : ""
        for part in path.split(separator: "/") {
            made += made.isEmpty || made.hasSuffix("/") ? String(part) : "/" + part
            if mkdir(made, 0o755) != 0, errno != EEXIST { throw SystemFailure.system("make the folder '\(made)'") }
        }
    }

    /// Makes a new, empty folder for temporary files.
    package static func makeTemporaryFolder(in parent: String? = nil) throws -> String {
        var template = Array("\(parent ?? SystemText.environment("TMPDIR") ?? "/tmp")/thalweg.XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw SystemFailure.system("make a temporary folder") }
        return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// The names in a folder, sorted; empty when it is not there.
    package static func names(in folder: String) -> [String] {
        (try? FileCalls.list(folder))?.names.sorted() ?? []
    }

    /// Visits a folder's contents in post-order, down to a depth of 32. Links are not followed.
    package static func walk(_ folder: String, depth: Int = 0, _ visit: (String, stat) -> Void) {
        guard depth < 32 else { return }
        for name in Self.names(in: folder) {
            let path = "\(folder)/\(name)"
            var status = stat()
            guard lstat(path, &status) == 0 else { continue }
            if status.st_mode & S_IFMT == S_IFDIR { Self.walk(path, depth: depth + 1, visit) }
            visit(path, status)
        }
    }

    /// The disk usage of a folder's files, in bytes. Files that disappear meanwhile are skipped.
    package static func allocatedBytes(in folder: String) -> Int {
        var total = 0
        Self.walk(folder) { _, status in
            if status.st_mode & S_IFMT != S_IFDIR { total += Int(status.st_blocks) * 512 }
        }
        return total
    }

    /// Removes a folder with everything in it.
    package static func removeTree(_ folder: String) {
        Self.walk(folder) { path, status in
            if status.st_mode & S_IFMT == S_IFDIR { rmdir(path) } else { unlink(path) }
        }
        rmdir(folder)
    }

    /// The space available to unprivileged users in a folder's file system; nil on an error.
    package static func freeBytes(_ folder: String) -> UInt64? {
        var status = statvfs()
        guard statvfs(folder, &status) == 0 else { return nil }
        return UInt64(status.f_bavail) * UInt64(status.f_frsize)
    }
}
