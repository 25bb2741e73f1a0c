package import Basics
package import Networking

/// The client of a protocol other than HTTP. Its operations are calls too, so that the same gate admits and audits
/// them. Its server limits the connections.
package struct ProtocolClient: Sendable {
    private let backend: Backend
    private let client: ClientPresence

    /// - Parameter local: the server's end of the connection.
    package init(of backend: Backend, address: NetworkAddress?, at local: NetworkAddress? = nil) {
        let peer = Peer(address, at: local)
        self.backend = backend
        self.client = ClientPresence(peer: peer, permit: ConnectionLimiter.separatePermit(for: peer.network))
    }

    /// Counts a request against `--address-rate-limit`.
    package func checkRate() throws(Problem) { try self.backend.checkRate(of: self.client.peer) }

    /// A call without a path or body, which is not admitted yet.
    package func call(headers: HeaderList) -> Call {
        var call = Call(headers: headers, backend: self.backend, client: self.client)
        if self.backend.gate != nil { call.note = AuditNote() }
        return call
    }
}

extension Call {
    /// Without a path or body.
    init(headers: HeaderList, backend: Backend, client: ClientPresence) {
        let target = Target(path: "", query: "", match: .unknownPath, bodyLimit: 0, keepsBody: false)
        let request = Request(method: .POST, target: target, headers: headers, content: IncomingBody(), refusal: nil)
        self.init(request: request, backend: backend, parameter: "", client: client)
    }
}
