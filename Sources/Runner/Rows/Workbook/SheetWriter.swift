import Basics
import FEEL
import JobKit

/// Writes one sheet of an xlsx file. Texts are stored in their cells, so nothing accumulates in memory, and no cell is
/// ever a formula.
final class SheetWriter {
    private typealias Style = WorkbookParts.Style

    private static let rowLimit = 1_048_576
    private static let textLimit = 32_767
    /// Up to here, 15 digits still hold an amount's cents.
    private static let fractionLimit = 1e13

    private let archive: Archive
    private let plan: SheetPlan
    private let zone: (name: String, rules: any TimeZoneRules)?
    /// The position in `cellXfs` for each field with a format.
    private let fieldStyles: [String: Int]
    private var columns: [(name: String, style: Int?)] = []
    private let out = ByteStore()
    private var rowNumber = ""
    private var rowCount = 0
    /// `<c r="A` and so on.
    private var cellStarts: [String] = []
    /// The numbers and times that had to be written as text.
    private var asText: (count: Int, example: String)?

    init(_ draft: FileDraft, _ given: SheetPlan, _ formats: ColumnFormats?) throws {
        var plan = given
        for name in plan.sheets.map(\.name) {
            let isValid =
                name.allSatisfy { !"[]:*?/\\".contains($0) && $0 >= " " } && name.first != "'" && name.last != "'"
            guard isValid, (1...31).contains(name.utf16.count) else {
                throw JobFailure.invalid("A sheet's name must have 1 to 31 characters, and none of [ ] : * ? / \\")
            }
        }
        let codes = formats?.spreadsheetCodes ?? [:]
        plan.formats += Set(codes.values).subtracting(plan.formats).sorted()
        fieldStyles = codes.mapValues { Style.allCases.count + (plan.formats.firstIndex(of: $0) ?? 0) }
        zone = formats?.zone
        self.plan = plan
        archive = try Archive(writing: draft, as: .workbook)
        try begin()
    }

    private func begin() throws {
        let names = plan.sheets.map { sheet -> String in
            var name = sheet.name
            defer { out.count = 0 }
            name.withUTF8(appendEscaped)
            return out.all.text
        }
        for (name, content) in WorkbookParts(sheets: names, formats: plan.formats).all {
            try archive.begin(name)
            try archive.write(Array((WorkbookParts.head + content).utf8))
        }
        try archive.begin(SheetPlan.recordPath)
        try archive.write(plan.record)
        try plan.copySheets(to: archive)
        try archive.begin("xl/" + WorkbookParts.path(ofSheet: plan.sheets.firstIndex { $0.earlier == nil } ?? 0))
        out.append(WorkbookParts.head + "<worksheet \(WorkbookParts.main)>")
        // In a column of the default width, a date shows as ####.
        out.append(#"<sheetFormatPr defaultColWidth="19" defaultRowHeight="15"/><sheetData>"#)
    }

    func name(columns names: [String]) { columns = names.map { ($0, fieldStyles[$0]) } }

    /// - Parameter cells: the row's cell for each column, if it has one.
    func write(_ row: Row, cells: [Int?], isHeader: Bool) throws {
        guard rowCount < Self.rowLimit, cells.count <= SheetReader.columnLimit else {
            throw JobFailure.tooLarge("A sheet holds at most 1,048,576 rows and 16,384 columns. Write CSV instead")
        }
        rowCount += 1
        rowNumber = String(rowCount)
        out.append("<row r=\"")
        out.append(rowNumber)
        out.append("\">")
        for (column, cell) in cells.enumerated() {
            if let cell { try write(row[cell], row.cells[cell].kind, column: column, isHeader: isHeader) }
        }
        out.append("</row>")
        if out.count >= FileSource.pieceBytes { try flush() }
    }

    private func write(_ text: ByteSpan, _ kind: Row.Kind, column: Int, isHeader: Bool) throws {
        guard kind != .null else { return }
        while cellStarts.count <= column { cellStarts.append("<c r=\"" + Self.letters(cellStarts.count)) }
        out.append(cellStarts[column])
        out.append(rowNumber)
        let style = column < columns.count ? columns[column].style : nil
        if kind == .boolean {
            out.append(text.count == 4 ? "\" t=\"b\"><v>1" : "\" t=\"b\"><v>0")
        } else if kind == .number, case let isExact = Self.isExact(text), isExact || Self.isRoundable(text) {
            if let style { out.append("\" s=\"\(style)") }
            out.append("\"><v>")
            if isExact { out.append(text) } else { out.append(String(Double(text.text) ?? 0)) }
        } else if let (serial, usual) = serial(text, kind) {
            out.append("\" s=\"\(style ?? usual.rawValue)\"><v>\(serial)")
        } else {
            if kind != .text { noteText(text, kind, column: column) }
            guard text.count <= Self.textLimit || text.text.utf16.count <= Self.textLimit else {
                throw JobFailure.badContent("row \(rowCount) of the target: A cell holds at most 32,767 characters")
            }
            if isHeader { out.append("\" s=\"\(Style.header.rawValue)") }
            out.append("\" t=\"inlineStr\"><is><t xml:space=\"preserve\">")
            appendEscaped(text)
            return out.append("</t></is></c>")
        }
        out.append("</v></c>")
    }

    private static func letters(_ column: Int) -> String {
        (column < 26 ? "" : letters(column / 26 - 1)) + String(Unicode.Scalar(UInt8(65 + column % 26)))
    }

    /// Whether a spreadsheet keeps all digits.
    private static func isExact(_ number: ByteSpan) -> Bool {
        let mantissa = number.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        if mantissa.count == number.count, number.count <= SheetReader.shownDigits { return true }
        let digits = mantissa.filter(\.isDigit).drop { $0 == .zeroDigit }.reversed().drop { $0 == .zeroDigit }
        return digits.isEmpty || digits.count <= SheetReader.shownDigits && Double(number.text)?.isNormal == true
    }

    /// Whether it is a quotient or the like, which loses nothing that matters. A long whole number is an identifier.
    private static func isRoundable(_ number: ByteSpan) -> Bool {
        Double(number.text).map { $0.isNormal && abs($0) < fractionLimit } == true
    }

    /// Nil for what a sheet cannot hold as a date or time: days before March 1900, and a time of day with a zone.
    private func serial(_ text: ByteSpan, _ kind: Row.Kind) -> (Double, Style)? {
        guard kind == .date || kind == .time || kind == .dateTime, var moment = try? Moment(text) else { return nil }
        if kind == .dateTime, let zone, let date = moment.date, let time = moment.time, time.zone != nil {
            guard let moved = FEELDateTime(date: date, time: time).atOffset(of: zone.name, zone.rules) else {
                return nil
            }
            moment = Moment(date: moved.date, time: moved.time)
        }
        // Cut to milliseconds, since rounding could show the next day.
        let seconds = moment.time.map { Double($0.secondOfDay) + Double($0.nanosecond / 1_000_000) / 1e3 } ?? 0
        guard let date = moment.date else { return moment.time?.zone == nil ? (seconds / 86_400, .time) : nil }
        let days = date.daysSinceEpoch + 25_569
        guard days > 60, date.year <= 9_999 else { return nil }
        return (Double(days) + seconds / 86_400, kind == .date ? .date : .dateTime)
    }

    private func noteText(_ text: ByteSpan, _ kind: Row.Kind, column: Int) {
        let isFraction = kind == .number && Decimal(bytes: text)?.isInteger != true
        guard isFraction || kind == .date || kind == .time || kind == .dateTime, column < columns.count else { return }
        let example = asText?.example ?? "\(quoted(text.text)) in \(quoted(columns[column].name))"
        asText = ((asText?.count ?? 0) + 1, example)
    }

    private func appendEscaped(_ text: ByteSpan) {
        var index = 0
        while index < text.count {
            let byte = text[index]
            switch Unicode.Scalar(byte) {
            case "<", ">", "&", "\"": out.append(XMLText.entity(for: byte, inAttribute: true) ?? "")
            case "_" where RichText.escape(in: text, at: index) != nil: out.append("_x005F_")
            // XML has no U+FFFE and U+FFFF.
            case "\u{EF}" where index + 2 < text.count && text[index + 1] == 0xBF && text[index + 2] >= 0xBE:
                out.append(text[index + 2] == 0xBE ? "_xFFFE_" : "_xFFFF_")
                index += 2
            case "\t", "\n", " "...: out.append(byte)
            default: out.append("_x00" + String(0x100 + Int(byte), radix: 16, uppercase: true).dropFirst() + "_")
            }
            index += 1
        }
    }

    private func flush() throws {
        try archive.write(Array(out.all))
        out.count = 0
    }

    func close() throws {
        out.append("</sheetData></worksheet>")
        try flush()
        try archive.finish()
        guard let asText else { return }
        plan.attempt?.note(
            "A sheet cannot hold \(asText.count) of the numbers and times, such as \(asText.example), so they are "
                + "text, which formulas leave out. Round them, or convert them with 'string' in 'map'."
        )
    }
}
