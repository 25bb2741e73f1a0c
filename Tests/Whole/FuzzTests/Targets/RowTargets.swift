import Basics
import JSON

@testable import JobKit
@testable import Rows

/// The rows that jobs read from files, and the logs that clients read from runners.
extension FuzzTarget {
    static let rowTargets = [
        rows(
            "csv",
            seeds: ["a,b\r\n1,\"x\"\"\n,y\"\n\n2,\n"],
            words: [",", ",,", ";", "\t", "sep=;\n", "_rejection,"]
        ),
        rows("json", seeds: [#"[{"a":"]\",","b":[1,{}]}, null ,2]"#, "[]"], words: ["[", "]", "{", "}", ",", ":"]),
        rows("jsonl", seeds: ["{\"a\":1}\r\n\n[2]\n\"x\""], words: ["{}", "[]", "null"]),
        rows(
            "xml",
            seeds: ["<?xml version='1.0'?><r><n:row a='1'>t<b>&lt;</b><b/><![CDATA[x]]></n:row><row/></r>"],
            words: ["<row>", "</row>", "<!DOCTYPE r>", "&#228;", "<!-- -->", "xmlns:n='u'"]
        ),
        rows(
            "fixed",
            seeds: ["ab 12\r\näö3\n\nc"],
            more: #","columns":[{"name":"a","width":3},{"name":"b","width":2}]"#
        ),
        logFrames,
    ]

    /// However a file is cut into pieces, it has the same rows or is refused.
    private static func rows(_ format: String, seeds: [String], words: [String] = [], more: String = "") -> FuzzTarget {
        @Sendable func read(_ input: [UInt8], size: Int) throws -> [JSONValue] {
            let options = try JSONParser.parse(#"{"format":"\#(format)"\#(more)}"#)
            let format = try RowFormat(JobArguments(options, declared: RowFormat.readingArguments), path: nil)
            let text = TextInput(try TextDecoder.decode(input), pieceBytes: size)
            let (source, row) = (try RowSource(text, HeaderSearch(format, RowSchema()), RowSchema()), Row())
            var rows: [JSONValue] = []
            while try source.read(into: row) { rows.append(row.damage.map { .string($0) } ?? row.json) }
            return rows
        }
        return FuzzTarget(
            name: "rows-\(format)",
            what: "rows of a file in the format \(format)",
            bytesLimit: 2_048,
            seeds: { seeds.map { Array($0.utf8) } },
            dictionary: words,
            run: { input in
                let (whole, cut) = (try? read(input, size: 4_096), try? read(input, size: 1 + input.count % 7))
                return whole == cut ? nil : "other rows when the file comes in pieces"
            }
        )
    }

    private static let logFrames = FuzzTarget(
        name: "log-frames",
        what: "the compressed whole log of a job",
        bytesLimit: 1_024,
        seeds: {
            [FrameStream.frame(of: Array(String(repeating: "a line\n", count: 9).utf8)) + FrameStream.frame(of: [])]
        },
        run: { input in
            var frames = FrameStream()
            frames.add(input)
            while let text = frames.next() {
                if text.count > FrameStream.frameBytes { return "a frame of \(text.count) bytes" }
            }
            return nil
        }
    )
}
