import Glibc
import Testing

@testable import Networking

struct SocketOwnerTests {
    @Test(arguments: ["127.0.0.1", "::ffff:127.0.0.1"])
    func onlyAnOpenSocketHasAUser(target: String) throws {
        let listener = try Listener(host: "127.0.0.1", port: 0)
        defer { listener.stop() }
        let server = try #require(NetworkAddress(ip: "127.0.0.1", port: listener.port))
        let dialled = try #require(NetworkAddress(ip: target, port: listener.port))
        let socket = Glibc.socket(dialled.family, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        try #require(dialled.pass { connect(socket, $0, $1) } == 0)
        var client = server
        client.port = try #require(NetworkAddress { getsockname(socket, $0, $1) }).port
        func users(_ remote: NetworkAddress, _ local: NetworkAddress) -> [UInt32?] {
            [SocketOwner.user(at: remote, connectedTo: local), SocketOwner.listedUser(at: remote, connectedTo: local)]
        }

        #expect(users(client, server) == [geteuid(), geteuid()])
        // A socket that listens is nobody's end of a connection.
        #expect(users(server, try #require(NetworkAddress(ip: "127.0.0.2", port: 1))) == [nil, nil])
        close(socket)
        #expect(users(client, server) == [nil, nil])
    }
}
