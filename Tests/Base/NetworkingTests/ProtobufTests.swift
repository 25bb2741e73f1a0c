import Foundation
import JSON
import Protobuf
import Testing

@Suite(.timeLimit(.minutes(10))) struct ProtobufTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().path
    private static let project = "\(folder)/../../.."

    /// Runs a script with the packages that the files in `scripts/setup.d` list, and returns its output.
    private static func python(_ arguments: String...) throws -> String {
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        let output = Pipe()
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["PATH=\(self.project)/.build/tools/python/bin:\(path)", "python3", "-B"] + arguments
        process.standardOutput = output
        try process.run()
        let data = output.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(arguments[0]) has failed")
        return String(decoding: data, as: UTF8.self)
    }

    private static func bytes(hex: some Collection<UInt8>) -> [UInt8] {
        let digits = hex.map { $0 & 15 + ($0 > 57 ? 9 : 0) }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }

    @Test func `the generated files are current`() throws {
        _ = try Self.python("\(Self.project)/scripts/generate-protobuf", "--check")
    }

    @Test func `whole, merged, truncated and damaged messages are read and written as Python's protobuf does`() throws {
        let lines = Array(try Self.python("\(Self.folder)/judge_protobuf.py", "1").utf8).split(separator: 10)
        var refused = 0
        for line in lines {
            let words = line.split(separator: 32, omittingEmptySubsequences: false)
            let verdict = Comment(rawValue: String(decoding: line, as: UTF8.self))
            let record = try? SampleRecord(serialized: Self.bytes(hex: words[0]))
            try #require((record == nil) == words[1].elementsEqual("refused".utf8), verdict)
            guard let record else {
                refused += 1
                continue
            }
            let values: [any BinaryInteger] = [
                record.small, record.large, record.unsignedSmall, record.unsignedLarge, record.fixedSmall,
                record.fixedLarge, record.flag ? 1 : 0, record.color.rawValue, record.text.unicodeScalars.count,
                record.hasUnknownFields ? 1 : 0,
            ]
            let expected = words.dropFirst().dropLast().map { String(decoding: $0, as: UTF8.self) }
            try #require(values.map(\.description) == expected, verdict)
            try #require(record.serialized() == Self.bytes(hex: words[words.count - 1]), verdict)
        }
        #expect(refused > 1_000 && lines.count - refused > 1_000)
    }

    @Test func `a response is read from JSON, without what it has no field or name for`() throws {
        let json = """
            {"itemCount": -3, "reportKey": "9007199254740993", "title": null, "color": "COLOR_RED", "note": "",
             "other": [{}], "parts": [{"id": 7, "names": ["a", "ü"]}, {}], "colors": ["NEW", 5, "COLOR_BELOW_ZERO"]}
            """
        let report = try SampleReport(json: JSONParser.parse(json))

        #expect(report.itemCount == -3)
        #expect(report.reportKey == 9_007_199_254_740_993)
        #expect(report.title == "" && report.note == "" && report.part == nil)
        #expect(report.color == .red)
        #expect(report.colors == [SampleColor(rawValue: 5), .belowZero])
        #expect(report.parts.map(\.id) == [7, 0])
        #expect(report.parts.map(\.names) == [["a", "ü"], []])
    }

    @Test(arguments: [
        "[]", #"{"itemCount": 2147483648}"#, #"{"itemCount": 1.5}"#, #"{"reportKey": "x"}"#, #"{"title": 1}"#,
        #"{"color": true}"#, #"{"part": []}"#, #"{"parts": {}}"#, #"{"parts": [null]}"#,
    ])
    func `JSON of another type than its field is an error`(text: String) throws {
        let json = try JSONParser.parse(text)
        #expect(throws: ProtobufError.unexpectedJSON) { try SampleReport(json: json) }
    }
}
