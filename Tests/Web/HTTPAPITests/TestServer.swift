import FeatureKit
import InstalledFeatures
import JSON
import System
import Testing

@testable import HTTPAPI

let installedRoutes = installedFeatures.apiContent.routes

/// A server on a free port of this machine.
struct TestServer: Sendable {
    let port: Int
    private let runner: ServiceRunner

    /// Runs a server as long as the test, and lets it shut down gracefully.
    static func run(
        _ gateway: ScriptedGateway,
        limits: HTTPAPIConfiguration.Limits = .init(),
        gate: (any Gate)? = nil,
        _ test: @escaping @Sendable (TestServer) async throws -> Void
    ) async throws {
        let logger = Logger.silent
        let ports = AsyncStream<Int>.makeStream()
        var configuration = HTTPAPIConfiguration(port: 0, limits: limits)
        // The host of hand-written requests.
        configuration.hostNames.insert("a")
        configuration.spoolPath = Self.newSpoolPath()
        let server = HTTPAPI.makeServer(
            serving: installedFeatures.apiContent,
            configuration: configuration,
            commands: gateway,
            queries: gateway,
            status: gateway,
            administration: gateway,
            gate: gate,
            logger: logger,
            onServerRunning: { ports.continuation.yield($0) }
        )
        let runner = ServiceRunner([server])
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask {
                try await runner.run()
                ports.continuation.finish()
            }
            var iterator = ports.stream.makeAsyncIterator()
            let port = try #require(await iterator.next())
            do {
                try await test(TestServer(port: port, runner: runner))
            } catch {
                runner.stop()
                throw error
            }
            runner.stop()
            try await tasks.waitForAll()
        }
    }

    static func newSpoolPath() -> String { "/tmp/thalweg-spool-\(UInt64.random(in: 0...UInt64.max))" }

    func shutDown() async { self.runner.stop() }

    /// Connects without any knowledge of HTTP.
    func connect(_ test: @escaping @Sendable (inout RawConnection) async throws -> Void) async throws {
        let socket = try await TestSocket(port: self.port)
        defer { socket.close() }
        var connection = RawConnection(socket)
        try await test(&connection)
    }
}

/// Sends and receives bytes.
struct RawConnection {
    private let socket: TestSocket
    /// What has been received so far.
    private(set) var text = ""

    fileprivate init(_ socket: TestSocket) { self.socket = socket }

    func send(_ text: String) async throws { try await self.socket.send(Array(text.utf8)) }

    /// Closes the half that sends.
    func finish() { self.socket.endOutput() }

    /// Receives until `part` has come `count` times; fails when the connection ends before.
    mutating func receive(_ part: String, count: Int = 1) async throws {
        while self.occurrences(of: part) < count {
            guard let bytes = try await self.socket.receive() else {
                Issue.record("Expected \(count) times '\(part)', but got '\(self.text)'")
                throw CancellationError()
            }
            self.text += String(decoding: bytes, as: UTF8.self)
        }
    }

    /// Receives until the server closes the connection.
    mutating func receiveAll() async throws {
        while let bytes = try await self.socket.receive() { self.text += String(decoding: bytes, as: UTF8.self) }
    }

    func occurrences(of part: String) -> Int { self.text.ranges(of: part).count }
}

/// Serves the API to one client.
func withAPI(
    _ gateway: ScriptedGateway,
    limits: HTTPAPIConfiguration.Limits = .init(),
    _ test: @escaping @Sendable (APIClient) async throws -> Void
) async throws {
    try await TestServer.run(gateway, limits: limits) { server async throws in
        let client = try await APIClient(server: server)
        defer { client.close() }
        try await test(client)
    }
}

struct Reply {
    var status: Int
    var headers: Fields
    var body: [UInt8]

    var text: String { String(decoding: self.body, as: UTF8.self) }
    func json() throws -> JSONValue { try JSONParser.parse(self.body) }
    /// The `detail` of a problem.
    func detail() throws -> String { try self.json().objectValue?["detail"]?.stringValue ?? "" }
    func title() throws -> String { try self.json().objectValue?["title"]?.stringValue ?? "" }
}
