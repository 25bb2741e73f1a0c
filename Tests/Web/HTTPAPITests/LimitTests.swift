import ProcessEngine
import StateMachine
import Synchronization
import Testing

@testable import HTTPAPI

/// What no client can take from the others: seats, memory and time.
@Suite(.timeLimit(.minutes(10))) struct LimitTests {
    private static let live = "GET /thalweg/v1/live HTTP/1.1\r\nHost: a\r\n\r\n"
    private static let activation = #"{"type":"a","timeout":1,"maxJobsToActivate":1,"requestTimeout":3600000}"#

    private static func post(_ path: String, _ body: String) -> String {
        "POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    private static func limits(_ change: (inout HTTPAPIConfiguration.Limits) -> Void) -> HTTPAPIConfiguration.Limits {
        var limits = HTTPAPIConfiguration.Limits()
        change(&limits)
        return limits
    }

    /// The head of the answer to a request on a connection of its own.
    private static func head(of request: String, _ server: TestServer) async throws -> String {
        let answer = AsyncStream<String>.makeStream()
        try await server.connect { connection async throws in
            try await connection.send(request)
            try await connection.receive("\r\n\r\n")
            answer.continuation.yield(String(connection.text.prefix(1_000)))
        }
        return await answer.stream.first { _ in true } ?? ""
    }

    /// Runs `body` while so many connections are open, each of which was prepared after the one before.
    private static func holding(
        _ count: Int,
        _ server: TestServer,
        prepare: @escaping @Sendable (inout RawConnection) async throws -> Void,
        _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        guard count > 0 else { return try await body() }
        try await server.connect { connection async throws in
            try await prepare(&connection)
            try await Self.holding(count - 1, server, prepare: prepare, body)
        }
    }

    // MARK: ConnectionLimiter

    @Test func `the seat that has rested longest makes way, of the same address if that has too many`() throws {
        let (limiter, log) = (ConnectionLimiter(total: 4, perAddress: 2), Names())
        func take(_ name: String) -> ConnectionLimiter.Permit? {
            limiter.take(for: String(name.prefix(1))) { log.add(name) }
        }
        let (a1, b1) = (try #require(take("a1")), try #require(take("b1")))
        b1.set(isWorking: true)
        _ = take("b2")

        let b3 = try #require(take("b3"))
        #expect(log.all == ["b2"])

        b3.set(isWorking: true)
        #expect(take("b4") == nil)

        a1.set(isWorking: true)
        _ = (take("c1"), take("d1"))
        #expect(log.all == ["b2", "c1"])

        b1.giveUp()
        #expect(take("b5") != nil && log.all == ["b2", "c1"])
    }

    @Test func `a stream never takes the seat of its own connection, and keeps it while it is worked on`() throws {
        let (limiter, log) = (ConnectionLimiter(total: 2, perAddress: 2), Names())
        let connection = try #require(limiter.take(for: "a") { log.add("connection") })
        _ = limiter.take(for: "a", within: connection) { log.add("first") }

        let second = try #require(limiter.take(for: "a", within: connection) { log.add("second") })
        second.set(isWorking: true)

        #expect(limiter.take(for: "b") {} == nil && log.all == ["first"])
    }

    @Test(arguments: [true, false])
    func `idle connections make way for a new client, the oldest first`(isPerAddress: Bool) async throws {
        let limits = Self.limits { if isPerAddress { $0.connectionsPerAddress = 4 } else { $0.connectionCount = 4 } }
        try await TestServer.run(ScriptedGateway(), limits: limits) { server async throws in
            let greet: @Sendable (inout RawConnection) async throws -> Void = { connection in
                try await connection.send(Self.live)
                try await connection.receive("live\n")
            }
            try await server.connect { oldest async throws in
                try await greet(&oldest)

                try await Self.holding(4, server, prepare: greet) {}

                // Not by idleness.
                let start = ContinuousClock.now
                try await oldest.receiveAll()
                #expect(.now - start < limits.idleTimeout / 2)
            }
        }
    }

    @Test func `long polls leave room for health checks`() async throws {
        let gateway = ScriptedGateway(.init(outcome: .answered(.jobsActivated([])), waitsForCancellation: true))
        let poll = Self.post("/v2/jobs/activation", Self.activation)
        try await TestServer.run(gateway, limits: Self.limits { $0.connectionCount = 4 }) { server async throws in
            let wait: @Sendable (inout RawConnection) async throws -> Void = { connection in
                try await connection.send(poll)
                await gateway.untilSubmitted()
            }
            try await Self.holding(3, server, prepare: wait) {
                let refusal = try await Self.head(of: poll, server)

                #expect(refusal.hasPrefix("HTTP/1.1 429 ") && refusal.contains("Retry-After: 1"), "\(refusal)")
                #expect(try await Self.head(of: Self.live, server).hasPrefix("HTTP/1.1 200 "))
                #expect(gateway.submissions.count == 3)
            }
        }
    }

    // MARK: Time

    @Test func `a client that never ends its head is cut off`() async throws {
        let limits = Self.limits { $0.idleTimeout = .milliseconds(200) }
        try await TestServer.run(ScriptedGateway(), limits: limits) { server async throws in
            try await server.connect { connection async throws in
                try await connection.send("GET /thalweg/v1/live HTTP/1.1\r\nHost: a\r\nX-Slow: ")

                try await connection.receiveAll()

                #expect(!connection.text.contains("200 OK"))
            }
        }
    }

    @Test func `an address over its rate is refused, but not its health checks`() async throws {
        try await withAPI(ScriptedGateway(), limits: Self.limits { $0.addressRate = 1 }) { client async throws in
            #expect(try await client.send("GET", "/v2/license").status == 200)

            var reply = try await client.send("GET", "/v2/license")
            while reply.status == 200 { reply = try await client.send("GET", "/v2/license") }

            #expect(reply.status == 429 && reply.text.contains("127.0.0.1"))
            for _ in 0..<5 { #expect(try await client.send("GET", "/thalweg/v1/ready").status == 200) }
        }
    }

    // MARK: Memory

    @Test func `large bodies share a bounded room until they are answered`() async throws {
        let gateway = ScriptedGateway(.init(waitsForRelease: true))
        let body = #"{"variables":{"a":"\#(String(repeating: "x", count: 100_000))"}}"#
        let echo = Self.post("/thalweg/v1/echo", body)
        try await TestServer.run(gateway, limits: Self.limits { $0.bytesInFlight = 120_000 }) { server async throws in
            try await server.connect { first async throws in
                try await first.send(Self.post("/v2/jobs/1/completion", body))
                await gateway.untilSubmitted()

                #expect(try await Self.head(of: echo, server).hasPrefix("HTTP/1.1 503 "))
                #expect(try await Self.head(of: Self.post("/thalweg/v1/echo", "{}"), server).hasPrefix("HTTP/1.1 204 "))

                gateway.release()
                try await first.receive("HTTP/1.1 204 ")
            }
            while try await !Self.head(of: echo, server).hasPrefix("HTTP/1.1 204 ") {}
        }
    }

    @Test func `answers that fit no spool share a bounded room, and give it back`() async throws {
        // More than sockets hold.
        let gateway = ScriptedGateway(.init(xml: [UInt8](repeating: UInt8(ascii: "x"), count: 64 << 20)))
        let xml = "GET /v2/process-definitions/1/xml HTTP/1.1\r\nHost: a\r\n\r\n"
        let limits = Self.limits { ($0.bytesInFlight, $0.spoolBytes) = (100 << 20, 1 << 20) }
        try await TestServer.run(gateway, limits: limits) { server async throws in
            try await server.connect { lazy async throws in
                try await lazy.send(xml)
                try await lazy.receive("HTTP/1.1 200 ")

                #expect(try await Self.head(of: xml, server).hasPrefix("HTTP/1.1 503 "))
                #expect(try await Self.head(of: Self.live, server).hasPrefix("HTTP/1.1 200 "))
            }
            while try await !Self.head(of: xml, server).hasPrefix("HTTP/1.1 200 ") {}
        }
    }

    @Test func `an answer that is not read leaves memory, and still arrives whole and in order`() async throws {
        // More than sockets hold, and no two blocks alike.
        let text = (0..<3_000).map { "\($0)" + String(repeating: " ", count: 10_000) }.joined()
        let xml = "GET /v2/process-definitions/1/xml HTTP/1.1\r\nHost: a\r\n\r\n"
        let limits = Self.limits { ($0.bytesInFlight, $0.spoolBytes) = (40 << 20, 100 << 20) }
        try await TestServer.run(ScriptedGateway(.init(xml: Array(text.utf8))), limits: limits) { server async throws in
            try await server.connect { lazy async throws in
                try await lazy.send(xml + Self.live)
                try await lazy.receive("HTTP/1.1 200 ")

                // Memory has room for one of them.
                while try await !Self.head(of: xml, server).hasPrefix("HTTP/1.1 200 ") {}

                lazy.finish()
                try await lazy.receiveAll()
                let bytes = Array(lazy.text.utf8)
                let body = bytes[(try #require(bytes.firstRange(of: Array("\r\n\r\n".utf8))).upperBound)...]
                let isWhole = Array(body.prefix(text.utf8.count)) == Array(text.utf8)
                #expect(isWhole && body.dropFirst(text.utf8.count).starts(with: "HTTP/1.1 200 ".utf8))
            }
        }
    }

    // MARK: Tricks

    @Test(arguments: [
        ("Host: a\r\nContent-Length: 5\r\nTransfer-Encoding: chunked", 400),
        ("Host: a\r\nTransfer-Encoding: chunked\r\nContent-Length: 5", 400),
        ("Host: a\r\nContent-Length: 5\r\nContent-Length: 0", 400), ("Host: a\r\nContent-Length: +5", 400),
        ("Host: a\r\nContent-Length: 5, 5", 400), ("Host: a\r\nTransfer-Encoding : chunked", 400),
        ("Host: a\r\nX-A: b\nContent-Length: 5", 400), ("Host: a\r\nTransfer-Encoding: gzip, chunked", 501),
        ("Host: a\r\nTransfer-Encoding: xchunked", 501), ("Content-Length: 5", 400),
        ("Host: a\r\nHost: evil.example\r\nContent-Length: 5", 400),
    ])
    func `a request that could be read in two ways is refused, with all that follows it`(fields: String, status: Int)
        async throws
    {
        let gateway = ScriptedGateway()
        let smuggled = Self.post("/v2/jobs/2/completion", "{}")
        try await TestServer.run(gateway) { server async throws in
            try await server.connect { connection async throws in
                try await connection.send(
                    "POST /v2/jobs/1/completion HTTP/1.1\r\n\(fields)\r\n\r\n0\r\n\r\n" + smuggled
                )

                try await connection.receiveAll()

                #expect(connection.text.hasPrefix("HTTP/1.1 \(status) "), "\(connection.text)")
                #expect(connection.occurrences(of: "HTTP/1.1 ") == 1 && gateway.submissions.isEmpty)
            }
        }
    }

    @Test(arguments: [
        ("http://a/v2/license", 200), ("HTTPS://a:1/v2/license?consistency=stale", 200),
        ("http://evil.example/v2/license", 403), ("http://a@evil.example/v2/license", 403), ("//v2/license", 404),
        ("/v2/./license", 404), ("/assets/1/../../v2/license", 404), ("/assets/1/..%2F..%2Fetc%2Fpasswd", 404),
        ("/v2/license/", 404), ("/v2%2Flicense", 404), ("/v2/license%00", 404), ("/v2/license;a", 404),
    ])
    func `a target means one route or none`(target: String, status: Int) async throws {
        try await TestServer.run(ScriptedGateway()) { server async throws in
            let head = try await Self.head(of: "GET \(target) HTTP/1.1\r\nHost: a\r\n\r\n", server)

            #expect(head.hasPrefix("HTTP/1.1 \(status) "), "\(head)")
        }
    }

    @Test(arguments: ["Content-Length: 3\r\n\r\n{}", "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n"])
    func `a request that is cut off gives no command, though what came would be one`(rest: String) async throws {
        let gateway = ScriptedGateway()
        try await TestServer.run(gateway) { server async throws in
            try await server.connect { connection async throws in
                try await connection.send("POST /v2/jobs/1/completion HTTP/1.1\r\nHost: a\r\n" + rest)
                connection.finish()
                try await connection.receiveAll()
            }
        }

        #expect(gateway.submissions.isEmpty)
    }

    @Test(arguments: ["", "Content-Type: multipart/form-data; boundary=a\r\n"])
    func `what a page of another site may send without asking is refused`(type: String) async throws {
        let gateway = ScriptedGateway()
        try await TestServer.run(gateway) { server async throws in
            for path in ["/v2/deployments", "/v2/jobs/1/completion"] {
                let request = "POST \(path) HTTP/1.1\r\nHost: a\r\nOrigin: http://evil.example\r\n\(type)\r\n"

                #expect(try await Self.head(of: request, server).hasPrefix("HTTP/1.1 403 "))
            }
        }
    }

    @Test func `a browser neither keeps an answer nor runs a deployed file, and is told no version`() async throws {
        try await TestServer.run(ScriptedGateway(.init(xml: Array("<a/>".utf8)))) { server async throws in
            let head = try await Self.head(of: "GET /v2/process-definitions/1/xml HTTP/1.1\r\nHost: a\r\n\r\n", server)

            for field in [
                "X-Content-Type-Options: nosniff", "Cache-Control: no-store", "Server: Thalweg",
                "Content-Security-Policy: default-src 'none'; sandbox",
            ] {
                #expect(head.contains("\r\n\(field)\r\n"), "\(head)")
            }
        }
    }
}

/// Names in the order in which they were added.
private final class Names: Sendable {
    private let names = Mutex<[String]>([])

    var all: [String] { self.names.withLock { $0 } }

    func add(_ name: String) { self.names.withLock { $0.append(name) } }
}
