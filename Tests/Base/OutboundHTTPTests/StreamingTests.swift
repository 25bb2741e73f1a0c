import Dispatch
import HTTPMessages
import Synchronization
import Testing

@testable import OutboundHTTP

/// Large bodies, and peers that are slower than the other side.
@Suite(.timeLimit(.minutes(5))) struct StreamingTests {
    private struct Broken: Error {}

    /// Less than the window that libcurl grants with HTTP/2, and more than the kernel buffers.
    private static let totalBytes = 30 << 20
    private static let pieceBytes = 16 << 10

    private let client = OutboundClient.testing()

    private static func frame(type: UInt8, flags: UInt8 = 0, stream: UInt8 = 1, _ payload: [UInt8] = []) -> [UInt8] {
        [0, UInt8(payload.count >> 8), UInt8(payload.count & 0xFF), type, flags, 0, 0, 0, stream] + payload
    }

    /// Reads frames of HTTP/2 until a request ends, and sends the status 200.
    private static func answerHTTP2(_ peer: RawServer.Peer, stream: UInt8) {
        if stream == 1 {
            _ = peer.read(through: "SM\r\n\r\n")
            peer.write(frame(type: 4, stream: 0) + frame(type: 4, flags: 1, stream: 0))
        }
        while case let head = peer.read(9), head.count == 9 {
            _ = peer.read(Int(head[1]) << 8 | Int(head[2]))
            if head[3] <= 1, head[4] & 1 == 1 { return peer.write(frame(type: 1, flags: 4, stream: stream, [0x88])) }
        }
    }

    @Test(arguments: [true, false])
    func `a slow reader stops the server, and still gets every byte`(isHTTP2: Bool) async throws {
        let server = try RawServer(security: isHTTP2 ? .init(speaksHTTP2: true) : nil) { peer in
            if isHTTP2 {
                Self.answerHTTP2(peer, stream: 1)
            } else {
                peer.readRequest()
                peer.write("HTTP/1.1 200 OK\r\nContent-Length: \(Self.totalBytes)\r\n\r\n")
            }
            var hasStalled = false
            for number in 0..<Self.totalBytes / Self.pieceBytes {
                if !hasStalled, !peer.isWritable {
                    hasStalled = true
                    peer.note("stalled")
                }
                let piece = [UInt8](repeating: UInt8(number % 251), count: Self.pieceBytes)
                peer.write(isHTTP2 ? Self.frame(type: 0, piece) : piece)
            }
            if isHTTP2 { peer.write(Self.frame(type: 0, flags: 1)) }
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

    @Test func `a connection with HTTP/2 is reused, but not to repeat a request`() async throws {
        let server = try RawServer(security: .init(speaksHTTP2: true)) { peer in
            for stream: UInt8 in [1, 3] {
                Self.answerHTTP2(peer, stream: stream)
                peer.write(Self.frame(type: 0, flags: 1, stream: stream, Array("two".utf8)))
            }
            _ = peer.read(through: "last")
        }
        defer { server.stop() }
        let streamed = OutboundRequest.Body.stream(length: nil) { try await $0([1, 2]) }

        #expect(try await client.text(OutboundRequest(.GET, server.url)) == "two")
        #expect(try await client.text(OutboundRequest(.POST, server.url, body: streamed)) == "two")
        let failure = await client.failure(OutboundRequest(.POST, server.url, body: .bytes(Array("last".utf8))))

        #expect(failure?.isUnsent == false && server.connections == 1)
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
