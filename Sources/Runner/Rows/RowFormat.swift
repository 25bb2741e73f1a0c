import JSON
package import JobKit
package import JobSchema

/// How rows are stored, as `from`, `to` or a loop says.
package struct RowFormat {
    enum Kind: String, CaseIterable {
        case csv, xlsx, json, jsonl, xml, fixed

        init?(path: String) {
            let suffix = ContentWriter.contentName(path).split(separator: ".").last?.lowercased() ?? ""
            self.init(rawValue: ["tsv": "csv", "xlsm": "xlsx", "ndjson": "jsonl"][suffix] ?? suffix)
        }
    }

    /// Whether it has no numbers and booleans of its own.
    package var isAllText: Bool { [.csv, .xml, .fixed].contains(kind) }

    package var isXML: Bool { kind == .xml }

    struct Column {
        let name: String
        var width = 0
        var isRight = false
    }

    private static let commonArguments = [
        JobArgument(
            "format",
            .text,
            "`csv`, `xlsx`, `json`, `jsonl`, `xml` or `fixed`. Unless given, the file's extension."
        ).choosing(from: Kind.allCases.map(\.rawValue)),
        JobArgument(
            "encoding",
            .text,
            "A name that `iconv -l` lists. Unless given, UTF-8, or what the file itself declares."
        ),
        JobArgument(
            "delimiter",
            .text,
            "For `csv`: one ASCII character. Unless given, it is detected, and a comma is written."
        ),
        JobArgument("header", .boolean, "For `csv` and `xlsx`: whether a row has the names.", default: .bool(true)),
        JobArgument(
            "columns",
            .list(.any),
            "For `csv` and `xlsx`: the names, in order. For `fixed`: objects `{name, width, align}`."
        ),
        JobArgument("element", .text, "For `xml`: the name of a row.", default: .string("row")),
        JobArgument("sheet", .scalar, "For `xlsx`: the sheet's name. To read, also its number; by default the first."),
    ]

    package static let readingArguments =
        commonArguments + [
            JobArgument(
                "items",
                .text,
                "For `json`: the dotted path of the list, like `data`. With `.`, the one object is the only row."
            ),
            JobArgument(
                "skipRows",
                .integer(0...10_000),
                "For `csv`, `xlsx` and `fixed`: how many rows to ignore at the top."
            ),
            JobArgument(
                "recordLength",
                .integer(1...100_000),
                "For `fixed` without line ends: how many characters each record has."
            ),
            JobArgument(
                "allowEmpty",
                .boolean,
                "Gives no rows, instead of an error, if a file has content but no rows where they are looked for.",
                default: .bool(false)
            ),
            JobArgument(
                "escapeFormulas",
                .boolean,
                "For `csv`: removes the `'` that a target puts before text that a spreadsheet would compute.",
                default: .bool(true)
            ),
            JobArgument("trim", .boolean, "Removes blanks around text values.", default: .bool(false)),
        ]

    /// Sources accept these too, without effect.
    package static let layoutArguments = [
        JobArgument("lineEnd", .words(["\n", "\r\n"]), "The line ending to write.", default: .string("\n"))
            .checkedOnlyAtRunTime,
        JobArgument(
            "root",
            .text,
            "For writing `xml`: the name of the root, a path like `a/b`, or an empty text if the only row is the root.",
            default: .string("rows")
        ),
    ]

    package static let writingArguments =
        commonArguments + layoutArguments + [
            JobArgument("decimal", .words([".", ","]), "For `csv`: the decimal separator.", default: .string(".")),
            JobArgument(
                "escapeFormulas",
                .boolean,
                "For `csv`: puts `'` before text that a spreadsheet would compute. Turn it off for programs.",
                default: .bool(true)
            ),
            JobArgument(
                "byteOrderMark",
                .boolean,
                "Begins UTF-8 with the mark by which Excel recognises it.",
                default: .bool(false)
            ),
            JobArgument("namespace", .text, "For `xml`: the namespace of the elements without a prefix."),
            JobArgument("namespaces", .map(.text), "For `xml`: the namespace of each prefix that names may have."),
            JobArgument("head", .map(.any), "For `xml`: the root's attributes, and its children before the rows."),
            JobArgument(
                "omitNullGroups",
                .boolean,
                "For `xml`: leaves out an element whose members are all null.",
                default: .bool(false)
            ),
        ] + ColumnFormats.arguments

    private static let columnMembers = [
        JobArgument("name", .text, "The field.").required,
        JobArgument("width", .integer(1...10_000), "In characters.").required,
        JobArgument("align", .words(["left", "right"]), "The side of the value.", default: .string("left")),
    ]

    var kind: Kind
    var encoding: String?
    var delimiter: UInt8?
    var hasHeader = true
    /// Nil leaves them to the header, or to the first row.
    var columns: [Column]?
    var element = "row"
    var sheet: JSONValue?
    var skippedRows: Int?
    var recordLength: Int?
    var trims = false
    var allowsEmpty = false
    /// For a file that is named `.tsv`.
    var prefersTabs = false
    var lineEnd = "\n"
    var items: String?
    var root = "rows"
    /// By prefix; the default namespace has none.
    var namespaces: [(name: String, value: String)] = []
    var head = JSONObject()
    var omitsNullGroups = false
    var hasDecimalComma = false
    var escapesFormulas = true
    var hasByteOrderMark = false

    init(_ kind: Kind) { self.kind = kind }

    /// - Parameter path: of the file, if there is one.
    package init(_ with: JobArguments, path: String?) throws {
        let named = try with.text("format")
        guard let kind = named == nil ? path.flatMap(Kind.init(path:)) : named.flatMap(Kind.init(rawValue:)) else {
            if let name = (named ?? path)?.split(separator: ".").last?.lowercased(),
                ["xls", "ods", "xlsb"].contains(name)
            {
                throw Self.unsupportedWorkbook(".\(name) files are not supported")
            }
            throw with.mismatch("format", expected: "csv, xlsx, json, jsonl, xml or fixed")
        }
        self.kind = kind
        prefersTabs = path.map(ContentWriter.contentName)?.lowercased().hasSuffix(".tsv") == true
        allowsEmpty = try with.flag("allowEmpty")
        if let text = try with.text("delimiter")?.utf8 {
            guard text.count == 1, !"\"\r\n".utf8.contains(where: text.contains) else {
                throw with.mismatch("delimiter", expected: "one ASCII character")
            }
            delimiter = text.first
        }
        (encoding, hasHeader, sheet) = (try with.text("encoding"), try with.flag("header"), with["sheet"])
        (element, root) = (try with.text("element") ?? element, try with.text("root") ?? root)
        (skippedRows, trims) = (try with.integer("skipRows"), try with.flag("trim"))
        (lineEnd, hasDecimalComma) = (try with.text("lineEnd") ?? lineEnd, try with.text("decimal") == ",")
        (escapesFormulas, hasByteOrderMark) = (try with.flag("escapeFormulas"), try with.flag("byteOrderMark"))
        items = try with.text("items")
        recordLength = try with.integer("recordLength")
        omitsNullGroups = try with.flag("omitNullGroups")
        namespaces = try (with.text("namespace").map { [("", $0)] } ?? []) + with.pairs("namespaces")
        head = with["head"]?.objectValue ?? head
        columns = kind == .fixed ? try Self.fixedColumns(with) : try with.texts("columns")?.map { Column(name: $0) }
    }

    private static func fixedColumns(_ with: JobArguments) throws -> [Column] {
        guard let list = try with.list("columns") else { throw with.mismatch("columns", expected: "a list") }
        return try list.map { value in
            let column = try JobArguments(value, declared: columnMembers, path: "columns")
            return Column(
                name: try column.required("name"),
                width: try column.requiredInteger("width"),
                isRight: try column.word("align") == "right"
            )
        }
    }

    static func unsupportedWorkbook(_ reason: String) -> JobFailure {
        .invalid("\(reason). Save it as an Excel workbook (.xlsx) without a password, or as CSV")
    }
}
