import Basics
import FEEL
import Foundation
import Glibc
import JSON
import JobKit
import Rows

/// `thalweg:file`.
struct FileJob {
    private static let listLimit = 10_000

    let with: JobArguments
    let files: JobFiles
    let attempt: Attempt
    let overwrite: Overwrite
    private let action: String

    init(_ with: JobArguments, _ files: JobFiles, _ attempt: Attempt) throws {
        (action, overwrite) = (try with.word("action"), try Overwrite(with))
        (self.with, self.files, self.attempt) = (with, files, attempt)
    }

    func run(environment: FEELEnvironment, _ bookmarks: RowBookmarks) throws -> JSONValue {
        try attempt.check()
        switch action {
        case "read": return try read()
        case "write": return try write()
        case "copy": return try copy(source(), to: files.target(with.required("to")))
        case "move": return try isObject("path") || isObject("to") ? moveWithObjects() : move()
        case "delete": return try delete()
        case "list": return JSONValue(members: ["files": try listed { _ in true }])
        case "rows": return try rows(environment: environment, bookmarks)
        case "files": return try filePages()
        case "archive": return try archive()
        case "extract": return try extract()
        case _ where PGPJob.actions.contains(action): return try PGPJob.run(self, action: action)
        default:
            let file = try source()
            let hash = try file.hash(with.word("algorithm"), attempt)
            return Self.result(file.path, bytes: file.size, ["hash": .string(hash)])
        }
    }

    func place(_ name: String, isTarget: Bool = false) throws -> FilePlace {
        let place = try files.folders.locate(with.required(name), isTarget: isTarget)
        return try isTarget ? place.warnIfAway(attempt) : place
    }

    func source() throws -> FileSource { try files.source(with.required("path")) }

    static func result(_ path: String, bytes: Int, _ more: KeyValuePairs<String, JSONValue> = [:]) -> JSONValue {
        var object = JSONObject()
        object.set("path", .string(path))
        object.set("bytes", .count(bytes))
        for (name, value) in more { object.set(name, value) }
        return .object(object)
    }

    func commit(_ draft: FileDraft, _ more: KeyValuePairs<String, JSONValue> = [:]) throws -> JSONValue {
        let (place, size) = try draft.commit(overwrite)
        return Self.result(place.path, bytes: size, more)
    }

    private func read() throws -> JSONValue {
        let format = try with.word("format")
        let file = try source()
        let tooLarge = JobFailure.tooLarge("\(quoted(file.path)) is larger than 2 MiB; use the job 'transform' for it")
        guard file.size <= JobLimits.resultBytes else { throw tooLarge }
        var bytes: [UInt8] = []
        if format == "base64" {
            try file.forEachPiece(attempt) { bytes += $0 }
        } else {
            let input = try TextInput(file, encoding: with.text("encoding"), attempt)
            while let piece = try input.next() {
                bytes += piece
                guard bytes.count <= JobLimits.resultBytes else { throw tooLarge }
            }
        }
        let content: JSONValue =
            switch format {
            case "text": .decoded(bytes)
            case "lines": .lines(bytes)
            case "base64": .string(Base64.encode(bytes))
            default: try JobContent.json(bytes[...])
            }
        return Self.result(file.path, bytes: file.size, ["content": content])
    }

    private func write() throws -> JSONValue {
        guard var bytes = with["content"]?.contentBytes else { throw with.mismatch("content", expected: "a value") }
        let isText = try with.word("format") == "text"
        if isText {
            bytes = try TextEncoder(with.text("encoding") ?? "UTF-8").encode(bytes, isLast: true)
        } else if let decoded = Base64.decode(padded: String(decoding: bytes, as: UTF8.self)) {
            bytes = decoded
        } else {
            throw JobFailure.badContent("'with.content' is not valid Base64")
        }
        let draft = try files.target(with.required("path"))
        try isText ? ContentWriter(draft).write(bytes, isLast: true) : draft.write(bytes)
        return try commit(draft)
    }

    func copy(_ source: FileSource, to draft: FileDraft, isMove: Bool = false) throws -> JSONValue {
        if isMove { draft.file.markAsMoved(by: attempt) }
        if source.object == nil { fchmod(draft.file.number, source.facts.st_mode & 0o777) }
        try source.forEachPiece(attempt) { try draft.write($0) }
        return try commit(draft)
    }

    private func move() throws -> JSONValue {
        let (from, target) = (try place("path"), try place("to", isTarget: true))
        if attempt.number > 1, from.facts == nil, target.facts != nil { return try earlierMove(from.path, to: target) }
        let source = try FileSource(from.warnIfOutdated(attempt))
        if let other = target.facts, (other.st_dev, other.st_ino) == (source.facts.st_dev, source.facts.st_ino) {
            throw JobFailure.invalid("'with.path' and 'with.to' are the same file")
        }
        source.file.markAsMoved(by: attempt)
        if let moved = try from.rename(to: target, overwrite, attempt) {
            // If the target had the same content already, the marked file is gone.
            (try? FileSource(moved))?.file.markAsMoved(by: attempt)
            return Self.result(moved.path, bytes: source.size)
        }
        let result = try copy(source, to: FileDraft(for: target, attempt), isMove: true)
        try remove(from)
        return result
    }

    /// A missing source counts as moved only if a target has this job's mark.
    func earlierMove(_ from: String, to target: FilePlace) throws -> JSONValue {
        for candidate in target.candidates(overwrite) {
            guard candidate.facts != nil else { break }
            guard let moved = try? FileSource(candidate), moved.file.wasMoved(by: attempt) else { continue }
            attempt.note("An earlier attempt has moved \(quoted(from)).")
            return Self.result(moved.path, bytes: moved.size)
        }
        throw JobFailure(
            "NOT_FOUND",
            "cannot read \(quoted(from)): there is no such file. "
                + "\(quoted(target.path)) exists, but nothing shows that this job has moved it there"
        )
    }

    private func delete() throws -> JSONValue {
        var (path, existed) = (try with.required("path"), false)
        if let object = try ObjectPath(path) {
            existed = try files.objects.delete(object, sparesOlder: object.version != nil)
            return JSONValue(members: ["path": .string(path), "existed": .bool(existed)])
        }
        do {
            let place = try place("path")
            path = place.path
            if try with.flag("recursive") { try empty(place) }
            try remove(place)
            existed = true
        } catch let failure as JobFailure where failure.code == "NOT_FOUND" {}
        return JSONValue(members: ["path": .string(path), "existed": .bool(existed)])
    }

    func remove(_ place: FilePlace) throws {
        try attempt.check()
        guard unlinkat(place.folder.number, place.name, place.facts?.kind == S_IFDIR ? AT_REMOVEDIR : 0) == 0 else {
            throw JobFailure.file("delete", place.path)
        }
        fsync(place.folder.number)
    }

    /// What the folder has that fits the pattern, by name.
    func matching(limit: Int, where isWanted: (String) -> Bool = { _ in true }) throws -> [FilePlace] {
        let pattern = try with.text("pattern")?.lowercased() ?? "*"
        return try place("path").warnIfOutdated(attempt).children(limit: limit) {
            isWanted($0) && fnmatch(pattern, $0.lowercased(), FNM_PERIOD) == 0
        }
    }

    func listed(where isWanted: (String) -> Bool) throws -> JSONValue {
        let found = try matching(limit: Self.listLimit, where: isWanted).compactMap { place -> JSONValue? in
            guard let facts = place.facts, facts.kind == S_IFREG else { return nil }
            let modified = Date(timeIntervalSince1970: Double(facts.st_mtim.tv_sec)).ISO8601Format()
            return Self.result(
                place.path,
                bytes: facts.st_size,
                ["name": .string(place.name), "modified": .string(modified)]
            )
        }
        return .array(found)
    }
}
