import Glibc
import ProcessKit
import System

/// A folder on a local or shared file system that has hard links. Only its owner and group may read it.
struct FolderStore: FileStore {
    let root: String

    func prepare() throws {
        try Files.makeFolder(root)
        // This also closes what is there already. Another user's folder keeps the rights that this user chose.
        var facts = stat()
        if stat(root, &facts) == 0, facts.st_mode & S_ISVTX == 0 { chmod(root, facts.st_mode & 0o7770) }
        try? FileReplacement.synchronize(folder: root + "/..")
    }

    func read(_ path: String) throws -> [UInt8]? {
        do {
            return try Files.read("\(root)/\(path)")
        } catch {
            if access("\(root)/\(path)", F_OK) != 0, errno == ENOENT { return nil }
            throw error
        }
    }

    func create(_ path: String, _ content: [UInt8]) throws -> Bool {
        try draft(of: path, content).commitIfAbsent()
    }

    func replace(_ path: String, _ content: [UInt8]) throws { try draft(of: path, content).commit() }

    func remove(_ path: String) throws {
        guard unlink("\(root)/\(path)") == 0 else {
            let number = errno
            if number == ENOENT { return }
            throw SystemFailure.system("delete '\(root)/\(path)'", number)
        }
        let parts = path.split(separator: "/").dropLast().map(String.init)
        let folder = ([root] + parts).joined(separator: "/")
        try FileReplacement.synchronize(folder: folder)
        // As in a bucket, a table's inner folders exist only while they have files.
        if parts.count > 1 { rmdir(folder) }
    }

    func list(_ folder: String, page: ([String]) throws -> Void) throws {
        let entries = try entries(of: folder)
        try page(entries.filter { !$0.isFolder }.map(\.name))
        for (name, isFolder) in entries where isFolder {
            try list("\(folder)/\(name)") { try page($0.map { "\(name)/\($0)" }) }
        }
    }

    func folders(_ folder: String) throws -> [String] {
        try entries(of: folder).filter(\.isFolder).map(\.name).sorted()
    }

    private func entries(of folder: String) throws -> [(name: String, isFolder: Bool)] {
        let path = "\(root)/\(folder)"
        do throws(FileCalls.Failure) {
            let (names, failure) = try FileCalls.list(path)
            // A list that was cut short would pass for files that are gone.
            if let failure { throw failure }
            return names.map { name in
                var status = stat()
                return (name, lstat("\(path)/\(name)", &status) == 0 && status.st_mode & S_IFMT == S_IFDIR)
            }
        } catch {
            if error.number == ENOENT { return [] }
            throw SystemFailure.system("list '\(path)'", error.number)
        }
    }

    private func draft(of path: String, _ content: [UInt8]) throws -> FileReplacement {
        let parts = path.split(separator: "/")
        var folder = root
        for part in parts.dropLast() {
            if mkdir("\(folder)/\(part)", 0o770) == 0 {
                try FileReplacement.synchronize(folder: folder)
            } else if case let number = errno, number != EEXIST {
                throw SystemFailure.system("make the folder '\(folder)/\(part)'", number)
            }
            folder += "/\(part)"
        }
        let draft = try FileReplacement(of: "\(root)/\(path)", mode: 0o660)
        try draft.write(content)
        return draft
    }
}
