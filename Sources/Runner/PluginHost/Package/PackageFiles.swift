import Glibc
import JobKit
import JobSchema
import ProcessKit

/// Collects the files of a plug-in from a folder or a zip file, within the limits of a package.
struct PackageFiles {
    private static let depthLimit = 32

    private var files: [String: [UInt8]] = [:]
    private var room = PluginPackage.byteLimit

    /// What editors, Python and archivers leave behind.
    private static func isIgnored(_ name: String) -> Bool {
        name.hasPrefix(".") || name == "__pycache__" || name == "__MACOSX"
    }

    /// Refuses a name that could lead out of the plug-in's folder, or that cannot be written.
    static func check(_ name: String, among files: [String: [UInt8]] = [:]) throws {
        let parts = AllowedFolders.names(in: name)
        guard !name.utf8.starts(with: "/".utf8), !parts.contains(".."), name.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw PluginError(
                "The package has a file named \(quoted(name)). Names must be relative, without '..' and control "
                    + "characters"
            )
        }
        guard parts.count - 1 <= depthLimit, name.utf8.count <= 1_024, parts.allSatisfy({ $0.utf8.count <= 255 }) else {
            throw PluginError("The path \(quoted(name)) is too long. Use at most \(depthLimit) folders and 1024 bytes")
        }
        for count in parts.indices.dropFirst() where files[parts[..<count].joined(separator: "/")] != nil {
            throw PluginError("The folder of \(quoted(name)) is also a file in the package. Rename one of them")
        }
    }

    private static var tooLarge: PluginError {
        let (bytes, count) = (PluginPackage.byteLimit >> 20, PluginPackage.fileLimit)
        return PluginError("A plug-in may have at most \(bytes) MiB in \(count) files. Remove what it does not need")
    }

    private static func irregular(_ name: String) -> PluginError {
        PluginError("\(quoted(name)) is a link or a special file. Replace it with a regular file")
    }

    private mutating func add(_ bytes: [UInt8], as name: String) throws {
        room -= bytes.count
        guard room >= 0, files.count < PluginPackage.fileLimit else { throw Self.tooLarge }
        guard files.updateValue(bytes, forKey: name) == nil else {
            throw PluginError("The package has two files named \(quoted(name)). Pack it again")
        }
    }

    static func read(path: String) throws -> [String: [UInt8]] {
        var facts = stat()
        guard stat(path, &facts) == 0 else {
            throw PluginError("Cannot read \(quoted(path)): \(SystemText.message(errno)). Name a folder or a zip file")
        }
        guard facts.kind != S_IFDIR else {
            var collected = PackageFiles()
            try collected.add(folder: path, as: "")
            return collected.files
        }
        guard facts.kind == S_IFREG else { throw irregular(path) }
        guard facts.st_size <= PluginPackage.byteLimit else { throw tooLarge }
        return try read(zip: Files.read(path, limit: PluginPackage.byteLimit))
    }

    private mutating func add(folder: String, as prefix: String) throws {
        guard access(folder, R_OK | X_OK) == 0 else { throw SystemFailure.system("read '\(folder)'") }
        for name in Files.names(in: folder) where !Self.isIgnored(name) {
            let path = "\(folder)/\(name)"
            var facts = stat()
            try Self.check(prefix + name)
            guard lstat(path, &facts) == 0 else { throw SystemFailure.system("read '\(path)'") }
            switch facts.kind {
            case S_IFDIR: try add(folder: path, as: "\(prefix)\(name)/")
            case S_IFREG: try add(Files.read(path, limit: room + 1), as: prefix + name)
            default: throw Self.irregular(prefix + name)
            }
        }
    }

    static func read(zip: [UInt8]) throws -> [String: [UInt8]] {
        guard zip.starts(with: "PK".utf8) else { throw PluginError("The package is not a zip file") }
        let scratch = try ScratchFile()
        try scratch.write(zip)
        var collected = PackageFiles()
        do {
            try collected.add(Archive(reading: scratch.source()))
        } catch let failure as JobFailure where failure.code == "BAD_CONTENT" {
            throw PluginError("The zip file is damaged: \(failure.text)")
        } catch let failure as JobFailure where failure.code == "NOT_SUPPORTED" {
            throw PluginError("Plug-ins cannot be read here. \(failure.text)")
        }
        // Archivers put a folder's content below its name.
        let files = collected.files
        guard files[PluginManifest.fileName] == nil, let top = files.keys.first.map(AllowedFolders.names)?.first,
            files.keys.allSatisfy({ $0.utf8.starts(with: "\(top)/".utf8) })
        else { return files }
        let pairs = files.map { (AllowedFolders.names(in: $0.key).dropFirst().joined(separator: "/"), $0.value) }
        return Dictionary(pairs) { first, _ in first }
    }

    private mutating func add(_ archive: Archive) throws {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        while let entry = try archive.next() {
            let name = entry.name.replacing("\\", with: "/")
            try Self.check(name)
            let parts = AllowedFolders.names(in: name)
            guard entry.kind != .folder, !parts.isEmpty, !parts.contains(where: Self.isIgnored) else { continue }
            guard entry.kind == .file else { throw Self.irregular(name) }
            var bytes: [UInt8] = []
            while bytes.count <= room, case let count = try archive.read(into: &buffer, count: 64 << 10), count > 0 {
                bytes += buffer[..<count]
            }
            try add(bytes, as: parts.joined(separator: "/"))
        }
    }
}
