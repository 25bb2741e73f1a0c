import Basics
import Foundation

/// Where an SMTP or IMAP server is, and how connections to it are protected.
package struct MailServer: Sendable {
    package enum Service: String, Sendable {
        case smtp, imap

        fileprivate var ports: (plain: Int, secure: Int) { self == .smtp ? (25, 465) : (143, 993) }
    }

    package enum Security: Sendable {
        case fromStart, startTLS, unencrypted
    }

    /// In lower case. An IPv6 address has no brackets.
    package let host: String
    package let port: Int
    package let security: Security
    /// Files and a text in PEM, with certificates that are trusted beside those of the system.
    package var authorityFiles: [String] = []
    package var authorities: String?

    /// Nil unless the URL is like `smtp://HOST:PORT` or `smtps://HOST`. Its other parts are ignored.
    package init?(url: String, _ service: Service, requiresTLS: Bool) {
        guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(),
            [service.rawValue, service.rawValue + "s"].contains(scheme),
            let host = parts.encodedHost?.lowercased().filter({ $0 != "[" && $0 != "]" }), !host.isEmpty,
            host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) }),
            (1...65_535).contains(parts.port ?? 1)
        else { return nil }
        let isSecure = scheme != service.rawValue || requiresTLS && parts.port == service.ports.secure
        self.host = host
        port = parts.port ?? (isSecure ? service.ports.secure : service.ports.plain)
        security = isSecure ? .fromStart : requiresTLS ? .startTLS : .unencrypted
    }

    package var name: String { (host.contains(":") ? "[\(host)]" : host) + ":\(port)" }

    package var lacksTLS: MailFailure {
        let text = "\(name) does not offer STARTTLS. Use its port for TLS, or set 'tls' to false"
        return MailFailure("TLS", text, isFinal: true)
    }
}

/// What a client logs in with.
package enum MailLogin: Sendable {
    case password(user: String, String)
    /// An access token of OAuth2.
    case token(user: String, String)

    /// The SASL mechanism that needs only one message, and that message in Base64.
    package var sasl: (mechanism: String, message: String) {
        switch self {
        case .password(let user, let password): ("PLAIN", Base64.encode(text: "\0\(user)\0\(password)"))
        case .token(let user, let token):
            ("XOAUTH2", Base64.encode(text: "user=\(user)\u{1}auth=Bearer \(token)\u{1}\u{1}"))
        }
    }
}
