import Glibc
import ProcessKit
import Testing

@testable import thalweg_bench

/// A server closes idle connections, which must not end a load.
@Suite
final class IdleClientTests {
    private let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_NONBLOCK.rawValue), 0)
    private let endpoint: Endpoint

    init() throws {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let listener = self.listener
        let isListening = withUnsafeMutableBytes(of: &address) { bytes in
            let pointer = bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
            return bind(listener, pointer, size) == 0 && listen(listener, 8) == 0
                && getsockname(listener, pointer, &size) == 0
        }
        self.endpoint = Endpoint(port: UInt16(bigEndian: address.sin_port))
        try #require(isListening)
    }

    deinit { close(self.listener) }

    /// Closes the next connection that a client makes.
    private func closeNext() throws {
        var entry = pollfd(fd: self.listener, events: Int16(POLLIN), revents: 0)
        try #require(poll(&entry, 1, 30_000) == 1)
        close(accept(self.listener, nil, nil))
    }

    @Test func `a closed connection counts only while a request is in flight`() throws {
        let pool = try ClientPool([self.endpoint], count: 2)
        var broken: [Int] = []
        try pool.send(pool.requests.get("/"), on: 1)
        for _ in 0..<2 { try self.closeNext() }

        try pool.poll(milliseconds: 30_000, { _ in }, broken: { client, _ in broken.append(client) })
        try pool.send(pool.requests.get("/"), on: 1)

        #expect(broken == [1])
        try self.closeNext()
    }

    @Test func `a client that has rested connects again`() throws {
        let connection = try KeptConnection(self.endpoint)
        try self.closeNext()
        connection.lastUse -= .nanoseconds(seconds: 31)

        #expect(try connection.begin(Array("GET".utf8), isWaiting: true))
        try self.closeNext()
    }
}
