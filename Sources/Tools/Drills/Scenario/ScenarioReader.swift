import Bundles
import ProcessKit

/// Reads scenario files. Unknown keys, values out of range and files of unreasonable size or depth are refused, with
/// the line.
package enum ScenarioReader {
    private static let bytesLimit = 64 << 10
    private static let indentationLimit = 16
    private static let bracketLimit = 64

    /// Reads the file at `path`, or else the built-in scenario of that name.
    /// - Throws: `ScenarioError`; `DrillFailure` when there is no such file.
    package static func read(path: String, hasOwnCluster: Bool = true) throws -> ScenarioFile {
        let builtIn = BuiltInScenarios.text(path).map { Array($0.utf8) }
        guard let bytes = Files.contents(path, limit: Self.bytesLimit + 1) ?? builtIn else {
            let names = BuiltInScenarios.names.joined(separator: ", ")
            throw DrillFailure("There is no scenario file at '\(path)'. Name a file, as in chaos/, or one of \(names)")
        }
        return try Self.read(bytes, file: path, hasOwnCluster: hasOwnCluster)
    }

    /// Reads the contents of a scenario file.
    /// - Parameter file: its name, for messages.
    package static func read(_ bytes: [UInt8], file: String, hasOwnCluster: Bool = true) throws(ScenarioError)
        -> ScenarioFile
    {
        func refusal(_ line: Int, _ reason: String) -> ScenarioError {
            ScenarioError(file: file, line: line, reason: reason)
        }
        guard bytes.count <= Self.bytesLimit else {
            throw refusal(1, "The file has \(bytes.count) bytes, and the limit is \(Self.bytesLimit)")
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw refusal(1, "The file is not UTF-8 text")
        }
        if let (line, reason) = Self.excess(in: text) { throw refusal(line, reason) }
        let root: YAMLNode
        do {
            root = try YAMLDocument.tree(bytes, byteLimit: Self.bytesLimit, valueLimit: Self.bytesLimit)
        } catch {
            throw refusal(error.line, String(error.message.dropLast(error.message.hasSuffix(".") ? 1 : 0)))
        }
        guard root.scalar != "" else { throw refusal(1, "The file is empty") }
        return try ScenarioBuilder.file(DocumentNode(node: root, file: file), hasOwnCluster: hasOwnCluster)
    }

    /// Finds deep nesting and references, which no scenario needs.
    private static func excess(in text: String) -> (Int, String)? {
        var brackets = 0
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let content = line.drop { $0 == " " }
            if content.hasPrefix("#") { continue }
            if line.utf8.count - content.utf8.count > Self.indentationLimit {
                return (index + 1, "A line is indented by more than \(Self.indentationLimit) columns")
            }
            if content.hasPrefix("- - ") { return (index + 1, "A list directly within a list is not supported") }
            if content.hasPrefix("? ") { return (index + 1, "Only plain keys are supported") }
            if Self.hasReference(content) {
                return (index + 1, "Anchors and aliases ('&name', '*name') are not supported")
            }
            brackets += content.utf8.count { "[{".utf8.contains($0) }
            if brackets > Self.bracketLimit {
                return (index + 1, "The file has more than \(Self.bracketLimit) brackets")
            }
        }
        return nil
    }

    /// Whether a `&` or `*` stands where a value begins.
    private static func hasReference(_ line: Substring) -> Bool {
        let bytes = Array(line.utf8)
        return bytes.indices.contains { index in
            guard bytes[index] == UInt8(ascii: "&") || bytes[index] == UInt8(ascii: "*") else { return false }
            let isAtBegin = index == 0 || " \t,[{:".utf8.contains(bytes[index - 1])
            return isAtBegin && index + 1 < bytes.count && bytes[index + 1] > 32
        }
    }
}
