import Basics
import Foundation
import Testing

@testable import OutboundHTTP

/// Connections that fail, and what the client then says about its request.
@Suite(.timeLimit(.minutes(5))) struct ConnectionTests {
    private let client = OutboundClient.testing()

    private static func silentServer() throws -> RawServer {
        try RawServer { peer in
            peer.readRequest()
            peer.note("asked")
            peer.drain()
            peer.note("closed")
        }
    }

    @Test(arguments: [nil, [], [1], [UInt8](repeating: 1, count: 100_000)], [true, false])
    func `a request that a reused connection swallows is neither repeated nor unsent`(body: [UInt8]?, dies: Bool)
        async throws
    {
        let server = try RawServer { peer in
            peer.readRequest()
            peer.write(RawServer.Peer.ok)
            peer.readRequest()
            if dies { peer.stopServer() }
        }
        defer { if !dies { server.stop() } }
        let request = OutboundRequest(body == nil ? .DELETE : .POST, server.url, body: body.map { .bytes($0) })
        try await client.text(request)

        #expect(await client.failure(request) == OutboundFailure(.closed, isUnsent: false))
        #expect(server.requests.count == 2 && server.connections == 1)
    }

    @Test(arguments: [true, false])
    func `a GET that a reused connection swallows goes out once more`(isSecure: Bool) async throws {
        let server = try RawServer(security: isSecure ? .init() : nil) { peer in
            guard peer.readHead()?.contains("/never") == false else { return }
            peer.write(RawServer.Peer.ok)
            peer.readHead()
        }
        defer { server.stop() }

        for _ in 1...2 { #expect(try await client.text(OutboundRequest(.GET, server.url)) == "ok") }
        #expect(await client.failure(OutboundRequest(.GET, server.url + "/never"))?.isUnsent == false)

        #expect(server.requests.count == 5 && server.connections == 3)
    }

    @Test func `a refused connection is unsent, and leaves the body unread`() async throws {
        let server = try RawServer { peer in
            peer.stopServer()
            peer.readRequest()
        }
        _ = await client.failure(OutboundRequest(.GET, server.url))
        let body = OutboundRequest.Body.stream(length: nil) { _ in Issue.record("the body was read") }

        let failure = await client.failure(OutboundRequest(.PUT, server.url, body: body))

        #expect(failure == .unsent(.unreachable(errorNumber: ECONNREFUSED)))
    }

    @Test(arguments: [true, false])
    func `a connection that the server gives up while idle loses no request`(isSecure: Bool) async throws {
        let isIdle = DispatchSemaphore(value: 0)
        let server = try RawServer(security: isSecure ? .init() : nil) { peer in
            peer.readRequest()
            peer.write(RawServer.Peer.ok)
            isIdle.wait()
            if isSecure {
                peer.sendClosingAlert()
            } else {
                peer.write("HTTP/1.1 408 Idle\r\nContent-Length: 0\r\n\r\n")
            }
            peer.note("\(peer.drain())")
        }
        defer { server.stop() }
        for _ in 0..<2 {
            #expect(try await client.text(OutboundRequest(.POST, server.url)) == "ok")
            isIdle.signal()
            #expect(await server.nextNote() == "0")
        }
    }

    @Test func `an idle connection is closed in time, and is not inherited by child processes`() async throws {
        let server = try RawServer { peer in
            peer.readRequest()
            peer.note("\(Self.flagsOfClient(of: peer.descriptor))")
            peer.write(RawServer.Peer.ok)
            peer.drain()
            peer.note("closed")
        }
        defer { server.stop() }

        try await OutboundClient.testing(idleTimeout: .milliseconds(10)).text(OutboundRequest(.GET, server.url))

        #expect(await server.nextNote() == "[\(FD_CLOEXEC)]")
        #expect(await server.nextNote() == "closed")
    }

    /// The flags of this process's descriptors that are the other end of a connection.
    private static func flagsOfClient(of descriptor: Int32) -> [Int32] {
        func ends(_ descriptor: Int32) -> [[UInt8]] {
            [getsockname, getpeername].map { ask in
                var address = sockaddr()
                var size = socklen_t(MemoryLayout<sockaddr>.size)
                _ = ask(descriptor, &address, &size)
                return withUnsafeBytes(of: address) { Array($0) }
            }
        }
        let open = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        return open.compactMap { Int32($0) }.filter { ends($0) == ends(descriptor).reversed() }.map {
            fcntl($0, F_GETFD)
        }
    }

    @Test func `requests beyond the limit wait for a connection`() async throws {
        let server = try RawServer { peer in
            while let body = peer.readRequest() {
                peer.write(Array("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n".utf8) + body)
            }
        }
        defer { server.stop() }
        let client = OutboundClient.testing(connections: 2)

        try await withThrowingDiscardingTaskGroup { tasks in
            for byte in UInt8(0)..<50 {
                tasks.addTask {
                    let response = try await client.send(OutboundRequest(.POST, server.url, body: .bytes([byte])))
                    let echo = try await response.body.collect(upTo: 1)
                    #expect(echo == [byte])
                }
            }
        }

        #expect(server.connections <= 2)
    }

    @Test func `a request that waits too long for a connection is unsent`() async throws {
        let server = try Self.silentServer()
        defer { server.stop() }
        let client = OutboundClient.testing(connections: 1)
        let request = OutboundRequest(.GET, server.url)
        let first = Task { try await client.send(request) }
        #expect(await server.nextNote() == "asked")

        await #expect(throws: OutboundFailure.unsent(.timedOut)) {
            try await client.send(request, timeout: .milliseconds(10))
        }

        await client.shutDown()
        await #expect(throws: CancellationError.self) { try await first.value }
        await #expect(throws: CancellationError.self) { try await client.send(request) }
        #expect(server.requests.count == 1)
    }

    @Test func `cancelling a request closes its connection`() async throws {
        let server = try Self.silentServer()
        defer { server.stop() }
        let task = Task { try await client.send(OutboundRequest(.GET, server.url)) }
        #expect(await server.nextNote() == "asked")

        task.cancel()

        await #expect(throws: CancellationError.self) { try await task.value }
        #expect(await server.nextNote() == "closed")
    }

    @Test func `releasing an unfinished response closes its connection`() async throws {
        let server = try RawServer { peer in
            peer.readRequest()
            peer.write("HTTP/1.1 200 OK\r\n\r\nendless")
            peer.drain()
            peer.note("closed")
        }
        defer { server.stop() }

        #expect(try await client.send(OutboundRequest(.GET, server.url)).status == 200)
        #expect(await server.nextNote() == "closed")
    }

    @Test func `silence ends a request`() async throws {
        let server = try Self.silentServer()
        defer { server.stop() }
        let request = OutboundRequest(.GET, server.url)
        let late = OutboundFailure(.timedOut, isUnsent: false)

        #expect(await OutboundClient.testing(readTimeout: .milliseconds(50)).failure(request) == late)
        #expect(throws: late) { try client.sendBlocking(request, until: .now + .milliseconds(50), limit: 1) }
        let handshake = OutboundRequest(.GET, "https://127.0.0.1:\(server.port)")
        #expect(await OutboundClient.testing(connectTimeout: .milliseconds(200)).failure(handshake)?.isUnsent == true)
    }
}
