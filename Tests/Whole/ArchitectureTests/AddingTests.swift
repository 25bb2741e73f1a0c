import Foundation
import Testing

/// What docs/internals/adding.md says about the files that a feature takes.
@Suite struct AddingTests {
    /// Names by which a file knows BPMN signals.
    private static let names = [
        "SignalEvent", "SignalRecord", "SignalSubscription", "SignalDefinition", "SignalRoutes", "SignalCommand",
        "SignalBroadcast", "SignalReached", "SignalDelivered", "BroadcastSignal", "broadcastSignal",
        "signalsBroadcast", "signalMissing", "signalDuplicate", "case .signal(let", "+ signals",
    ]

    /// The names of files in a column of the table below a heading.
    private static func quotedFiles(in column: Int, below heading: String) throws -> Set<String> {
        let path = Project.root.appending(path: "docs/internals/adding.md")
        let text = try String(contentsOf: path, encoding: .utf8)
        guard let start = text.range(of: heading) else { return [] }
        let section = text[start.upperBound...].components(separatedBy: "\n## ")[0]
        let cells = section.split(separator: "\n").filter { $0.hasPrefix("| `") }
            .map { $0.split(separator: "|")[column] }
        let words = cells.flatMap { $0.split(whereSeparator: { "` ,".contains($0) }) }
        return Set(words.map(String.init).filter { $0.hasSuffix(".swift") })
    }

    /// The files in whose code a name stands.
    private static func files(naming names: [String]) throws -> Set<String> {
        let found = try Project.files(in: "Sources").filter { file in
            file.lines.contains { line in names.contains { line.contains($0) } }
        }
        return Set(found.compactMap { $0.path.split(separator: "/").last.map(String.init) })
    }

    @Test func `a kind of element is in three files`() throws {
        let quoted = try Self.quotedFiles(in: 1, below: "## A kind of element")

        #expect(quoted.count == 3)
        #expect(try Self.files(naming: ["manualTask"]) == quoted)
    }

    @Test func `a whole feature is in the files that are quoted for it, and in no other`() throws {
        let quoted = try Self.quotedFiles(in: 0, below: "## A whole feature")

        #expect(quoted.count == 22)
        #expect(try Self.files(naming: Self.names) == quoted)
    }
}
