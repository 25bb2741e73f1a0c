import Foundation
import Testing

/// What docs/internals/adding.md says about the files that an addition touches.
@Suite struct AddingTests {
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
        let found = try Project.files(in: "Sources").filter { $0.has(any: names) }
        return Set(found.compactMap { $0.path.split(separator: "/").last.map(String.init) })
    }

    @Test func `a kind of element is in three files`() throws {
        let quoted = try Self.quotedFiles(in: 1, below: "## A kind of element")

        #expect(quoted.count == 3)
        #expect(try Self.files(naming: ["manualTask"]) == quoted)
    }

    @Test func `outside its own folder, a kind of job is named only in the list of jobs`() throws {
        let files = try Project.files(in: "Sources")
        let kinds = files.flatMap { file in
            file.lines(with: [": BuiltInJob {", ": JobRules {"]).map(\.line).filter { !$0.has("protocol ") }
                .map { (name: $0.prefix { $0 != ":" }.split(separator: " ").last ?? "", path: file.path) }
        }
        #expect(kinds.count >= 9)
        for kind in kinds {
            let folder = kind.path.split(separator: "/").prefix(4).joined(separator: "/")
            let others = files.filter { file in
                file.layer != "TestKits" && !file.path.hasPrefix("\(folder)/")
                    && file.has(any: [" \(kind.name).self"])
            }
            #expect(others.map(\.path) == ["Sources/Runner/Jobs/BuiltInJobs.swift"], "\(kind.name)")
        }
    }

    @Test func `a feature is instantiated only in the list of features`() throws {
        let features = try Project.targets().filter(\.isFeature)

        #expect(try Self.files(naming: features.map { " \($0.name)()" }) == ["InstalledFeatures.swift"])
    }
}
