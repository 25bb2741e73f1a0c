import BPMNModel
import BPMNParsing
import Foundation
import Testing

/// Files as tools of other times and places write them.
@Suite struct EncodingTests {
    private static func file(_ name: String, declared: String) -> String {
        TestModels.process("<bpmn:startEvent id=\"s\" name=\"\(name)\"/>").replacing("UTF-8", with: declared)
    }

    private static func name(of bytes: [UInt8]) throws -> String? {
        try BPMNParser.parse(bytes, resourceName: "test.bpmn").processes[0].elements[1].name
    }

    /// The bytes of a text whose characters above ASCII are written as `map` says.
    private static func bytes(_ text: String, _ map: [Character: UInt8]) -> [UInt8] {
        text.reduce(into: []) { bytes, character in
            if let byte = map[character] { bytes.append(byte) } else { bytes += Array(String(character).utf8) }
        }
    }

    private static let encodings: [(declared: String, map: [Character: UInt8])] = [
        ("windows-1252", ["€": 0x80, "ß": 0xDF, "–": 0x96]), ("Windows-1252", ["ü": 0xFC]), ("cp1252", ["œ": 0x9C]),
        ("windows-1250", ["ł": 0xB3, "Š": 0x8A]), ("windows-1251", ["Ж": 0xC6, "я": 0xFF]),
        ("windows-1253", ["Ω": 0xD9]), ("windows-1254", ["ğ": 0xF0, "İ": 0xDD]), ("windows-1255", ["א": 0xE0]),
        ("windows-1256", ["ش": 0xD4]), ("windows-1257", ["ų": 0xF8]), ("windows-1258", ["ơ": 0xF5]),
        ("windows-874", ["ก": 0xA1]), ("TIS-620", ["ก": 0xA1]), ("ISO-8859-1", ["é": 0xE9]), ("latin1", ["é": 0xE9]),
        ("iso8859-1", ["é": 0xE9]), ("ISO-8859-2", ["ő": 0xF5]), ("ISO-8859-3", ["ħ": 0xB1]),
        ("ISO-8859-4", ["ķ": 0xF3]),
        ("ISO-8859-5", ["Ж": 0xB6]), ("ISO-8859-6", ["ش": 0xD4]), ("ISO-8859-7", ["Ω": 0xD9]),
        ("ISO-8859-8", ["א": 0xE0]), ("ISO-8859-9", ["ş": 0xFE]), ("ISO-8859-10", ["þ": 0xFE]),
        ("ISO-8859-13", ["ž": 0xFE]), ("ISO-8859-14", ["ŵ": 0xF0]), ("ISO-8859-15", ["€": 0xA4, "ü": 0xFC]),
        ("ISO_8859-15", ["€": 0xA4]), ("ISO-8859-16", ["ș": 0xBA]), ("KOI8-R", ["Ж": 0xF6]), ("KOI8-U", ["ї": 0xA7]),
        ("macintosh", ["ä": 0x8A]), ("IBM437", ["ü": 0x81]), ("IBM850", ["ü": 0x81]), ("cp852", ["ł": 0x88]),
        ("IBM00858", ["€": 0xD5]), ("cp866", ["Ж": 0x86]),
    ]

    @Test(arguments: encodings) func `single-byte encodings are read`(
        declared: String,
        map: [Character: UInt8]
    ) throws {
        let name = "Gru" + map.keys.map(String.init).sorted().joined()

        #expect(try Self.name(of: Self.bytes(Self.file(name, declared: declared), map)) == name)
    }

    @Test(arguments: ["utf8", "UTF8", "utf-8", "utf-16", "UTF-16", "unicode", "cp65001"])
    func `what is plainly UTF-8 is read as that, whatever it declares`(declared: String) throws {
        #expect(try Self.name(of: Array(Self.file("Grüße €", declared: declared).utf8)) == "Grüße €")
        #expect(try Self.name(of: [0xEF, 0xBB, 0xBF] + Self.file("Grüße", declared: declared).utf8) == "Grüße")
    }

    @Test(arguments: ["UTF-16", "utf-16le", "UTF-8", "unicode", "windows-1252"], [true, false])
    func `what is plainly UTF-16 is read as that, with a mark or without`(declared: String, hasMark: Bool) throws {
        var large: [UInt8] = hasMark ? [0xFE, 0xFF] : []
        var small: [UInt8] = hasMark ? [0xFF, 0xFE] : []
        for unit in Self.file("Grüße € 🐎", declared: declared).utf16 {
            large += [UInt8(unit >> 8), UInt8(unit & 255)]
            small += [UInt8(unit & 255), UInt8(unit >> 8)]
        }

        #expect(try Self.name(of: large) == "Grüße € 🐎")
        #expect(try Self.name(of: small) == "Grüße € 🐎")
    }

    @Test(arguments: ["no-such", "Shift_JIS", "EBCDIC-CP-US", "UTF-7", ""]) func `others are refused by name`(
        declared: String
    ) throws {
        let found = findings(for: Array(Self.file("x", declared: declared).utf8))

        #expect(found.map(\.rule) == [.xmlNotWellFormed])
        #expect(declared.isEmpty || found.first?.message.contains("'\(declared)'") == true)
        #expect(found.first?.line == 1)
    }

    @Test func `a byte that its encoding gives no meaning is refused`() {
        let text = Self.file("aÄ", declared: "windows-1252")

        #expect(findings(for: Self.bytes(text, ["Ä": 0x81])).map(\.rule) == [.xmlNotWellFormed])
    }

    @Test func `UTF-8 where another encoding is declared is read by the declaration`() throws {
        #expect(try Self.name(of: Array(Self.file("ü", declared: "windows-1252").utf8)) == "Ã¼")
    }
}
