import Glibc
import Testing

@testable import Networking

@Suite(.timeLimit(.minutes(2))) struct StreamTests {
    /// More than the kernel buffers. The period is prime, so a piece that is lost or repeated shows.
    private static let large = Array(repeatElement((0..<251).map { UInt8($0) }, count: 256).joined()).repeated(256)

    private func server(hasTLS: Bool) throws -> Server {
        try Server(tls: hasTLS ? Certificate.sharedContext.get() : nil)
    }

    @Test(arguments: [false, true])
    func `a client that has ended its output still gets the answer`(hasTLS: Bool) async throws {
        let (client, peer) = try await self.server(hasTLS: hasTLS).connect()
        try await client.write([1, 2, 3])
        client.endOutput()
        await peer.with { $0.isReading = true }
        try await peer.expect(.inputEnded(isClean: true))
        #expect(await peer.input == [1, 2, 3])

        await peer.write([4, 5])
        await peer.with { $0.endOutput() }

        #expect(try await client.read() == [4, 5])
        #expect(client.sawCloseNotify == hasTLS)
        try await peer.expect(.written(true), .closed)
    }

    @Test(arguments: [false, true])
    func `a large write follows the client's pace, and its end comes last`(hasTLS: Bool) async throws {
        let (client, peer) = try await self.server(hasTLS: hasTLS).connect()
        await peer.write(Self.large)
        await peer.write([])
        await peer.with { $0.endOutput() }
        await peer.loop.settle()
        #expect(await peer.with { !$0.isWritable && $0.pendingBytes > 0 })

        let isIntact = try await client.read() == Self.large

        #expect(isIntact && client.sawCloseNotify == hasTLS)
        var events: [Accepted.Event] = []
        for _ in 0..<3 { events.append(try await peer.events.next()) }
        #expect(events.filter { $0 != .writable } == [.written(true), .written(true)])
        await peer.with { $0.abort() }
    }

    @Test func `a stream is unwritable from above 64 KiB to below 32 KiB`() async throws {
        let (client, peer) = try await Server().connect()
        let (written, pending) = await peer.with { stream in
            var written = 0
            while stream.isWritable {
                stream.write([UInt8](repeating: 0, count: 1_024))
                written += 1_024
            }
            return (written, stream.pendingBytes)
        }
        #expect((65_537...66_560).contains(pending))

        #expect(try await client.read(written).count == written)

        try await peer.expect(.writable)
        #expect(await peer.with { $0.isWritable && $0.pendingBytes < 32 << 10 })
        await peer.with { $0.abort() }
    }

    @Test(arguments: [false, true]) func `a paused stream stops its client, and loses nothing`(hasTLS: Bool)
        async throws
    {
        let (client, peer) = try await self.server(hasTLS: hasTLS).connect()
        var sent = 0
        while case let count = client.fill(upTo: 64 << 20), count > 0 {
            sent += count
            try #require(sent < 64 << 20)
            await peer.loop.settle()
        }
        #expect(await peer.input.isEmpty)

        client.endOutput(notifies: false)
        await peer.with { $0.isReading = true }

        try await peer.expect(.inputEnded(isClean: !hasTLS))
        #expect(await peer.input.count == sent)
        await peer.with { $0.abort() }
    }

    @Test func `a reset closes a paused stream, and fails its writes`() async throws {
        let server = try Server()
        let (idle, paused) = try await server.connect()
        await paused.with { $0.isReading = true }
        await paused.with { $0.isReading = false }
        try await idle.write([1])
        await paused.loop.settle()
        idle.reset()
        try await paused.expect(.closed)
        #expect(await paused.with { $0.failure } == .system(ECONNRESET))

        let (client, peer) = try await server.connect()
        await peer.write(Self.large)
        client.reset()
        try await peer.expect(.written(false), .closed)
        await peer.write([1])
        try await peer.expect(.written(false))
    }

    @Test func `neither a completion nor the end is reported within a call`() async throws {
        let (client, peer) = try await Server().connect()
        await peer.with { stream in
            stream.write([1]) { peer.events.put(.written($0)) }
            stream.close()
            stream.close()
            peer.events.put(.writable)
        }
        try await peer.expect(.writable, .written(true), .closed)
        #expect(try await client.read() == [1])
    }

    @Test func `sockets send at once, and are not inherited`() async throws {
        let (client, peer) = try await Server().connect()
        #expect(await peer.with { $0.socket.option(TCP_NODELAY, level: Int32(IPPROTO_TCP)) } != 0)
        #expect(await peer.with { fcntl($0.socket.descriptor, F_GETFD) } == FD_CLOEXEC)
        #expect(await peer.with { [$0.remoteAddress.ip, $0.localAddress?.ip] } == ["127.0.0.1", "127.0.0.1"])
        client.reset()
    }
}

extension [UInt8] {
    fileprivate func repeated(_ count: Int) -> [UInt8] { (0..<count).reduce(into: []) { all, _ in all += self } }
}
