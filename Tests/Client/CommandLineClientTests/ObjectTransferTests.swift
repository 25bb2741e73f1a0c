import CommandParsing
import Glibc
import JSON
import ProcessKit
import Synchronization
import Testing

@testable import CommandLineClient
@testable import ObjectsFeature

/// Objects on their way to and from nodes that fail.
@Suite(.timeLimit(.minutes(10))) struct ObjectTransferTests {
    private static let address = ObjectAddress(collection: "c", name: "n")
    private static let terms = ObjectTransfer.Terms(contentType: "text/plain")
    private static let silence = ScriptedAnswer(status: 204, afterMilliseconds: 600_000)

    /// - Parameter body: gets a descriptor for reading, and the path.
    private static func withFile(_ body: (Int32, String) async throws -> Void) async throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        try Files.write("content".utf8, to: "\(folder)/file")
        let descriptor = open("\(folder)/file", O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        try await body(descriptor, "\(folder)/file")
    }

    /// Runs `body` with two nodes, of which the first is alive, but answers every transfer with `fault`.
    ///
    /// - Returns: what the second was asked.
    private static func withNodes(
        _ fault: ScriptedAnswer,
        _ body: (ObjectTransfer) async throws -> Void
    ) async throws -> [SeenRequest] {
        try await ScriptedServer.with({ _ in fault }) { first -> [SeenRequest] in
            try await ScriptedServer.with({ _ in ScriptedAnswer(body: "{}") }) { second -> [SeenRequest] in
                let settings = ConnectionSettings(
                    address: try ServerAddress(first.url),
                    credentials: .none,
                    authorityFile: nil,
                    otherAddresses: [try ServerAddress(second.url)]
                )
                try await ServerConnection.with(settings) { try await body(ObjectTransfer($0)) }
                return second.requests
            }
        }
    }

    @Test(arguments: [true, false])
    func `a get goes on to the next node when one is silent or busy`(isSilent: Bool) async throws {
        var request = Self.address.request(.get)
        // Long enough for the sound node, however busy the machine is.
        request.timeout = .seconds(isSilent ? 5 : 60)
        let content = Mutex<[UInt8]>([])

        _ = try await Self.withNodes(isSilent ? Self.silence : .problem(503, "T", "busy")) { transfer in
            try await transfer.get(request) { piece in content.withLock { $0 += piece } }
        }

        let got = content.withLock { $0 }
        #expect(got == Array("{}".utf8))
    }

    @Test(arguments: [(true, true), (true, false), (false, false)])
    func `a file is put again from its start, unless that could make two versions`(isSilent: Bool, hasKey: Bool)
        async throws
    {
        var request = Self.address.request(.put)
        // A put waits three times as long.
        request.timeout = .milliseconds(isSilent ? 1_700 : 20_000)
        request.idempotencyKey = hasKey ? "once" : nil
        var code: ClientFailure.Code?

        let seen = try await Self.withNodes(isSilent ? Self.silence : .problem(503, "T", "busy")) { transfer in
            try await Self.withFile { descriptor, _ in
                do {
                    _ = try await transfer.put(request, Self.terms, from: descriptor)
                } catch let failure as ClientFailure {
                    code = failure.code
                }
            }
        }

        let isInDoubt = isSilent && !hasKey
        let expected: [[UInt8]] = isInDoubt ? [] : [Array("content".utf8)]
        #expect(seen.map(\.body) == expected)
        #expect(code == (isInDoubt ? ClientFailure.Code.unknown : nil))
    }

    @Test func `a change of the file fails a put only until its last byte has gone out`() async throws {
        _ = try await Self.withNodes(.noContent) { transfer in
            try await Self.withFile { descriptor, path in
                let source = ObjectTransfer.Source(descriptor)
                var pieces = transfer.pieces(of: descriptor, source).makeAsyncIterator()
                let first = try await pieces.next()

                try Files.write("other content".utf8, to: path)

                let second = try await pieces.next()
                #expect(first?.count == 7 && second == nil)
                await #expect(throws: ClientFailure.self) {
                    for try await _ in transfer.pieces(of: descriptor, source) {}
                }
            }
        }
    }

    @Test func `a query asks for no more values than fit into an answer`() async throws {
        try await ScriptedServer.with({ _ in ScriptedAnswer(body: #"{"items":[]}"#) }) { server in
            try await ObjectsCommand.Query.parse(["c", "--all", "--json", "--url", server.url]).run()

            let limits = server.requests.map { $0.json.member("page")?.member("limit")?.integerValue }
            #expect(limits == [200])
        }
    }
}
