import JSON
import JobKit
import JobSchema

/// Takes text in UTF-8 piece by piece, and gives the rows that have become whole.
protocol RowReader {
    mutating func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue]
}

/// What readers share.
enum RowText {
    static let rowBytes = 1 << 20
    static let tooLarge = JobFailure.tooLarge("Expected rows of at most 1 MiB, but got a larger one")

    static func json(_ bytes: ArraySlice<UInt8>) throws -> JSONValue {
        do {
            return try JSONParser.parse(bytes)
        } catch {
            throw JobFailure.badContent("Expected JSON: \(error)")
        }
    }

    static func row(_ names: [String], _ values: [String]) -> JSONValue {
        var row = JSONObject()
        for (name, value) in zip(names, values) { row.set(name, .string(value)) }
        return .object(row)
    }
}

/// How rows stand in a text, as `from` or `to` says.
struct RowFormat {
    enum Kind: String {
        case csv, json, jsonl, xml, fixed
    }

    struct Column {
        let name: String
        var width = 0
        var isRight = false
    }

    static let readingArguments = [
        JobArgument("format", .text, "`csv`, `json`, `jsonl`, `xml` or `fixed`. Unless given, the file's extension."),
        JobArgument("encoding", .text, "A name that `iconv -l` lists, instead of UTF-8."),
        JobArgument("delimiter", .text, "For `csv`: one ASCII character.", default: .string(",")),
        JobArgument("header", .boolean, "For `csv`: whether the first row has the names.", default: .bool(true)),
        JobArgument("columns", .list(.any), "For `csv`: names. For `fixed`: objects `{name, width, align}`."),
        JobArgument("element", .text, "For `xml`: the name of a row.", default: .string("row")),
    ]
    static let arguments =
        readingArguments + [
            JobArgument("lineEnd", .words(["\n", "\r\n"]), "The line ending to write.", default: .string("\n"))
                .checkedOnlyAtRunTime,
            JobArgument("root", .text, "For writing `xml`: the name of the root.", default: .string("rows")),
        ]
    private static let columnMembers = [
        JobArgument("name", .text, "The field.").required,
        JobArgument("width", .integer(1...10_000), "In characters.").required,
        JobArgument("align", .words(["left", "right"]), "The side of the value.", default: .string("left")),
    ]

    let kind: Kind
    let delimiter: UInt8
    let hasHeader: Bool
    /// Nil leaves them to the header, or to the first row.
    let columns: [Column]?
    let lineEnd: [UInt8]
    let element: String
    let root: String

    /// - Parameter path: the argument that names the file.
    init(_ with: JobArguments, path: String = "file") throws {
        let name = try with.text("format") ?? with.text(path)?.split(separator: ".").last?.lowercased()
        guard let kind = name.flatMap(Kind.init) else {
            throw with.mismatch("format", expected: "csv, json, jsonl, xml or fixed")
        }
        let delimiter = Array(try (with.text("delimiter") ?? ",").utf8)
        guard delimiter.count == 1, !"\"\r\n".utf8.contains(delimiter[0]) else {
            throw with.mismatch("delimiter", expected: "one ASCII character")
        }
        (self.kind, self.delimiter, hasHeader) = (kind, delimiter[0], try with.flag("header"))
        lineEnd = Array(try (with.text("lineEnd") ?? "\n").utf8)
        (element, root) = (try with.text("element") ?? "row", try with.text("root") ?? "rows")
        guard kind == .fixed else {
            columns = try with.texts("columns")?.map { Column(name: $0) }
            return
        }
        guard let list = try with.list("columns") else { throw with.mismatch("columns", expected: "a list") }
        columns = try list.map { value in
            let column = try JobArguments(value, declared: Self.columnMembers, path: "columns")
            guard let width = try column.integer("width") else {
                throw column.mismatch("width", expected: "a whole number")
            }
            let isRight = try column.word("align") == "right"
            return Column(name: try column.required("name"), width: width, isRight: isRight)
        }
    }

    func makeReader() throws -> any RowReader {
        switch kind {
        case .csv: CSVReader(self)
        case .json: JSONListReader()
        case .jsonl: LineReader { try RowText.json($0) }
        case .xml: try XMLRowReader(element: element)
        case .fixed: LineReader { fixedRow(String(decoding: $0, as: UTF8.self)) }
        }
    }

    private func fixedRow(_ line: String) -> JSONValue {
        var rest = line.unicodeScalars[...]
        let values = (columns ?? []).map { column in
            var field = rest.prefix(column.width).drop { $0 == " " }
            while field.last == " " { field.removeLast() }
            rest = rest.dropFirst(column.width)
            return String(field)
        }
        return RowText.row((columns ?? []).map(\.name), values)
    }
}
