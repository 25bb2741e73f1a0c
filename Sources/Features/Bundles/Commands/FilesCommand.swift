import BuiltInJobs
import CommandLineClient
import CommandParsing
import Glibc
import JSON
import JobKit
import Rows

struct FilesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "files",
        abstract: "See how jobs would read a file.",
        discussion: """
            Example:
              thalweg files inspect prices.csv
            """,
        subcommands: [FilesInspectCommand.self]
    )
}

struct FilesInspectCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "inspect",
        abstract: "Show a file's format, encoding, header, types and first rows, and a schema to start from.",
        discussion: """
            Reads CSV, xlsx, JSON, JSON Lines, XML and fixed widths without a server, and recognises MT940, EDIFACT \
            and Parquet. Types are inferred from the first \(Inspection.sampleRows) rows. The options are those of a \
            transform's "from".

            Examples:
              thalweg files inspect prices.csv
              thalweg files inspect book.xlsx --sheet Orders --json | jq .schema
            """
    )

    @Argument(help: "The file.", completion: .file())
    var file: String

    @Option(help: "csv, xlsx, json, jsonl, xml or fixed. Default: by the file's extension or content.")
    var format: String?

    @Option(help: "The text's encoding. Default: UTF-8, or what the file declares.")
    var encoding: String?

    @Option(help: "The character between CSV fields. Default: detected.")
    var delimiter: String?

    @Option(help: "The name or number of a workbook's sheet. Default: the first.")
    var sheet: String?

    @Option(help: "The name of a row in XML. Default: row.")
    var element: String?

    @Option(help: "Where the list of rows is in a JSON object, like data or result.rows.")
    var items: String?

    @Option(help: "How many rows to ignore at the top.")
    var skipRows: Int?

    @Flag(help: "No row has the names of the columns.")
    var noHeader = false

    @Option(help: "How many rows to show.")
    var rows = 5

    @Flag(name: .customLong("json"), help: "Print JSON for programs instead of text for people.")
    var isJSON = false

    func validate() throws {
        try Self.require("--rows", rows, in: 0...Inspection.sampleRows)
    }

    func run() throws {
        try ClientCommands.readingFiles(isJSON: isJSON) {
            let found: Inspection
            do {
                found = try Inspection(open(), options: options, shownRows: rows)
            } catch let failure as JobFailure {
                throw ClientFailure.refused(TerminalText.sanitized(failure.text))
            }
            try Console.lines(isJSON ? [found.json.compactText] : lines(found).map(TerminalText.sanitized))
        }
    }

    /// Unlike a job, the command follows symbolic links.
    private func open() throws -> FileSource {
        guard let resolved = realpath(file, nil) else { throw JobFailure.file("read", file) }
        defer { free(resolved) }
        let place = FilePlace(folder: try Descriptor(folder: "/"), name: String(cString: resolved), path: file)
        return try FileSource(place)
    }

    private var options: JSONObject {
        var options = JSONObject()
        for (name, text) in [
            ("format", format), ("encoding", encoding), ("delimiter", delimiter), ("element", element),
            ("items", items),
        ] {
            if let text { options.set(name, .string(text)) }
        }
        if let sheet { options.set("sheet", Int64(sheet).map { .int($0) } ?? .string(sheet)) }
        if let skipRows { options.set("skipRows", .count(skipRows)) }
        if noHeader { options.set("header", .bool(false)) }
        return options
    }

    private func lines(_ found: Inspection) -> [String] {
        let facts: KeyValuePairs<String, String?> = [
            "format": found.format,
            "encoding": found.encoding.map { $0 + (found.hasByteOrderMark ? ", with a byte order mark" : "") },
            "delimiter": found.delimiter.map { $0 == "\t" ? "tab" : $0 },
            "sheet": found.sheet.map { "\($0) (of \(found.sheets.joined(separator: ", ")))" },
            "header": found.headerLine.map { "line \($0)" },
            "rows": found.isReadable
                ? (found.isComplete ? "" : "at least ") + TerminalText.grouped(found.rowCount) : nil,
        ]
        var lines = facts.compactMap { name, value in value.map { TerminalText.padded(name, to: 11) + $0 } }
        lines += found.problems.map { TerminalText.padded("problem", to: 11) + $0 }
        guard !found.columns.isEmpty else { return lines + found.rows.map(\.compactText) }
        var table = Table(found.columns.map { .text($0.name) })
        for row in found.rows {
            table.append(
                found.columns.map { column in
                    row.objectValue?[column.name].map { $0.isNull ? "" : $0.scalarText ?? $0.compactText } ?? ""
                }
            )
        }
        if !found.rows.isEmpty { lines += [""] + table.lines(fitting: Terminal.current().width) }
        return lines + [""] + step(found)
    }

    /// A bundle step that reads the file.
    private func step(_ found: Inspection) -> [String] {
        var from = JSONObject()
        from.set("file", .string(file))
        if !file.lowercased().hasSuffix("." + found.format) { from.set("format", .string(found.format)) }
        for member in options.members { from.set(member.key, member.value) }
        let fields = found.columns.filter { !$0.field.isEmpty }.map { column in
            "      \(Self.yaml(column.name)): \(Self.yaml(column.field))" + (column.doubt.map { "  # \($0)" } ?? "")
        }
        var source = ["    from: \(Self.yaml(from))"]
        if !found.widths.isEmpty {
            source = ["    from:"] + from.members.map { "      \($0.key): \(Self.yaml(value: $0.value))" }
            source.append("      columns:  # guessed from the blanks; compare them with the record layout")
            source += found.widths.map { "        - " + Self.yaml($0) }
        }
        return ["- transform:"] + source + (fields.isEmpty ? [] : ["    schema:"] + fields)
    }

    private static func yaml(_ object: JSONObject) -> String {
        let members = object.members.map { "\($0.key): \(yaml(value: $0.value))" }
        return "{" + members.joined(separator: ", ") + "}"
    }

    private static func yaml(value: JSONValue) -> String { value.stringValue.map(yaml) ?? value.compactText }

    private static func yaml(_ text: String) -> String {
        let isPlain =
            text.first?.isLetter == true && text.allSatisfy { $0.isLetter || $0.isNumber || "_./-".contains($0) }
            && !["true", "false", "null"].contains(text.lowercased())
        return isPlain ? text : JSONValue.string(text).compactText
    }
}
