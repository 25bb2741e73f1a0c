import JSON
import ProcessKit
import Testing

/// The limits that the server publishes are the limits that hold.
@Suite(.timeLimit(.minutes(10))) struct BodyLimitTests {
    private static func deployment(bytes: Int, files: Int) -> HTTPRequest {
        let names = (0..<files).map { "part-\($0)-of-\(files).txt" }
        let room = bytes - HTTPRequest.deployment(names.map { ($0, []) }).body.count
        let sizes = [room / files + room % files] + Array(repeating: room / files, count: files - 1)
        return .deployment(zip(names, sizes).map { ($0, Array(repeating: UInt8(ascii: "x"), count: $1)) })
    }

    /// Replaces the `@` in a body by as many letters as it takes.
    private static func post(_ path: String, _ body: String, bytes: Int) -> HTTPRequest {
        .post(path, body.replacing("@", with: String(repeating: "x", count: bytes - body.utf8.count + 1)))
    }

    /// With several groups each file takes more room in the log entry, so fewer of them fit at the full size.
    @Test(arguments: [(1, 500), (3, 100)])
    func `a body of the published size is accepted, and one byte more is not`(groups: Int, files: Int) async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "\(groups)"])
            let settings = try await server.call(.get("/v2/system/configuration"))
            let limit = Int(try #require(settings["deployment"].integer("maxRequestSize")))
            let message = #"{"name":"large","timeToLive":60000,"correlationKey":"@"}"#

            #expect(try await server.send(Self.post("/v2/messages/publication", message, bytes: limit)).status == 200)
            for (bytes, status) in [(limit, 200), (limit + 1, 413)] {
                for request in [
                    Self.deployment(bytes: bytes, files: 1), Self.deployment(bytes: bytes, files: files),
                ] {
                    let reply = try await server.send(request)
                    #expect(request.body.count == bytes && reply.status == status, "\(request.path): \(reply)")
                }
            }
            let read = #"{"after":"earliest","types":["thalweg.resource.deployed"]}"#
            let events = try await server.call(.post("/thalweg/v1/events/read", read))["items"].arrayValue ?? []
            #expect(Set(events.map { $0["data"].text("resourceName") }).count == files + 1)
        }
    }

    @Test func `a JSON body of 4 MiB is accepted, and one byte more is not`() async throws {
        try await TestServer.with { server in
            try await server.start()

            for (bytes, status) in [(4 << 20, 200), ((4 << 20) + 1, 413)] {
                let body = #"{"name":"m"}"# + String(repeating: " ", count: bytes - 12)
                #expect(try await server.send(.post("/v2/messages/publication", body)).status == status)
            }
        }
    }

    @Test func `variables of 3 MiB are accepted, and one byte more is not`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy(Locations.example("one-task"))

            for (bytes, status) in [(3 << 20, 200), ((3 << 20) + 1, 400)] {
                // The name and the quotes count.
                let value = String(repeating: "x", count: bytes - 3)
                let body = #"{"processDefinitionId":"one-task","variables":{"v":"\#(value)"}}"#
                #expect(try await server.send(.post("/v2/process-instances", body)).status == status)
            }
        }
    }
}
