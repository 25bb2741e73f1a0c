import Basics
import JSON
import JobKit
import ProcessKit
import Testing

@testable import Rows

@Suite(.timeLimit(.minutes(10))) struct WorkbookTests {
    private static let header = #"<row r="3"><c r="B3" t="s"><v>0</v></c></row>"#

    /// A hidden sheet, and then one with these rows.
    private static func parts(_ rows: String, properties: String = "") -> [(name: String, xml: String)] {
        func related(_ all: [(String, String, String)]) -> String {
            "<Relationships>" + all.map { #"<Relationship Id="\#($0)" Type="x/\#($1)" Target="\#($2)"/>"# }.joined()
                + "</Relationships>"
        }
        let formats = [0, 14, 22, 20, 164, 165, 46, 166].map { #"<xf numFmtId="\#($0)"/>"# }.joined()
        return [
            ("xl/two.xml", #"<x:worksheet xmlns:x="u"><x:sheetData>\#(rows)</x:sheetData></x:worksheet>"#),
            ("xl/one.xml", #"<worksheet><row><c t="str"><v>h</v></c></row><row><c><v>1</v></c></row></worksheet>"#),
            ("_rels/.rels", related([("a", "officeDocument", "/xl/Book.xml")])),
            (
                "xl/book.xml",
                #"<workbook xmlns:r="u"><workbookPr \#(properties)/><sheet name="Old" state="hidden" r:id="a"/>"#
                    + #"<sheet name="Prices" r:id="b"/></workbook>"#
            ),
            (
                "xl/_rels/book.xml.rels",
                related([
                    ("a", "worksheet", "one.xml"), ("b", "worksheet", "../xl/two.xml"), ("c", "styles", "s.xml"),
                    ("d", "sharedStrings", "t.xml"),
                ])
            ),
            (
                "xl/s.xml",
                #"<styleSheet><numFmt numFmtId="164" formatCode="[Red]0.0 &quot;days&quot;"/>"#
                    + #"<numFmt numFmtId="165" formatCode="00000"/>"#
                    + #"<numFmt numFmtId="166" formatCode="[$-407]d\. mmm"/>"#
                    + #"<cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>\#(formats)</cellXfs></styleSheet>"#
            ),
            (
                "xl/t.xml",
                "<sst><si><t>v</t></si><si><r><t>a</t></r> <r><t>_x000D_b</t></r><rPh><t>no</t></rPh></si></sst>"
            ),
        ]
    }

    private static func write(_ parts: [(name: String, xml: String)], in bench: Workbench) throws {
        let draft = try FileDraft(for: AllowedFolders([bench.folder]).locate("a.xlsx"), Workbench.attempt())
        let archive = try Archive(writing: draft, as: .zip)
        for part in parts {
            try archive.begin(part.name, size: part.xml.utf8.count)
            try archive.write(Array(part.xml.utf8))
        }
        try archive.finish()
        try draft.commit(overwrites: true)
    }

    private static let cells: KeyValuePairs<String, String> = [
        #"t="s"><v>1</v>"#: #""a\rb""#, #"t="inlineStr"><is><t> x&amp;</t></is>"#: #"" x&""#,
        #"t="b"><v>1</v>"#: "true",
        "><v>0.30000000000000004</v>": "0.3", "><f>1+1</f><v>2</v>": "2", "><v>1.5E-3</v>": "0.0015",
        #"s="1"><v>46115</v>"#: #""2026-04-03""#, #"s="1"><v>59</v>"#: #""1900-02-28""#,
        #"s="2"><v>46115.395833333336</v>"#: #""2026-04-03T09:30:00""#, #"s="3"><v>0.75</v>"#: #""18:00:00""#,
        #"s="4"><v>3</v>"#: "3", #"s="5"><v>1067</v>"#: #""01067""#, #"s="6"><v>1.5</v>"#: #""36:00:00""#,
        #"s="7"><v>46115</v>"#: #""2026-04-03""#, #"t="d"><v>2026-04-03</v>"#: #""2026-04-03""#,
        #"t="e"><v>#N/A</v>"#: ##""#N/A""##,
    ]

    private static var sheet: String {
        #"<row r="1"><c t="inlineStr"><is><t/></is></c></row>"# + header
            + cells.map { #"<row><c r="B9" \#($0.key)</c><c r="D9" s="1"/></row><row/>"# }.joined()
    }

    @Test func `cells have the values that a spreadsheet shows`() async throws {
        try await Workbench.with { bench async throws in
            try Self.write(Self.parts(Self.sheet), in: bench)

            let rows = try await bench.run("transform", #"{"from":{"file":"a.xlsx"}}"#)["rows"].arrayValue ?? []

            #expect(rows.map(\.compact) == Self.cells.map { #"{"v":\#($0.value)}"# })
        }
    }

    @Test func `sheets are chosen by name or number, and dates may count from 1904`() async throws {
        try await Workbench.with { bench async throws in
            let rows = Self.header + #"<row><c r="B4" s="1"><v>44653</v></c></row>"#
            try Self.write(Self.parts(rows, properties: #"date1904="1""#), in: bench)
            func with(_ sheet: String) -> String { #"{"from":{"file":"a.xlsx","sheet":\#(sheet)}}"# }

            #expect(try await bench.run("transform", with(#""prices""#))["rows"].compact == #"[{"v":"2026-04-03"}]"#)
            #expect(try await bench.run("transform", with("1"))["rows"].compact == #"[{"h":1}]"#)
            #expect(try await bench.failure("transform", with("3")).text.hasSuffix("Use one of 'Old', 'Prices'"))
        }
    }

    @Test(arguments: [("><f>A1</f>", "no stored result"), (#"t="e"><v>#REF!</v>"#, "Correct the formula")])
    func `a formula without a value is a bad row`(cell: String, message: String) async throws {
        try await Workbench.with { bench async throws in
            try Self.write(Self.parts(Self.header + #"<row><c r="B4" \#(cell)</c></row>"#), in: bench)

            let failure = try await bench.failure("transform", #"{"from":{"file":"a.xlsx"},"schema":{"v":{}}}"#)

            #expect(failure.text.contains(message) && failure.text.hasSuffix("(line 4)"))
        }
    }

    @Test func `what is written is read again, with its types and without a formula`() async throws {
        try await Workbench.with { bench async throws in
            let rows =
                #"[{"t":"=1+1 <_x0041_>\u0001\r\n","n":-1.25,"long":12345678901234567.89,"b":false,"e":null,"#
                + #""d":"2026-04-03","old":"1800-01-01","at":"2026-04-03T09:30:01","h":"23:59:59"}]"#
            let types = ["long": "number", "d": "date", "old": "date", "at": "datetime", "h": "time"]
            let schema =
                #""schema":{"# + types.map { #""\#($0.key)":{"type":"\#($0.value)"}"# }.joined(separator: ",") + "}"
            let file = #"{"file":"a.xlsx","sheet":"R&D"}"#

            try await bench.run("transform", #"{"from":{"rows":\#(rows)},\#(schema),"to":\#(file)}"#)
            try await bench.run("file", #"{"action":"extract","path":"a.xlsx","to":"x"}"#)

            #expect(try await bench.run("transform", #"{"from":\#(file),\#(schema)}"#)["rows"].compact == rows)
            let xml = try #require(bench.text("x/xl/worksheets/sheet1.xml"))
            #expect(!xml.contains("<f>") && xml.contains(#"<c r="F2" s="1"><v>46115.0</v>"#))
        }
    }

    @Test func `a loop reads a workbook page by page`() async throws {
        try await Workbench.with { bench async throws in
            try bench.write("a.csv", "n\n" + (1...1_100).map { "\($0)\n" }.joined())
            try await bench.run("transform", #"{"from":{"file":"a.csv"},"to":{"file":"a.xlsx"}}"#)
            let source = #""action":"rows","path":"a.xlsx","schema":{"n":{"type":"integer"}}"#
            var seen: [Int64] = []

            for page in try await bench.run("file", "{\(source)}")["pages"].arrayValue ?? [] {
                let items = try await bench.run("file", #"{\#(source),"page":\#(page.compact)}"#)["items"]
                seen += (items.arrayValue ?? []).compactMap { $0.integer("n") }
            }

            #expect(seen == Array(1...1_100))
        }
    }

    @Test(arguments: ["a.xls", "a.ods", "old.xlsx", "old.csv"])
    func `other workbooks are refused with the format to save them in`(name: String) async throws {
        try await Workbench.with { bench async throws in
            try Files.write([0xD0, 0xCF, 0x11, 0xE0, 0xA1, 0xB1], to: "\(bench.folder)/\(name)")

            let failure = try await bench.failure("transform", #"{"from":{"file":"\#(name)"}}"#)

            #expect(failure.isFinal && failure.text.contains("Save it as an Excel workbook (.xlsx)"))
        }
    }

    @Test func `a damaged workbook gives rows or a failure`() async throws {
        try await Workbench.with { bench async throws in
            var random = SplitMix64(seed: 28)
            let words = [
                "", "-1", "99999999999999999999", "1e400", "ZZZZZ", "_x", "\"", "<row>", "</c>", "<c/>", "0.", "[",
            ]
            var outcomes: Set<String> = []
            for _ in 0..<200 {
                var parts = Self.parts(Self.sheet)
                let index = random.chance(60) ? 0 : random.next(below: parts.count)
                var bytes = Array(parts[index].xml.utf8)
                let digits = bytes.indices.filter { bytes[$0].isDigit }
                let place =
                    digits.isEmpty || random.chance(30)
                    ? random.next(below: bytes.count) : digits[random.next(below: digits.count)]
                bytes.replaceSubrange(place...place, with: words[random.next(below: words.count)].utf8)
                parts[index].xml = String(decoding: bytes, as: UTF8.self)
                try Self.write(parts, in: bench)
                do {
                    try await bench.run("transform", #"{"from":{"file":"a.xlsx"}}"#)
                    outcomes.insert("rows")
                } catch let failure as JobFailure {
                    outcomes.insert(failure.code)
                }
            }
            #expect(outcomes == ["rows", "BAD_CONTENT"])
        }
    }
}
