import JobKit

/// What the beginning of a file says about its format.
enum FormatGuess {
    /// One that jobs read, other than fixed widths.
    case readable(RowFormat.Kind)
    /// Without columns if the file has no line ends.
    case fixed([RowFormat.Column])
    case unreadable(format: String, advice: String)

    private static let sampleBytes = 64 << 10

    init(_ file: FileSource, encoding: String?, _ attempt: Attempt) throws {
        let named = RowFormat.Kind(path: file.path)
        if try Workbook.isOne(file, attempt) {
            self = .readable(named ?? .xlsx)
        } else if try file.piece(at: 0, limit: 4, attempt).elementsEqual("PAR1".utf8),
            try file.piece(at: max(0, file.size - 4), attempt).elementsEqual("PAR1".utf8)
        {
            self = .unreadable(format: "parquet", advice: Self.advice("a Parquet file"))
        } else if let named, named != .csv {
            self = .readable(named)
        } else {
            self.init(try TextInput(file, encoding: encoding, attempt).prefix(Self.sampleBytes), named: named)
        }
    }

    private init(_ start: [UInt8], named: RowFormat.Kind?) {
        let text = start.drop { $0 <= .space }
        var lines = start.split { $0 == .lineFeed || $0 == .carriageReturn }
        if start.count == Self.sampleBytes, lines.count > 1 { lines.removeLast() }
        func hasLine(_ tag: String) -> Bool { lines.contains { $0.starts(with: tag.utf8) } }
        let marks: [Unicode.Scalar: RowFormat.Kind] = ["[": .json, "{": .jsonl, "<": .xml]
        if hasLine(":20:"), hasLine(":25:"), hasLine(":60F:") || hasLine(":60M:") {
            self = .unreadable(
                format: "mt940",
                advice: "This is an MT940 bank statement, which jobs cannot read as rows. Ask the bank for CAMT.053"
            )
        } else if ["UNA", "UNB+"].contains(where: { text.starts(with: $0.utf8) }),
            text.prefix(16).firstRange(of: Array("UNB".utf8)) != nil
        {
            self = .unreadable(format: "edifact", advice: Self.advice("an EDIFACT interchange"))
        } else if let kind = named ?? marks[Unicode.Scalar(text.first ?? 0)] {
            self = .readable(kind)
        } else {
            let sample = lines.prefix(200).map { Array(String(decoding: $0, as: UTF8.self).unicodeScalars) }
            self = Self.fixedColumns(of: sample).map { .fixed($0) } ?? .readable(.csv)
        }
    }

    private static func advice(_ what: String) -> String {
        "This is \(what), which jobs cannot read as rows. Convert it to CSV, JSON or XML with a 'shell' step"
    }

    /// A column begins wherever all lines have had a blank. Nil if the lines do not look like fixed widths.
    private static func fixedColumns(of lines: [[Unicode.Scalar]]) -> [RowFormat.Column]? {
        guard let longest = lines.map(\.count).max() else { return nil }
        let padded = lines.count { line in zip(line, line.dropFirst()).contains { $0 == " " && $1 == " " } }
        let isPadded = 2 * padded > lines.count
        // In padded lines, a comma is more likely a decimal separator.
        let delimiters = (isPadded ? ";\t|" : ",;\t|").unicodeScalars
        guard !delimiters.contains(where: { mark in 2 * lines.count { $0.contains(mark) } > lines.count }) else {
            return nil
        }
        guard lines.count > 1, longest <= 10_000 else { return isPadded ? [] : nil }
        let isBlank = (0..<longest).map { place in lines.allSatisfy { place >= $0.count || $0[place] == " " } }
        let first = isBlank.firstIndex(of: false) ?? 0
        let starts = [0] + isBlank.indices.filter { $0 > first && isBlank[$0 - 1] && !isBlank[$0] }
        let isEven = longest >= 8 && lines.allSatisfy { $0.count == longest }
        guard isEven || isPadded && starts.count > 1 else { return nil }
        let ends = starts.dropFirst() + [longest]
        return zip(starts, ends).enumerated().map { index, range in
            RowFormat.Column(name: "column\(index + 1)", width: range.1 - range.0)
        }
    }
}
