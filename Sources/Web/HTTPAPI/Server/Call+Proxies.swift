import Basics
import OutboundHTTP

/// What a request looked like before a reverse proxy forwarded it.
extension Call {
    /// The headers that proxies add, in lower case.
    package static let proxyHeaders = [
        "forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip",
    ]

    package var isForwarded: Bool { Self.proxyHeaders.contains { self.request.headers.contains(name: $0) } }

    /// The client. Behind trusted proxies it is the last address in `X-Forwarded-For` that is not theirs: everything
    /// before that is what the client itself has claimed.
    package var peer: Peer {
        var peer = self.client.peer
        guard self.isTrustedProxy(peer) else { return peer }
        for hop in self.request.headers.members(of: "X-Forwarded-For").reversed() {
            guard let next = Peer(forwarded: hop, over: self.client.peer) else { break }
            peer = next
            if !self.isTrustedProxy(peer) { break }
        }
        return peer
    }

    /// `--base-path` if the request came below it, or else empty.
    package var basePath: String { self.request.target.isBelowBasePath ? self.backend.configuration.basePath : "" }

    /// Whether the client uses TLS, to this node or to a trusted proxy.
    package var isSecure: Bool {
        guard self.isTrustedProxy(self.client.peer),
            let scheme = self.request.headers.members(of: "X-Forwarded-Proto").first
        else { return self.backend.configuration.tls != nil }
        return scheme.lowercased() == "https"
    }

    /// The server's URL as the client sees it, without a final slash.
    package var baseURL: String {
        "\(self.isSecure ? "https" : "http")://\(self.request.header("Host") ?? "localhost")\(self.basePath)"
    }

    private func isTrustedProxy(_ peer: Peer) -> Bool {
        self.backend.configuration.trustedProxies.contains { $0.contains(address: peer.address) }
    }
}
