import Basics
import Dispatch
import Synchronization
import Testing

@testable import OutboundHTTP

/// Large bodies, and peers that are slower than the other side.
@Suite(.timeLimit(.minutes(5))) struct StreamingTests {
    private struct Broken: Error {}

    /// More than the kernel buffers.
    private static let totalBytes = 30 << 20
    private static let pieceBytes = 16 << 10

    private let client = OutboundClient.testing()

    @Test(arguments: [true, false])
    func `a slow reader stops the server, and still gets every byte`(isSecure: Bool) async throws {
        let server = try RawServer(security: isSecure ? .init() : nil) { peer in
            peer.readRequest()
            peer.write("HTTP/1.1 200 OK\r\nContent-Length: \(Self.totalBytes)\r\n\r\n")
            var hasStalled = false
            for number in 0..<Self.totalBytes / Self.pieceBytes {
                if !hasStalled, !peer.isWritable {
                    hasStalled = true
                    peer.note("stalled")
                }
                let piece = [UInt8](repeating: UInt8(number % 251), count: Self.pieceBytes)
                peer.write(piece)
            }
            peer.note("done")
            peer.drain()
        }
        defer { server.stop() }

        let response = try await client.send(OutboundRequest(.GET, server.url))

        #expect(await server.nextNote() == "stalled")
        var count = 0
        while let piece = try await response.body.next() {
            try #require(piece.count <= 2 * ResponseInbox.byteLimit && piece[0] == count / Self.pieceBytes % 251)
            count += piece.count
        }
        #expect(count == Self.totalBytes)
        await client.shutDown()
    }

    @Test(arguments: ["Content-Length: 9\r\n\r\nhalf", "Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"])
    func `a server that offers HTTP/2 is asked in HTTP/1.1, where a cut response shows`(rest: String) async throws {
        let server = try RawServer(security: .init(speaksHTTP2: true)) { peer in
            peer.readRequest()
            peer.write("HTTP/1.1 200 OK\r\n" + rest)
            peer.sendClosingAlert()
        }
        defer { server.stop() }

        #expect(await client.failure(OutboundRequest(.GET, server.url))?.reason == .closed)
        #expect(server.requests.map { $0.prefix(14) } == ["GET / HTTP/1.1"])
    }

    @Test func `a slow server stops the producer`() async throws {
        let produced = Atomic(0)
        let isFull = DispatchSemaphore(value: 0)
        let server = try RawServer { peer in
            peer.readHead()
            // Only a producer that is not held back can end this wait.
            _ = isFull.wait(timeout: .now() + .milliseconds(200))
            peer.note("\(produced.load(ordering: .relaxed) < Self.totalBytes)")
            let sizes = (0..<Self.totalBytes >> 20).map { _ in peer.read(1 << 20).count }
            peer.note("\(sizes.reduce(0, +))")
            peer.write(RawServer.Peer.ok)
        }
        defer { server.stop() }
        let body = OutboundRequest.Body.stream(length: Self.totalBytes) { write in
            while produced.load(ordering: .relaxed) < Self.totalBytes {
                try await write([UInt8](repeating: 0, count: 1 << 20))
                produced.add(1 << 20, ordering: .relaxed)
            }
            isFull.signal()
        }

        #expect(try await client.text(OutboundRequest(.PUT, server.url, body: body)) == "ok")
        #expect(await server.nextNote() == "true")
        #expect(await server.nextNote() == "\(Self.totalBytes)")
    }

    @Test func `a body of unknown length is sent in chunks, and a failed one is never completed`() async throws {
        let server = try RawServer { peer in
            peer.readHead()
            peer.note(peer.read(through: "0\r\n\r\n") ?? "incomplete")
            peer.write("HTTP/1.1 204 OK\r\nConnection: close\r\n\r\n")
        }
        defer { server.stop() }
        func send(failing: Bool) async throws {
            let body = OutboundRequest.Body.stream(length: nil) { write in
                for piece in ["ab", "", "c"] { try await write(Array(piece.utf8)) }
                if failing { throw Broken() }
            }
            try await client.text(OutboundRequest(.PUT, server.url, body: body))
        }

        try await send(failing: false)
        #expect(await server.nextNote() == "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n")
        await #expect(throws: Broken.self) { try await send(failing: true) }
        #expect(await server.nextNote() == "incomplete")
    }

    @Test(arguments: [(1, "longer"), (3, "shorter")])
    func `a body must have the announced length`(length: Int, word: String) async throws {
        let server = try RawServer { $0.drain() }
        defer { server.stop() }
        let body = OutboundRequest.Body.stream(length: length) { try await $0([1, 2]) }

        #expect(await client.failure(OutboundRequest(.PUT, server.url, body: body))?.description.contains(word) == true)
    }

    @Test(arguments: ["", "Connection: close\r\n"])
    func `an early refusal arrives while the producer has nothing to give`(field: String) async throws {
        let server = try RawServer { peer in
            peer.readHead()
            _ = peer.read(through: "a\r\n")
            peer.write("HTTP/1.1 413 Too Large\r\n\(field)Content-Length: 2\r\n\r\nno")
            peer.drain()
        }
        defer { server.stop() }
        let body = OutboundRequest.Body.stream(length: nil) { write in
            try await write(Array("a".utf8))
            try await Task.sleep(for: .seconds(3_600))
        }

        #expect(try await client.text(OutboundRequest(.PUT, server.url, body: body)) == "no")
    }
}
