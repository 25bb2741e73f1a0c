import Glibc
import JSON
import JobKit

/// The actions `archive` and `extract`.
extension FileJob {
    private static let entryLimit = 100_000
    /// Of the folders around a file.
    private static let depthLimit = 32

    func archive() throws -> JSONValue {
        let draft = try files.target(with.required("to"))
        let target = draft.target
        let formats: [(String, Archive.Format)] = [
            (".zip", .zip), (".tar", .tar), (".tar.gz", .tarGzip), (".tgz", .tarGzip),
        ]
        guard let format = formats.first(where: { target.name.hasSuffix($0.0) })?.1 else {
            throw JobFailure.invalid("Expected a name that ends in .zip, .tar, .tar.gz or .tgz for 'with.to'")
        }
        let archive = try Archive(writing: draft, as: format)
        var count = 0
        func write(_ file: FileSource, as name: String) throws {
            try archive.begin(name, size: file.size, modified: file.facts.st_mtim.tv_sec)
            try file.forEachPiece(attempt, archive.write)
            count += 1
        }
        func add(_ place: FilePlace, as names: [String]) throws {
            guard count < Self.entryLimit, names.count - 1 <= Self.depthLimit else { throw Self.tooManyEntries }
            if place.facts?.kind == S_IFDIR {
                for child in try place.children(limit: Self.entryLimit, where: { !$0.hasPrefix(".thalweg-") })
                where child.path != target.path && [S_IFDIR, S_IFREG].contains(child.facts?.kind) {
                    try add(child, as: names + [child.name])
                }
                return
            }
            try write(FileSource(place), as: names.joined(separator: "/"))
        }
        for path in try with.texts("paths") ?? [with.required("path")] {
            if let object = try ObjectPath(path) {
                try write(files.source(path), as: object.fileName)
            } else {
                let source = try files.folders.locate(path)
                try add(source, as: AllowedFolders.names(in: source.path).suffix(1))
            }
        }
        try archive.finish()
        return try commit(draft, ["files": .count(count)])
    }

    func extract() throws -> JSONValue {
        let limit = try with.requiredInteger("maxMegabytes") << 20
        let (source, to) = (try self.source(), try with.required("to"))
        let folder = try isObject("to") ? nil : place("to", isTarget: true)
        let archive = try Archive(reading: source)
        var (count, total) = (0, 0)
        var buffer = [UInt8](repeating: 0, count: FileSource.pieceBytes)
        for _ in 0..<Self.entryLimit {
            guard let entry = try archive.next() else {
                return Self.result(folder?.path ?? to, bytes: total, ["files": .count(count)])
            }
            let name = entry.name
            let names = AllowedFolders.names(in: name)
            guard entry.kind != .other, !names.contains("..") else {
                throw JobFailure.badContent("Expected only files and folders below the target, but got \(quoted(name))")
            }
            guard entry.kind == .file, !names.isEmpty else { continue }
            guard names.count - 1 <= Self.depthLimit else { throw Self.tooManyEntries }
            let draft =
                try folder.map { try FileDraft(for: $0.descend(names, isTarget: true), attempt) }
                ?? files.target(to + (to.hasSuffix("/") ? "" : "/") + names.joined(separator: "/"))
            while case let size = try archive.read(into: &buffer, count: FileSource.pieceBytes), size != 0 {
                try attempt.check()
                total += size
                guard total <= limit else { throw JobFailure.tooLarge("the archive holds more than 'maxMegabytes'") }
                try draft.write(Array(buffer[..<size]))
            }
            _ = try draft.commit(overwrite)
            count += 1
        }
        throw Self.tooManyEntries
    }

    private static var tooManyEntries: JobFailure {
        .tooLarge("Expected at most \(entryLimit) files in \(depthLimit) levels of folders, but got more")
    }
}
