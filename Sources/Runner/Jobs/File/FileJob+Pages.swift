import Basics
import FEEL
import Glibc
import JSON
import JobKit
import Rows

/// The actions `rows` and `files`, which loops are made of (`docs/internals/runners.md`). Without `page` they find the
/// pages; with one of these they give its items.
extension FileJob {
    static let pageItems = 500
    /// A page ends with the row that takes it beyond this.
    static let pageBytes = 256 << 10
    static let pageLimit = 30_000
    private static let fileLimit = 200_000
    /// The marks of the most files still fit into a result.
    private static let markBytes = 6

    func rows(environment: FEELEnvironment, _ bookmarks: RowBookmarks) throws -> JSONValue {
        let (file, rules) = (try rowSource(), try RowRules(with, environment: environment))
        let options = with.members.filter { $0.key != "page" }.flatMap { [JSONValue.string($0.key), $0.value] }
        let subject = file.stamp + String(decoding: JSONValue.array(options).serialized(), as: UTF8.self)
        let (format, row) = (try RowFormat(with, path: file.path), Row())
        func next(_ rows: RowSource) throws -> JSONValue? {
            guard try rows.read(into: row) else { return nil }
            do {
                return try rules.apply(to: row, index: rows.position) { _ in }?.json
            } catch {
                throw JobFailure(error.code, "\(rows.describe(error, of: row)) in \(quoted(file.path))", isFinal: true)
            }
        }
        guard let page = try with.object("page") else {
            let rows = try RowSource(file, format, rules.schema, attempt)
            rows.checkColumns(attempt)
            rules.warn(in: attempt)
            let found = try pages(stamp: file.stamp) {
                if rows.position % 8_192 == 8_191 { attempt.progress(rows.progress) }
                let item = try next(rows)
                if item != nil { rows.use(row, attempt) }
                return item
            }
            try rows.giveClosingWarnings(attempt)
            // The engine then knows that a name which one item lacks is no column.
            guard rows.hasColumns, var table = found.objectValue else { return found }
            table.set("isTable", .bool(true))
            return .object(table)
        }
        guard try page.text("stamp") == file.stamp else {
            let text = "\(quoted(file.path)) has changed since the loop began; cancel this run and start a new one"
            throw JobFailure("CHANGED", text, isFinal: true)
        }
        let before = try page.integer("before") ?? 0
        let rows = try bookmarks.take(subject, before: before) ?? RowSource(file, format, rules.schema, attempt)
        rows.resume(file, attempt)
        while rows.position < before, try rows.read(into: row) {}
        let items = try (0..<(page.integer("count") ?? 1)).compactMap { _ in try next(rows) }
        try file.checkUnchanged()
        bookmarks.keep(rows, subject: subject)
        return JSONValue(members: ["items": .array(items)])
    }

    /// Reads all rows, so that a loop over a file with a fault does not begin.
    private func pages(stamp: String, _ next: () throws -> JSONValue?) throws -> JSONValue {
        var (pages, before) = ([JSONValue](), 0)
        while true {
            var (count, bytes) = (0, 0)
            while count < Self.pageItems, bytes < Self.pageBytes, let row = try next() {
                (count, bytes) = (count + 1, bytes + row.serialized().count)
            }
            guard count > 0 else { return JSONValue(members: ["count": .count(before), "pages": .array(pages)]) }
            guard pages.count < Self.pageLimit else {
                throw JobFailure.tooLarge("The file has more than \(Self.pageLimit) pages of rows. Split it")
            }
            pages.append(
                JSONValue(members: ["before": .count(before), "count": .count(count), "stamp": .string(stamp)])
            )
            before += count
        }
    }

    /// A page is a range of names with a mark of each, so the steps of a loop may move, delete and add files: only what
    /// was there at first is an item.
    func filePages() throws -> JSONValue {
        if let page = try with.object("page") {
            let (first, last) = (try page.required("first"), try page.required("last"))
            let marks = try Self.marks(of: page)
            let items = try listed { first <= $0 && $0 <= last && marks?.contains(Self.mark($0)) != false }
            return JSONValue(members: ["items": items])
        }
        let names = try matching(limit: Self.fileLimit).filter { $0.facts?.kind == S_IFREG }.map(\.name)
        let pages = stride(from: 0, to: names.count, by: Self.pageItems).map { start -> JSONValue in
            let end = min(start + Self.pageItems, names.count)
            let marks: [UInt8] = names[start..<end].flatMap(Self.mark)
            return JSONValue(members: [
                "before": .count(start), "first": .string(names[start]), "last": .string(names[end - 1]),
                "marks": .string(Base64.encode(marks)),
            ])
        }
        return JSONValue(members: ["count": .count(names.count), "pages": .array(pages)])
    }

    private static func mark(_ name: String) -> [UInt8] { Array(Digest.of(Array(name.utf8)).prefix(markBytes)) }

    /// Nil for a page that has none, which stands for its whole range.
    private static func marks(of page: JobArguments) throws -> Set<[UInt8]>? {
        guard let text = try page.text("marks") else { return nil }
        guard let bytes = Base64.decode(padded: text), bytes.count.isMultiple(of: markBytes) else {
            throw page.mismatch("marks", expected: "the marks of a page")
        }
        return Set(stride(from: 0, to: bytes.count, by: markBytes).map { Array(bytes[$0..<$0 + markBytes]) })
    }
}
