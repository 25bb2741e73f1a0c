package import Authentication
import NIOCore
import Synchronization

/// The other end of a connection. The streams of an HTTP/2 connection share it.
package final class Peer: Sendable {
    package let proof = ConnectionProof()
    /// The IP address.
    package let address: String
    /// The key for limits: the address, or for IPv6 its /64 prefix, which belongs to one customer.
    package let network: String
    private let wasAdmitted = Atomic(false)

    init(_ socketAddress: SocketAddress?) {
        self.address = socketAddress?.ipAddress ?? ""
        guard case .v6(let socket)? = socketAddress, !self.address.contains(".") else {
            self.network = self.address
            return
        }
        // In a sockaddr_in6 the address follows family, port and flow label.
        self.network = withUnsafeBytes(of: socket.address) { Base64.encode(Array($0[8..<16])) }
    }

    /// Whether a request on this connection has had valid credentials.
    var isKnown: Bool { self.wasAdmitted.load(ordering: .relaxed) }

    package func noteAdmitted() { self.wasAdmitted.store(true, ordering: .relaxed) }
}
