import Foundation
import NIOCore

/// An HTTP or HTTPS URL that a node sends requests to.
package struct WebTarget: Sendable {
    package let url: String
    /// As the HTTP client reads it from the URL.
    package let host: String
    package let port: Int
    let isSecure: Bool
    /// From the URL. The HTTP client ignores it.
    package let login: (user: String, password: String)?

    package init?(_ text: String) {
        isSecure = text.prefix(8).lowercased() == "https://"
        guard isSecure || text.prefix(7).lowercased() == "http://", let parsed = URL(string: text),
            let host = parsed.host, !host.isEmpty,
            host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) })
        else { return nil }
        (url, self.host, port) = (text, host, parsed.port ?? (isSecure ? 443 : 80))
        let (user, password) = (parsed.user(percentEncoded: false), parsed.password(percentEncoded: false))
        login = user == nil && password == nil ? nil : (user ?? "", password ?? "")
        guard (1...65_535).contains(port) else { return nil }
    }

    var authority: String { "\(host.contains(":") ? "[\(host)]" : host):\(port)" }

    var isLiteral: Bool { (try? SocketAddress(ipAddress: host, port: 0)) != nil }
}
