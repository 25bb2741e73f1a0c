import FEEL
import Foundation
import Glibc
import JSON
import JobKit

/// `thalweg:file`.
struct FileJob {
    private static let listLimit = 10_000

    let with: JobArguments
    let folders: AllowedFolders
    let attempt: Attempt
    let overwrites: Bool
    private let action: String

    init(_ with: JobArguments, _ folders: AllowedFolders, _ attempt: Attempt) throws {
        (action, overwrites) = (try with.word("action"), try with.flag("overwrite"))
        (self.with, self.folders, self.attempt) = (with, folders, attempt)
    }

    func run(zones: any TimeZoneRules, _ bookmarks: RowBookmarks) throws -> JSONValue {
        try attempt.check()
        switch action {
        case "read": return try read()
        case "write": return try write()
        case "copy": return try copy(FileSource(place("path")), to: place("to", isTarget: true))
        case "move": return try move()
        case "delete": return try delete()
        case "list": return JSONValue(members: ["files": try listed { _ in true }])
        case "rows": return try rows(zones: zones, bookmarks)
        case "files": return try files()
        case "archive": return try archive()
        case "extract": return try extract()
        default:
            let file = try FileSource(place("path"))
            let hash = try file.hash(with.word("algorithm"), attempt)
            return Self.result(file.path, bytes: file.size, ["hash": .string(hash)])
        }
    }

    func place(_ name: String, isTarget: Bool = false) throws -> FilePlace {
        try folders.locate(with.required(name), isTarget: isTarget)
    }

    static func result(_ path: String, bytes: Int, _ more: KeyValuePairs<String, JSONValue> = [:]) -> JSONValue {
        var object = JSONObject()
        object.set("path", .string(path))
        object.set("bytes", .count(bytes))
        for (name, value) in more { object.set(name, value) }
        return .object(object)
    }

    private func read() throws -> JSONValue {
        let format = try with.word("format")
        let file = try FileSource(place("path"))
        guard file.size <= JobLimits.resultBytes else {
            throw JobFailure.tooLarge("\(quoted(file.path)) is larger than 2 MiB; use the job 'transform' for it")
        }
        var bytes: [UInt8] = []
        try file.forEachPiece(attempt) { bytes += $0 }
        if format != "base64" {
            bytes = try TextConverter(with.text("encoding"), isReading: true).convert(bytes, isLast: true)
        }
        let content: JSONValue =
            switch format {
            case "text": .decoded(bytes)
            case "lines": .lines(bytes)
            case "base64": .string(Data(bytes).base64EncodedString())
            default: try RowText.json(bytes[...])
            }
        return Self.result(file.path, bytes: file.size, ["content": content])
    }

    private func write() throws -> JSONValue {
        guard var bytes = with["content"]?.contentBytes else { throw with.mismatch("content", expected: "a value") }
        if try with.word("format") == "text" {
            bytes = try TextConverter(with.text("encoding"), isReading: false).convert(bytes, isLast: true)
        } else if let data = Data(base64Encoded: Data(bytes)) {
            bytes = Array(data)
        } else {
            throw JobFailure.badContent("Expected base 64 for 'with.content', but got something else")
        }
        let draft = try FileDraft(for: place("path", isTarget: true), attempt)
        try draft.write(bytes)
        return Self.result(draft.target.path, bytes: try draft.commit(overwrites: overwrites))
    }

    private func copy(_ source: FileSource, to target: FilePlace) throws -> JSONValue {
        let draft = try FileDraft(for: target, attempt)
        fchmod(draft.file.number, source.facts.st_mode & 0o777)
        try source.forEachPiece(attempt) { try draft.write($0) }
        return Self.result(target.path, bytes: try draft.commit(overwrites: overwrites))
    }

    private func move() throws -> JSONValue {
        let (from, target) = (try place("path"), try place("to", isTarget: true))
        if attempt.number > 1, from.facts == nil, let moved = target.facts {
            attempt.note("\(quoted(from.path)) is gone and the target is there: an earlier attempt has moved it.")
            return Self.result(target.path, bytes: moved.st_size)
        }
        let source = try FileSource(from)
        if let other = target.facts, (other.st_dev, other.st_ino) == (source.facts.st_dev, source.facts.st_ino) {
            throw JobFailure.invalid("Expected two different files for 'with.path' and 'with.to'")
        }
        if try from.rename(to: target, overwrites: overwrites, attempt) {
            return Self.result(target.path, bytes: source.size)
        }
        let result = try copy(source, to: target)
        try remove(from)
        return result
    }

    private func delete() throws -> JSONValue {
        var (path, existed) = (try with.required("path"), false)
        do {
            let place = try place("path")
            path = place.path
            try remove(place)
            existed = true
        } catch let failure as JobFailure where failure.code == "NOT_FOUND" {}
        return JSONValue(members: ["path": .string(path), "existed": .bool(existed)])
    }

    private func remove(_ place: FilePlace) throws {
        try attempt.check()
        guard unlinkat(place.folder.number, place.name, place.facts?.kind == S_IFDIR ? AT_REMOVEDIR : 0) == 0 else {
            throw JobFailure.file("delete", place.path)
        }
        fsync(place.folder.number)
    }

    /// What the folder has that fits the pattern, by name.
    func matching(limit: Int, where isWanted: (String) -> Bool = { _ in true }) throws -> [FilePlace] {
        let pattern = try with.text("pattern") ?? "*"
        return try place("path").children(limit: limit) { isWanted($0) && fnmatch(pattern, $0, FNM_PERIOD) == 0 }
    }

    func listed(where isWanted: (String) -> Bool) throws -> JSONValue {
        let files = try matching(limit: Self.listLimit, where: isWanted).compactMap { place -> JSONValue? in
            guard let facts = place.facts, facts.kind == S_IFREG else { return nil }
            let modified = Date(timeIntervalSince1970: Double(facts.st_mtim.tv_sec)).ISO8601Format()
            return Self.result(
                place.path,
                bytes: facts.st_size,
                ["name": .string(place.name), "modified": .string(modified)]
            )
        }
        return .array(files)
    }
}
