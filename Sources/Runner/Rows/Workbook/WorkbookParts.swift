import Basics

/// The parts of an xlsx file that list its sheets and styles.
struct WorkbookParts {
    /// Positions in `cellXfs`. Those of `formats` follow.
    enum Style: Int, CaseIterable {
        case general, date, dateTime, time, header
    }

    static let head = #"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>"# + "\n"
    static let main = #"xmlns="\#(schemas)/spreadsheetml/2006/main""#
    private static let schemas = "http://schemas.openxmlformats.org"
    private static let relations = "\(schemas)/officeDocument/2006/relationships"
    /// Lower numbers are those of built-in formats.
    private static let firstFormat = 164

    /// Their names, escaped.
    let sheets: [String]
    /// Format codes, like `#,##0.00`.
    let formats: [String]

    static func path(ofSheet index: Int) -> String { "worksheets/sheet\(index + 1).xml" }

    var all: KeyValuePairs<String, String> {
        let listed = sheets.indices.map { #"<sheet name="\#(sheets[$0])" sheetId="\#($0 + 1)" r:id="r\#($0)"/>"# }
            .joined()
        let parts =
            sheets.indices.map { (type: "worksheet", path: Self.path(ofSheet: $0)) } + [("styles", "styles.xml")]
        return [
            "[Content_Types].xml": Self.types(of: [("sheet.main", "workbook.xml")] + parts),
            "_rels/.rels": Self.related([("officeDocument", "xl/workbook.xml")]),
            "xl/workbook.xml":
                #"<workbook \#(Self.main) xmlns:r="\#(Self.relations)"><sheets>\#(listed)</sheets></workbook>"#,
            "xl/_rels/workbook.xml.rels": Self.related(parts),
            "xl/styles.xml": styles,
        ]
    }

    private static func types(of parts: [(type: String, path: String)]) -> String {
        let type = "application/vnd.openxmlformats"
        let family = "\(type)-officedocument.spreadsheetml"
        let overrides = parts.map {
            #"<Override PartName="/xl/\#($0.path)" ContentType="\#(family).\#($0.type)+xml"/>"#
        }
        return """
            <Types xmlns="\(schemas)/package/2006/content-types">\
            <Default Extension="rels" ContentType="\(type)-package.relationships+xml"/>\
            <Default Extension="json" ContentType="application/json"/>\
            <Default Extension="xml" ContentType="application/xml"/>\(overrides.joined())</Types>
            """
    }

    private static func related(_ parts: [(type: String, path: String)]) -> String {
        let all = parts.enumerated().map { index, part in
            #"<Relationship Id="r\#(index)" Type="\#(relations)/\#(part.type)" Target="\#(part.path)"/>"#
        }
        return #"<Relationships xmlns="\#(schemas)/package/2006/relationships">\#(all.joined())</Relationships>"#
    }

    private var styles: String {
        let codes = [#"yyyy\-mm\-dd"#, #"yyyy\-mm\-dd\ hh:mm:ss"#] + formats
        let numberFormats = codes.enumerated().map { index, code -> String in
            let bytes = code.utf8.flatMap { XMLText.entity(for: $0, inAttribute: true).map { Array($0.utf8) } ?? [$0] }
            let escaped = String(decoding: bytes, as: UTF8.self)
            return #"<numFmt numFmtId="\#(Self.firstFormat + index)" formatCode="\#(escaped)"/>"#
        }
        let ids =
            [0, Self.firstFormat, Self.firstFormat + 1, 21, 0] + formats.indices.map { Self.firstFormat + 2 + $0 }
        let cellStyles = ids.enumerated().map { index, id -> String in
            let font = index == Style.header.rawValue ? 1 : 0
            return #"<xf numFmtId="\#(id)" fontId="\#(font)" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>"#
        }
        let font = #"<sz val="11"/><name val="Calibri"/></font>"#
        return """
            <styleSheet \(Self.main)><numFmts count="\(codes.count)">\(numberFormats.joined())</numFmts>\
            <fonts count="2"><font>\(font)<font><b/>\(font)</fonts><fills count="2">\
            <fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>\
            <borders count="1"><border/></borders><cellStyleXfs count="1"><xf/></cellStyleXfs>\
            <cellXfs count="\(ids.count)">\(cellStyles.joined())</cellXfs>\
            <cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>
            """
    }
}
