import Databases
import JSON
import JobKit
import JobSchema
import Rows

/// The action `query` of `file`, which a loop over a query is made of (`docs/internals/runners.md`). The query runs
/// once, so the loop's steps may change its tables. The last page is in the result, and the others are in an object.
struct QueryPages {
    /// For the object of a loop that never reaches its last page.
    private static let lifetime = Duration.seconds(90 * 86_400)

    private let with: JobArguments
    private let context: JobContext

    init(_ with: JobArguments, _ context: JobContext) {
        self.with = with
        self.context = context
    }

    /// Blocks.
    func run() throws -> JSONValue {
        guard var page = with["page"]?.objectValue else { return try open() }
        let object = try with.text("path").flatMap { try ObjectPath($0) }
        if let items = page["items"] {
            // Pages are read in order, so nothing needs the object any more.
            if let object { try remove(ObjectPath(collection: object.collection, name: object.name)) }
            return JSONValue(members: ["items": items])
        }
        page.set("stamp", object?.pin.map { .string($0) } ?? .null)
        let rows = JSONValue(members: ["action": .string("rows"), "path": with["path"] ?? .null, "page": .object(page)])
        let arguments = try JobArguments(rows, declared: FileJob.declaration.arguments)
        return try FileJob(arguments, context.files, context.attempt)
            .rows(environment: context.feelEnvironment, context.shared(RowBookmarks.self))
    }

    private func open() throws -> JSONValue {
        let rules = try RowRules(with, environment: context.feelEnvironment)
        let source = RowSource(try QueryReader(with, isLoaded: false, context), trims: false).following(rules.schema)
        try source.expect(rules.schema, isStrict: true)
        rules.view = (source.reader as? QueryReader)?.view
        let flow = RowFlow(source, rules, version: nil, rejects: nil, errorLimit: 0, context.attempt)
        var pages: [JSONValue] = []
        var before = 0
        var rows: [JSONValue] = []
        var lines: [UInt8] = []
        var draft: FileDraft?
        func add(_ row: Row) throws {
            if rows.count == FileJob.pageItems || lines.count >= FileJob.pageBytes {
                guard pages.count < FileJob.pageLimit else {
                    throw JobFailure.tooLarge(
                        "The query has more than \(FileJob.pageLimit) pages of rows. Select fewer"
                    )
                }
                draft = try draft ?? newObject()
                try draft?.write(exchange(&lines, with: []))
                pages.append(JSONValue(members: ["before": .count(before), "count": .count(rows.count)]))
                before += exchange(&rows, with: []).count
            }
            let item = row.json.keepingDigits
            let line = item.serialized()
            guard line.count < 1 << 20 else {
                throw RowFault("It is larger than 1 MiB. Select less", code: "TOO_LARGE")
            }
            rows.append(item)
            lines += line + [UInt8(ascii: "\n")]
        }
        while try flow.next(add) {}
        let path = try draft?.commit(.replace).place.path
        return JSONValue(members: [
            "count": .count(before + rows.count), "path": path.map { .string($0) } ?? .null, "pages": .array(pages),
            "before": .count(before), "rows": .array(rows),
        ])
    }

    /// Most items are done by now, so a missing permission must not stop the loop.
    private func remove(_ object: ObjectPath) throws {
        do {
            _ = try context.files.objects.delete(object, sparesOlder: false)
        } catch let failure as JobFailure where failure.code == "REFUSED" {
            context.attempt.note("The query's rows stay until they expire: \(failure.text)")
        }
    }

    private func newObject() throws -> FileDraft {
        let object = ObjectPath(collection: JobFiles.loopCollection, name: "\(context.attempt.jobKey).jsonl")
        return try context.files.target(object, timeToLive: Self.lifetime)
    }
}
