import BuiltInJobs
import JSON
import JobKit
import JobSchema
import Rows

/// The files and rows that a plug-in reads and writes during one call. It blocks, and is used by one thread at a time.
/// What is not closed by the end of the call is discarded.
final class PluginStreams: @unchecked Sendable {
    private enum Stream {
        case rows(RowSource)
        case bytes(FileSource, offset: Int)
        case newRows(RowTarget, Overwrite)
        case newBytes(FileDraft, Overwrite)
    }

    private static let streamLimit = 16
    private static let batch = (rows: 1_000, bytes: 1 << 20)

    private let context: JobContext
    /// These paths may be used, and all below them.
    private let roots: [String]
    private var streams: [Int: Stream] = [:]
    private var lastNumber = 0

    init(_ context: JobContext, roots: [String]) { (self.context, self.roots) = (context, roots) }

    func serve(_ method: String, _ given: JobArguments) throws -> JSONValue {
        try context.attempt.check()
        if method == "open" || method == "create" {
            guard streams.count < Self.streamLimit else {
                throw JobFailure.invalid("A call may have \(Self.streamLimit) open streams. Close one first")
            }
            lastNumber += 1
            streams[lastNumber] = try method == "open" ? open(given) : create(given)
            return JSONValue(members: ["stream": .count(lastNumber)])
        }
        let number = try given.requiredInteger("stream")
        switch (method, streams[number]) {
        case ("read", .rows(let source)): return JSONValue(members: ["rows": .array(try Self.read(source))])
        case ("read", .bytes(let file, let offset)):
            let piece = try file.piece(at: offset, limit: Self.batch.bytes, context.attempt)
            streams[number] = .bytes(file, offset: offset + piece.count)
            // This spares a small file one of its requests.
            let isLast = offset + piece.count == file.size
            if isLast { try file.checkUnchanged() }
            return JSONValue(members: ["data": .base64(piece), "isLast": .bool(isLast)])
        case ("write", .newRows(let target, _)):
            guard let values = try given.list("rows") else { throw given.mismatch("rows", expected: "a list") }
            let row = Row()
            for value in values {
                row.set(value)
                do { try target.add(row) } catch let fault as RowFault {
                    throw JobFailure(fault.code, fault.text, isFinal: true)
                }
            }
        case ("write", .newBytes(let draft, _)):
            guard let bytes = try given.bytes("data") else { throw given.mismatch("data", expected: "Base64") }
            try draft.write(bytes)
        case ("close", let stream?):
            streams[number] = nil
            return try Self.finish(stream)
        default: throw JobFailure.invalid("There is no stream \(number) to \(method)")
        }
        return JSONValue(members: [:])
    }

    private func permitted(_ path: String) throws -> String {
        let isBelow = roots.contains { root in
            !root.isEmpty && (path == root || path.utf8.starts(with: (root.hasSuffix("/") ? root : root + "/").utf8))
        }
        guard isBelow else {
            throw JobFailure.notAllowed(
                "The plug-in may not use \(quoted(path)). Pass the path as an argument, or add it to 'needs.folders'"
            )
        }
        if let cluster = try? context.cluster { try context.attempt.wait { try await cluster.place([path]) } }
        return path
    }

    /// Checks `rows` as `transform` checks its `from` or `to`, without databases and HTTP.
    private static func options(_ value: JSONValue, like side: String) throws -> JobArguments {
        let transform = BuiltInJobs.declarations.first { $0.name == "transform" }
        guard case .object(let members)? = transform?.arguments.first(where: { $0.name == side })?.type else {
            preconditionFailure("Expected 'transform' to declare '\(side)'")
        }
        let formats = RowFormat.readingArguments + RowFormat.layoutArguments + RowFormat.writingArguments
        let names = ["file", "text", "rows", "overwrite"] + formats.map(\.name)
        return try JobArguments(value, declared: members.filter { names.contains($0.name) }, path: "rows")
    }

    private func open(_ given: JobArguments) throws -> Stream {
        guard let rows = given["rows"] else {
            return .bytes(try context.files.source(permitted(given.required("file"))), offset: 0)
        }
        let from = try Self.options(rows, like: "from")
        if let list = try from.list("rows") { return .rows(RowSource(rows: list, trims: try from.flag("trim"))) }
        let format = try RowFormat(from, path: from.text("file").map { try ObjectPath($0)?.plain ?? $0 })
        let schema = try RowSchema(JobArguments(JSONValue(members: [:]), path: "rows"))
        if let text = try from.text("text") { return .rows(try RowSource(text: text, format, schema)) }
        let file = try context.files.source(permitted(from.required("file")))
        return .rows(try RowSource(file, format, schema, context.attempt))
    }

    private func create(_ given: JobArguments) throws -> Stream {
        func draft(_ path: String) throws -> FileDraft {
            try context.files.target(permitted(path), role: "stream\(lastNumber)")
        }
        guard let rows = given["rows"] else {
            return .newBytes(try draft(given.required("file")), try Overwrite(given))
        }
        let to = try Self.options(rows, like: "to")
        guard !to.members.isEmpty else { return .newRows(RowTarget(), .replace) }
        let path = try to.text("file")
        return .newRows(try RowTarget(RowFormat(to, path: path), to: path.map(draft)), try Overwrite(to))
    }

    private static func read(_ source: RowSource) throws -> [JSONValue] {
        var (rows, bytes) = ([JSONValue](), 0)
        let row = Row()
        while rows.count < batch.rows, bytes < batch.bytes, try source.readSound(into: row) {
            rows.append(row.json)
            bytes += row.size
        }
        return rows
    }

    private static func finish(_ stream: Stream) throws -> JSONValue {
        switch stream {
        case .rows, .bytes: return JSONValue(members: [:])
        case .newRows(let target, let overwrite): return .object(try target.finish(overwrite))
        case .newBytes(let draft, let overwrite):
            let (place, size) = try draft.commit(overwrite)
            return JSONValue(members: ["path": .string(place.path), "bytes": .count(size)])
        }
    }
}
