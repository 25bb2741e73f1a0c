package import Authentication
import Basics
import Networking
import Synchronization

/// The other end of a connection. The streams of an HTTP/2 connection share it.
package final class Peer: Sendable {
    package let proof: ConnectionProof
    /// The IP address.
    package let address: String
    /// The key for limits: the address, or for IPv6 its /64 prefix, which belongs to one customer.
    package let network: String
    private let wasAdmitted = Atomic(false)
    /// The reverse proxy whose connection this client uses.
    private let proxy: Peer?
    private let ends: (remote: NetworkAddress, local: NetworkAddress)?
    /// Nil until the kernel was asked.
    private let knownUser = Mutex<UInt32??>(nil)

    /// Reads an entry of `X-Forwarded-For`. Some proxies add the port.
    convenience init?(forwarded text: Substring, over proxy: Peer) {
        var host = text
        if text.first == "[" {
            host = text.dropFirst().prefix { $0 != "]" }
        } else if text.contains("."), text.count(where: { $0 == ":" }) == 1 {
            host = text.prefix { $0 != ":" }
        }
        guard let address = NetworkAddress(ip: String(host), port: 0) else { return nil }
        self.init(address, over: proxy)
    }

    /// - Parameter local: the server's end of the connection.
    init(_ socketAddress: NetworkAddress?, at local: NetworkAddress? = nil, over proxy: Peer? = nil) {
        self.ends = socketAddress.flatMap { remote in local.map { (remote, $0) } }
        (self.proxy, self.proof) = (proxy, proxy?.proof ?? ConnectionProof())
        self.address = socketAddress?.ip ?? ""
        guard let socketAddress, socketAddress.isIPv6, !self.address.contains(".") else {
            self.network = self.address
            return
        }
        self.network = Base64.encode(Array(socketAddress.bytes.prefix(8)))
    }

    /// The user of this machine who has connected, if that is known.
    var user: UInt32? {
        self.knownUser.withLock { known in
            if let known { return known }
            let user = self.ends.flatMap { SocketOwner.user(at: $0.remote, connectedTo: $0.local) }
            known = .some(user)
            return user
        }
    }

    /// Whether a request on this connection has had valid credentials.
    var isKnown: Bool { self.wasAdmitted.load(ordering: .relaxed) }

    package func noteAdmitted() { (self.proxy ?? self).wasAdmitted.store(true, ordering: .relaxed) }
}
