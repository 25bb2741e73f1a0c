import Foundation
import ProcessKit
import Testing
import Tiers

/// A server that other machines can reach, and the workers and the proxy of docs/examples in front of it.
@Suite(.long) struct NetworkTests {
    private static let namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]

    private static let hasNamespaces: Bool = {
        let arguments = Self.namespaces + ["ip", "link", "add", "one", "type", "veth", "peer", "name", "two"]
        return (try? CommandResult.of(arguments, seconds: 10))?.isSuccess ?? false
    }()

    @Test(.enabled(if: Self.hasNamespaces, "network namespaces need root"), .timeLimit(.minutes(10)))
    func `it refuses to start without TLS and a login, and then serves official clients and the examples`() async throws
    {
        let folder = try Locations.temporaryFolder()
        defer { Files.removeTree(folder) }
        let script = "\(Locations.package)/Tests/Whole/EndToEndTests/Scripts/on-a-network"

        let result = try await run(
            Self.namespaces + [script, Locations.binary, Locations.python, Locations.package],
            directory: folder,
            seconds: 240
        )

        for line in result.output.split(separator: "\n") where line.hasPrefix("SKIPPED") { print(line) }
        #expect(result.ending == .exited(0) && result.output.contains("all steps passed"), "\(result)")
    }
}
