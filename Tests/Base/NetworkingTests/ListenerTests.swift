import Glibc
import Testing

@testable import Networking

@Suite(.timeLimit(.minutes(2))) struct ListenerTests {
    @Test func `accepting pauses at the limit, until a stream closes`() async throws {
        let (listener, loop) = (try Listener(host: "127.0.0.1", port: 0), EventLoop.next())
        let accepted = Mailbox<Accepted?>()
        let clients = try (0..<3).map { _ in try Client(port: listener.port) }
        listener.start(limit: 2, on: [loop]) { accepted.put(Accepted($0)) }
        let first = try #require(await accepted.next())
        #expect(try await accepted.next() != nil)
        await loop.settle()
        accepted.put(nil)
        #expect(try await accepted.next() == nil)

        await first.with { $0.close() }

        #expect(try await accepted.next() != nil)
        await listener.close()
        for client in clients { client.reset() }
    }

    @Test func `connections are spread over the loops`() async throws {
        let server = try Server(limit: .max)
        var loops: Set<ObjectIdentifier> = []
        for _ in EventLoop.shared {
            let (client, peer) = try await server.connect()
            loops.insert(ObjectIdentifier(peer.loop))
            client.reset()
        }
        #expect(loops.count == EventLoop.shared.count)
    }

    @Test func `a port in use is reported`() async throws {
        let server = try Server()
        let port = server.listener.port
        let error = #expect(throws: NetworkError.self) { try Listener(host: "127.0.0.1", port: port) }
        #expect(error?.description == "Cannot listen on 127.0.0.1:\(port): Address already in use")
        await server.listener.close()
    }

    @Test func `an inherited socket is served, and no other descriptor`() async throws {
        let address = try #require(NetworkAddress(ip: "127.0.0.1", port: 0))
        let bound = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        #expect(address.pass { bind(bound, $0, $1) } == 0)
        let server = try Server(listener: Listener(inherited: bound))
        try await server.connect().0.reset()
        #expect(fcntl(bound, F_GETFD) == FD_CLOEXEC)
        await server.listener.close()
        #expect(throws: NetworkError.self) { try Listener(inherited: -1) }
    }

    @Test func `addresses are parsed strictly`() {
        #expect(NetworkAddress(ip: "192.0.2.1", port: 80)?.bytes == [192, 0, 2, 1])
        #expect(NetworkAddress(ip: "2001:DB8:0::1", port: 80)?.description == "[2001:db8::1]:80")
        for text in ["", "localhost", "1.2.3", "[::1]", "1.2.3.4\0"] {
            #expect(NetworkAddress(ip: text, port: 1) == nil)
        }
        #expect(NetworkAddress(ip: "::1", port: 65_536) == nil)
    }
}
