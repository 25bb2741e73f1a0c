import Basics
import JSON
import JobKit
import ProcessKit
import Testing

@testable import Rows

@Suite struct InspectionTests {
    @Test func `the suggested schema reads the file`() async throws {
        try await Workbench.with { bench async throws in
            try bench.write(
                "export.txt",
                """
                Invoices
                no;zip;net;rate;due;sent;paid
                1;01067;1.234,50;1.234;03/04/2026;13/04/2026;ja
                2;80331;7;2.500;05/06/2026;01/02/2026;nein
                """
            )
            let file = try FileSource(AllowedFolders([bench.folder]).locate("export.txt"))

            let found = try Inspection(file, options: JSONObject(), shownRows: 1)

            var schema = JSONObject()
            for column in found.columns { schema.set(column.name, .object(column.field)) }
            let with = #"{"from":{"file":"export.txt","format":"csv"},"schema":\#(JSONValue.object(schema).compact)}"#
            #expect((found.format, found.encoding, found.delimiter, found.headerLine) == ("csv", "UTF-8", ";", 2))
            #expect(found.rows.count == 1 && found.rowCount == 2 && found.isComplete)
            #expect(found.columns.filter { $0.doubt != nil }.map(\.name) == ["rate", "due"])
            #expect(
                try await bench.run("transform", with)["rows"].arrayValue?.first?.compact
                    == #"{"no":1,"zip":"01067","net":1234.5,"rate":1234,"#
                    + #""due":"2026-04-03","sent":"2026-04-13","paid":true}"#
            )
        }
    }

    @Test(arguments: [
        ("a.sta", ":20:START\r\n:25:DE02120300000000202051\r\n:28C:1/1\r\n:60F:C261230EUR1,00\r\n", "mt940 []"),
        ("a.csv", "UNA:+.? 'UNB+UNOC:3+A+B+261230:0900+1'UNH+1+ORDERS:D:96A:UN'", "edifact []"),
        ("a.parquet", "PAR1\u{15}\0\0PAR1", "parquet []"),
        ("a.txt", "0001 tea       12,50\n0002 coffee     7,00\n", "fixed [5, 10, 5]"),
        ("a.txt", "0001tea     0002coffee  ", "fixed []"),
        ("a.txt", "no;name  \n1 ;tea   \n", "csv []"), ("a.txt", "name\nAda Lovelace\nAlan Turing\n", "csv []"),
    ])
    func `formats are recognised by their content`(name: String, text: String, expected: String) async throws {
        try await Workbench.with { bench async throws in
            try bench.write(name, text)
            let file = try FileSource(AllowedFolders([bench.folder]).locate(name))

            let found = try Inspection(file, options: JSONObject(), shownRows: 1)

            #expect("\(found.format) \(found.widths.compactMap { $0["width"]?.int64Value })" == expected)
        }
    }

    @Test func `random tables survive CSV, whatever the delimiter and wherever the text is cut`() throws {
        var random = SplitMix64(seed: 22)
        let parts = ["a", "é", ",", ";", "\t", "|", "\"", "\n", "\r\n", " ", "1", "sep="]
        for round in 0..<200 {
            let names = (0...random.next(below: 4)).map { "n\($0)" }
            let rows = (0..<3).map { _ -> JSONValue in
                var object = JSONObject()
                for name in names {
                    let text = (0..<random.next(below: 4)).map { _ in parts[random.next(below: parts.count)] }.joined()
                    object.set(name, .string(text + (name == "n0" ? "x" : "")))
                }
                return .object(object)
            }
            var format = RowFormat(.csv)
            format.delimiter = Array(",;\t|".utf8)[names.count == 1 ? 0 : round % 4]
            let (target, row) = (try RowTarget(format, to: nil), Row())
            for value in rows {
                row.set(value)
                try target.add(row)
            }
            let text = try target.finish(.replace)["text"]?.stringValue ?? ""

            #expect(try RowSource.all(text, RowFormat(.csv), pieces: 1 + round % 9) == rows, "\(text.debugDescription)")
        }
    }
}

extension RowSource {
    /// The rows of a text that arrives in pieces.
    static func all(_ text: String, _ format: RowFormat, pieces size: Int) throws -> [JSONValue] {
        let input = TextInput(Array(text.utf8), pieceBytes: size)
        let (source, row) = (try RowSource(input, HeaderSearch(format, RowSchema()), RowSchema()), Row())
        var rows: [JSONValue] = []
        while try source.read(into: row) {
            if let damage = row.damage { throw JobFailure.badContent(damage) }
            rows.append(row.json)
        }
        return rows
    }
}
