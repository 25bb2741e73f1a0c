import Encodings
import FEEL
import JobKit

/// Writes an xlsx file with one sheet. Texts are stored in their cells, so nothing accumulates in memory, and no cell
/// is ever a formula.
final class SheetWriter {
    private static let rowLimit = 1_048_576
    private static let textLimit = 32_767
    private static let head = #"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>"# + "\n"
    private static let schemas = "http://schemas.openxmlformats.org"
    private static let main = #"xmlns="\#(schemas)/spreadsheetml/2006/main""#
    private static let relations = "\(schemas)/officeDocument/2006/relationships"

    /// Positions in `cellXfs`.
    private enum Style: Int {
        case date = 1
        case dateTime, time, header
    }

    private let archive: Archive
    private let out = ByteStore()
    private var rowNumber = ""
    private var rowCount = 0
    /// `<c r="A` and so on.
    private var cellStarts: [String] = []

    init(_ draft: FileDraft, sheet: String) throws {
        let isValid =
            sheet.allSatisfy { !"[]:*?/\\".contains($0) && $0 >= " " } && sheet.first != "'" && sheet.last != "'"
        guard isValid, (1...31).contains(sheet.utf16.count) else {
            throw JobFailure.invalid("A sheet's name must have 1 to 31 characters, and none of [ ] : * ? / \\")
        }
        archive = try Archive(writing: draft, as: .workbook)
        var sheet = sheet
        sheet.withUTF8(appendEscaped)
        for (name, content) in Self.fixedParts(sheet: out.all.text) {
            try archive.begin(name)
            try archive.write(Array((Self.head + content).utf8))
        }
        try archive.begin("xl/worksheets/sheet1.xml")
        out.count = 0
        // In a column of the default width, a date shows as ####.
        out.append(Self.head + #"<worksheet \#(Self.main)><sheetFormatPr defaultColWidth="19" defaultRowHeight="15"/>"#)
        out.append("<sheetData>")
    }

    private static func fixedParts(sheet: String) -> KeyValuePairs<String, String> {
        func related(_ parts: KeyValuePairs<String, String>) -> String {
            let all = parts.map {
                #"<Relationship Id="\#($0.key)" Type="\#(relations)/\#($0.key)" Target="\#($0.value)"/>"#
            }
            return #"<Relationships xmlns="\#(schemas)/package/2006/relationships">\#(all.joined())</Relationships>"#
        }
        let type = "application/vnd.openxmlformats"
        let types = [("workbook", "sheet.main"), ("worksheets/sheet1", "worksheet"), ("styles", "styles")].map {
            #"<Override PartName="/xl/\#($0.0).xml" ContentType="\#(type)-officedocument.spreadsheetml.\#($0.1)+xml"/>"#
        }
        let font = #"<sz val="11"/><name val="Calibri"/></font>"#
        let cellStyles = [(0, 0), (164, 0), (165, 0), (21, 0), (0, 1)].map {
            #"<xf numFmtId="\#($0.0)" fontId="\#($0.1)" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>"#
        }
        return [
            "[Content_Types].xml": """
            <Types xmlns="\(schemas)/package/2006/content-types">\
            <Default Extension="rels" ContentType="\(type)-package.relationships+xml"/>\
            <Default Extension="xml" ContentType="application/xml"/>\(types.joined())</Types>
            """,
            "_rels/.rels": related(["officeDocument": "xl/workbook.xml"]),
            "xl/workbook.xml": """
            <workbook \(main) xmlns:r="\(relations)"><sheets><sheet name="\(sheet)" sheetId="1" r:id="worksheet"/>\
            </sheets></workbook>
            """,
            "xl/_rels/workbook.xml.rels": related(["worksheet": "worksheets/sheet1.xml", "styles": "styles.xml"]),
            "xl/styles.xml": """
            <styleSheet \(main)><numFmts count="2"><numFmt numFmtId="164" formatCode="yyyy\\-mm\\-dd"/>\
            <numFmt numFmtId="165" formatCode="yyyy\\-mm\\-dd\\ hh:mm:ss"/></numFmts>\
            <fonts count="2"><font>\(font)<font><b/>\(font)</fonts><fills count="2">\
            <fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>\
            <borders count="1"><border/></borders><cellStyleXfs count="1"><xf/></cellStyleXfs>\
            <cellXfs count="5">\(cellStyles.joined())</cellXfs>\
            <cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>
            """,
        ]
    }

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
        if kind == .boolean {
            out.append(text.count == 4 ? "\" t=\"b\"><v>1" : "\" t=\"b\"><v>0")
        } else if kind == .number, Self.isExact(text) {
            out.append("\"><v>")
            out.append(text)
        } else if let (serial, style) = Self.serial(text, kind) {
            out.append("\" s=\"\(style.rawValue)\"><v>\(serial)")
        } else {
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

    /// A spreadsheet would silently round a longer number, so such a number is written as text.
    private static func isExact(_ number: ByteSpan) -> Bool {
        let mantissa = number.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        if mantissa.count == number.count, number.count <= SheetReader.shownDigits { return true }
        let digits = mantissa.filter(\.isDigit).drop { $0 == .zeroDigit }.reversed().drop { $0 == .zeroDigit }
        return digits.count <= SheetReader.shownDigits && Double(number.text)?.isNormal == true
    }

    /// Nil for what a sheet cannot hold as a date or time: zones, and days before March 1900.
    private static func serial(_ text: ByteSpan, _ kind: Row.Kind) -> (Double, Style)? {
        guard kind == .date || kind == .time || kind == .dateTime, let moment = try? Moment(text),
            moment.time?.zone == nil, (moment.time?.nanosecond ?? 0) % 1_000_000 == 0
        else { return nil }
        let fraction = moment.time.map { (Double($0.secondOfDay) + Double($0.nanosecond) / 1e9) / 86_400 } ?? 0
        guard let date = moment.date else { return (fraction, .time) }
        let days = date.daysSinceEpoch + 25_569
        return days > 60 && date.year <= 9_999 ? (Double(days) + fraction, kind == .date ? .date : .dateTime) : nil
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
    }
}
