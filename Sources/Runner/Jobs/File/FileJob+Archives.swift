import CJobs
import Glibc
import JSON
import JobKit

/// libarchive only turns entries into bytes and back. Files are opened here, so they stay within the allowed folders.
extension FileJob {
    private static let entryLimit = 100_000
    private static let depthLimit = 32

    func archive() throws -> JSONValue {
        let target = try place("to", isTarget: true)
        let formats = [(".zip", CJOBS_ZIP), (".tar", CJOBS_TAR), (".tar.gz", CJOBS_TAR_GZIP), (".tgz", CJOBS_TAR_GZIP)]
        guard let format = formats.first(where: { target.name.hasSuffix($0.0) })?.1 else {
            throw JobFailure.invalid("Expected a name that ends in .zip, .tar, .tar.gz or .tgz for 'with.to'")
        }
        let sources = try (with.texts("paths") ?? [with.required("path")]).map { try folders.locate($0) }
        try Self.loadLibrary()
        let draft = try FileDraft(for: target, attempt)
        guard let archive = cjobs_archive_create(draft.file.number, format) else {
            throw JobFailure.file("write", target.path)
        }
        defer { withExtendedLifetime(draft) { cjobs_archive_free(archive) } }
        var count = 0
        func add(_ place: FilePlace, as names: [String]) throws {
            guard count < Self.entryLimit, names.count <= Self.depthLimit else { throw Self.tooManyEntries }
            if place.facts?.kind == S_IFDIR {
                for child in try place.children(limit: Self.entryLimit, where: { !$0.hasPrefix(".thalweg-") })
                where child.path != target.path && [S_IFDIR, S_IFREG].contains(child.facts?.kind) {
                    try add(child, as: names + [child.name])
                }
                return
            }
            let (file, name) = (try FileSource(place), names.joined(separator: "/"))
            try Self.require(
                cjobs_archive_begin(archive, name, Int64(file.size), Int64(file.facts.st_mtim.tv_sec)),
                archive
            )
            try file.forEachPiece(attempt) { try Self.require(cjobs_archive_write(archive, $0, $0.count), archive) }
            count += 1
        }
        for source in sources { try add(source, as: AllowedFolders.names(in: source.path).suffix(1)) }
        try Self.require(cjobs_archive_finish(archive), archive)
        return Self.result(target.path, bytes: try draft.commit(overwrites: overwrites), ["files": .count(count)])
    }

    func extract() throws -> JSONValue {
        let limit = try with.requiredInteger("maxMegabytes") << 20
        let (source, folder) = (try FileSource(place("path")), try place("to", isTarget: true))
        try Self.loadLibrary()
        guard let archive = cjobs_archive_open(source.file.number) else {
            throw JobFailure.badContent("Expected a zip or tar archive at \(quoted(source.path))")
        }
        defer { withExtendedLifetime(source) { cjobs_archive_free(archive) } }
        var (count, total) = (0, 0)
        var buffer = [UInt8](repeating: 0, count: FileSource.pieceBytes)
        for _ in 0..<Self.entryLimit {
            var pointer: UnsafePointer<CChar>?
            let entry = cjobs_archive_next(archive, &pointer)
            if entry == CJOBS_END { return Self.result(folder.path, bytes: total, ["files": .count(count)]) }
            try Self.require(entry != CJOBS_FAILED, archive)
            let name = pointer.map { String(cString: $0) } ?? ""
            let names = AllowedFolders.names(in: name)
            guard entry != CJOBS_OTHER, !names.contains(".."), names.count <= Self.depthLimit else {
                throw JobFailure.badContent("Expected only files and folders below the target, but got \(quoted(name))")
            }
            guard entry == CJOBS_FILE, !names.isEmpty else { continue }
            let draft = try FileDraft(for: folder.descend(names, isTarget: true), attempt)
            while case let size = cjobs_archive_read(archive, &buffer, FileSource.pieceBytes), size != 0 {
                try Self.require(size > 0, archive)
                try attempt.check()
                total += size
                guard total <= limit else { throw JobFailure.tooLarge("the archive holds more than 'maxMegabytes'") }
                try draft.write(Array(buffer[..<size]))
            }
            try draft.commit(overwrites: overwrites)
            count += 1
        }
        throw Self.tooManyEntries
    }

    private static var tooManyEntries: JobFailure {
        .tooLarge("Expected at most \(entryLimit) files in \(depthLimit) levels of folders, but got more")
    }

    private static func loadLibrary() throws {
        guard cjobs_archive_load() else {
            throw JobFailure.unsupported("Archives are not supported on this machine: install libarchive13")
        }
    }

    private static func require(_ isDone: Bool, _ archive: OpaquePointer) throws {
        guard !isDone else { return }
        var number: Int32 = 0
        let text = String(cString: cjobs_archive_error(archive, &number))
        throw [ENOSPC, EDQUOT, EIO].contains(number) ? JobFailure.file("use", "the archive", number) : .badContent(text)
    }
}
