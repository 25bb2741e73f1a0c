import Foundation
import Testing

/// Conversations with a pure value, as text files: lines that say what goes in, then `----`, then what is to be done,
/// up to an empty line. `THALWEG_REWRITE=1` writes what was found into the files, to be read before it is committed.
enum Transcript {
    struct Unreadable: Error { var line: String }

    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Traces")

    /// The files of one kind, which is the first word of their names.
    static func names(_ kind: String) -> [String] {
        let found = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
        return (found ?? []).filter { $0.hasPrefix("\(kind)-") }.sorted()
    }

    /// Compares a file with what really happens.
    ///
    /// - Parameter take: takes one line, and returns what is to be done then, a line for each.
    static func check(_ name: String, take: (String) throws -> [String]) throws {
        let url = folder.appending(path: name)
        let text = try String(contentsOf: url, encoding: .utf8)
        let found = try play(text, take)
        if ProcessInfo.processInfo.environment["THALWEG_REWRITE"] == "1" {
            try found.write(to: url, atomically: true, encoding: .utf8)
        }
        #expect(found == text)
    }

    private static func play(_ text: String, _ take: (String) throws -> [String]) throws -> String {
        var paragraphs: [String] = []
        for paragraph in text.split(separator: "\n\n") {
            var lines = paragraph.split(separator: "\n").map(String.init).prefix { $0 != "----" }
            var actions: [String] = []
            let inputs = lines.filter { !$0.hasPrefix("#") }
            for line in inputs { actions += try take(line) }
            if !inputs.isEmpty { lines += ["----"] + (actions.isEmpty ? ["nothing"] : actions) }
            paragraphs.append(lines.joined(separator: "\n"))
        }
        return paragraphs.joined(separator: "\n\n") + "\n"
    }
}

/// The words of a line, taken one after the other.
struct Words {
    private let line: String
    private var rest: [Substring]

    init(_ line: String) {
        self.line = line
        rest = line.split(separator: " ")[...].reversed()
    }

    var isAtEnd: Bool { rest.isEmpty }

    mutating func word() throws -> String {
        guard let word = rest.popLast() else { throw Transcript.Unreadable(line: line) }
        return String(word)
    }

    mutating func number() throws -> UInt64 {
        guard let number = UInt64(try word()) else { throw Transcript.Unreadable(line: line) }
        return number
    }

    mutating func numbers() throws -> [UInt64] {
        var numbers: [UInt64] = []
        while !isAtEnd { numbers.append(try number()) }
        return numbers
    }

    /// The number after this word, if that comes next.
    mutating func number(after name: String) throws -> UInt64? {
        guard rest.last.map(String.init) == name else { return nil }
        _ = try word()
        return try number()
    }

    mutating func text() -> String {
        defer { rest = [] }
        return rest.reversed().joined(separator: " ")
    }

    func unreadable() -> Transcript.Unreadable { Transcript.Unreadable(line: line) }
}
