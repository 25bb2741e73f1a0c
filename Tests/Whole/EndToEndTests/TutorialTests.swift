import Foundation
import ProcessKit
import Testing

/// The commands of the tutorials, as they stand there.
@Suite
struct TutorialTests {
    /// The lines of the blocks in one language between the two marks of a page.
    private static func lines(in language: String, of page: String) throws -> [Substring] {
        let text = try String(contentsOfFile: "\(Locations.package)/\(page)", encoding: .utf8)
        let start = try #require(text.range(of: "<!-- tutorial:begin -->"))
        let end = try #require(text.range(of: "<!-- tutorial:end -->", range: start.upperBound..<text.endIndex))
        var lines: [Substring] = []
        var isCode = false
        for line in text[start.upperBound..<end.lowerBound].split(separator: "\n", omittingEmptySubsequences: false) {
            if line.hasPrefix("```") {
                isCode = !isCode && line.hasPrefix("```" + language)
            } else if isCode {
                lines.append(line)
            }
        }
        return lines
    }

    /// Whether a network of one's own can be had, in which the tutorial's fixed port is surely free.
    private static let hasOwnNetwork: Bool = {
        let arguments = ["unshare", "--net", "ip", "link", "set", "lo", "up"]
        return (try? CommandResult.of(arguments, seconds: 10))?.isSuccess ?? false
    }()

    @Test(
        .enabled(if: Self.hasOwnNetwork, "a network namespace needs root"),
        .timeLimit(.minutes(10)),
        arguments: ["docs/getting-started/first-process.md", "docs/getting-started/first-bundle.md"]
    )
    func `a tutorial works literally, and prints what it says`(page: String) async throws {
        let script = try Self.lines(in: "sh", of: page).joined(separator: "\n") + "\n"
        let folder = try Locations.temporaryFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        // The reader stands in the cloned repository; the server's data must not stay there.
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder)/docs",
            withDestinationPath: "\(Locations.package)/docs"
        )
        let file = "\(folder)/tutorial.sh"
        let prelude = """
            set -euo pipefail
            ip link set lo up
            trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT
            set -x

            """
        try Data((prelude + script).utf8).write(to: URL(fileURLWithPath: file))

        let path = ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"
        let binaryFolder = Locations.binary.split(separator: "/").dropLast().reduce(into: "") { $0 += "/\($1)" }
        let result = try await run(
            ["unshare", "--net", "env", "-u", "THALWEG_URL", "bash", file],
            directory: folder,
            environment: ["PATH": "\(binaryFolder):\(path)"],
            seconds: 120
        )

        #expect(result.ending == .exited(0), "\(result)")
        #expect(result.output.contains("COMPLETED"), "\(result)")
        for line in try Self.lines(in: "text", of: page) {
            #expect((result.output + result.errors).contains(line), "\(line) in \(result)")
        }
    }
}
