/// Where a server listens for clients.
package struct HTTPAddress: Hashable, Sendable, CustomStringConvertible {
    package var host: String
    package var port: UInt16
    /// Sends the requests in place of a plain socket.
    package var carrier: HTTPCarrier?

    package var description: String { self.carrier?.url ?? "http://\(self.host):\(self.port)" }
    package var isLocal: Bool { ["127.0.0.1", "localhost"].contains(self.host) }

    /// Parses `http://HOST:PORT`, ignoring anything after the port.
    package init?(url: String) {
        guard let range = url.firstRange(of: "http://") else { return nil }
        let authority = url[range.upperBound...].prefix { !$0.isWhitespace && $0 != "/" }
        guard let colon = authority.lastIndex(of: ":"),
            let port = UInt16(authority[authority.index(after: colon)...])
        else { return nil }
        let host = authority[..<colon]
        guard !host.isEmpty else { return nil }
        self.init(host: String(host), port: port)
    }

    package init(host: String = "127.0.0.1", port: UInt16) {
        self.host = host
        self.port = port
    }
}

/// Another client, for a server that needs what `HTTPConnection` lacks, such as a login. Only `send` uses it.
package struct HTTPCarrier: Hashable, Sendable {
    package typealias Send = @Sendable (HTTPRequest, _ timeoutSeconds: Double) throws(HTTPFailure) -> HTTPReply

    let url: String
    let send: Send

    package init(url: String, send: @escaping Send) {
        self.url = url
        self.send = send
    }

    package static func == (left: Self, right: Self) -> Bool { left.url == right.url }
    package func hash(into hasher: inout Hasher) { hasher.combine(self.url) }
}
