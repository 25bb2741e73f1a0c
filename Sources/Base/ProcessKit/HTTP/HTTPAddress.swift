/// Where a server listens for clients.
package struct HTTPAddress: Hashable, Sendable, CustomStringConvertible {
    package var host: String
    package var port: UInt16

    package var description: String { "http://\(self.host):\(self.port)" }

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
