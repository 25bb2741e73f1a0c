import FEEL
import JSON
import JobKit

/// `thalweg:transform`.
struct TransformJob {
    /// How many bad rows, and how many warnings, the log is told of.
    private static let notedLimit = 100

    private let with: JobArguments
    private let rules: RowRules
    private let folders: AllowedFolders
    private let attempt: Attempt

    init(_ with: JobArguments, _ folders: AllowedFolders, _ zones: any TimeZoneRules, _ attempt: Attempt) throws {
        if with["expression"] != nil { try with.allowOnly(["expression", "variables"]) }
        self.with = with
        rules = try RowRules(with, zones: zones)
        (self.folders, self.attempt) = (folders, attempt)
    }

    func run() throws -> JSONValue {
        guard with["expression"] == nil else {
            do {
                return try rules.apply(to: .null, index: 1) { attempt.note($0) } ?? .null
            } catch {
                throw JobFailure("BAD_ROW", error.text, isFinal: true)
            }
        }
        let skips = try with.word("onError") == "skip"
        let errorLimit = skips ? try with.integer("maxErrors") ?? .max : 0
        var target = try RowTarget(with, folders, attempt)
        var (read, written, skipped, warnings) = (0, 0, 0, 0)
        try forEachRow { input in
            try attempt.check()
            read += 1
            do {
                let row = try rules.apply(to: input, index: read) { warning in
                    warnings += 1
                    if warnings <= Self.notedLimit { attempt.note("row \(read): \(warning)") }
                }
                guard let row else { return }
                try target.add(row)
                written += 1
            } catch let fault as RowRules.Fault {
                skipped += 1
                guard skipped <= errorLimit else {
                    throw JobFailure("BAD_ROW", "row \(read): \(fault.text)", isFinal: true)
                }
                if skipped <= Self.notedLimit { attempt.note("row \(read) is left out: \(fault.text)") }
            }
        }
        var result = try target.finish()
        for (name, count) in [("read", read), ("written", written), ("skipped", skipped)] {
            result.set(name, .count(count))
        }
        return .object(result)
    }

    private func forEachRow(_ body: (JSONValue) throws -> Void) throws {
        guard let from = try with.object("from"),
            ["file", "text", "rows"].count(where: { from[$0] != nil }) == 1
        else { throw with.mismatch("from", expected: "an object with one of 'file', 'text' and 'rows'") }
        if let rows = try from.list("rows") { return try rows.forEach(body) }
        var reader = try RowFormat(from).makeReader()
        if let text = try from.text("text") { return try reader.read(Array(text.utf8), isLast: true).forEach(body) }
        let converter = try TextConverter(from.text("encoding"), isReading: true)
        try FileSource(folders.locate(from.required("file"))).forEachPiece(attempt) {
            try reader.read(converter.convert($0), isLast: false).forEach(body)
        }
        try reader.read(converter.convert([], isLast: true), isLast: true).forEach(body)
    }
}

/// Where rows go: into a file, a text or a list.
private struct RowTarget {
    private var writer: RowWriter?
    private var file: (draft: FileDraft, converter: TextConverter, overwrites: Bool)?
    private var rows: [JSONValue] = []
    private var text: [UInt8] = []
    private var size = 0

    init(_ with: JobArguments, _ folders: AllowedFolders, _ attempt: Attempt) throws {
        guard let to = try with.object("to") else { return }
        let encoding = try to.text("encoding")
        writer = RowWriter(try RowFormat(to), encoding: encoding)
        guard let path = try to.text("file") else { return }
        file = (
            try FileDraft(for: folders.locate(path, isTarget: true), attempt),
            try TextConverter(encoding, isReading: false), try to.flag("overwrite")
        )
    }

    mutating func add(_ row: JSONValue) throws {
        if let bytes = try writer?.text(of: row) {
            text += bytes
        } else {
            rows.append(row)
            size += row.serialized().count
        }
        if let file, text.count >= FileSource.pieceBytes {
            try file.draft.write(file.converter.convert(exchange(&text, with: [])))
        }
        guard size + text.count <= JobLimits.resultBytes else { throw JobFailure.resultTooLarge }
    }

    mutating func finish() throws -> JSONObject {
        var result = JSONObject()
        text += try writer?.closing() ?? []
        if let file {
            try file.draft.write(file.converter.convert(text, isLast: true))
            result.set("path", .string(file.draft.target.path))
            result.set("bytes", .count(try file.draft.commit(overwrites: file.overwrites)))
        } else {
            result.set(writer == nil ? "rows" : "text", writer == nil ? .array(rows) : .decoded(text))
        }
        return result
    }
}
