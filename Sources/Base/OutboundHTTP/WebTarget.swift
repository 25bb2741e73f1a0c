import Foundation

/// An HTTP or HTTPS URL that a node sends requests to.
package struct WebTarget: Sendable {
    package let url: String
    package let host: String
    package let port: Int
    let isSecure: Bool
    /// The path and query, for the request line.
    let resource: String
    /// From the URL. The HTTP client ignores it.
    package let login: (user: String, password: String)?

    package init?(_ text: String) {
        isSecure = text.prefix(8).lowercased() == "https://"
        guard isSecure || text.prefix(7).lowercased() == "http://", let parsed = URL(string: text),
            let host = parsed.host, !host.isEmpty,
            host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) })
        else { return nil }
        (url, self.host, port) = (text, host, parsed.port ?? (isSecure ? 443 : 80))
        let path = parsed.path(percentEncoded: true)
        resource = (path.isEmpty ? "/" : path) + (parsed.query(percentEncoded: true).map { "?" + $0 } ?? "")
        let (user, password) = (parsed.user(percentEncoded: false), parsed.password(percentEncoded: false))
        login = user == nil && password == nil ? nil : (user ?? "", password ?? "")
        guard (1...65_535).contains(port) else { return nil }
    }

    var authority: String { "\(Self.bracketed(host)):\(port)" }

    /// Without the scheme's usual port.
    var origin: String {
        (isSecure ? "https://" : "http://") + (port == (isSecure ? 443 : 80) ? Self.bracketed(host) : authority)
    }

    var isLiteral: Bool { Network(host) != nil }

    static func bracketed(_ host: String) -> String { host.contains(":") ? "[\(host)]" : host }
}
