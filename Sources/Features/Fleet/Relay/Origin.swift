/// Scheme, host and port of a server, and nothing else: no user, path or query, by which one address can pass for
/// another.
package struct Origin: Hashable, Sendable, CustomStringConvertible {
    private let scheme: String
    private let host: String
    private let port: Int

    /// Reads `https://host`, `http://host:8080/` or `https://[fd00::1]:8443`.
    package init?(_ text: String) {
        guard text.utf8.count <= 300, text.utf8.allSatisfy({ $0 < 128 }),
            let match = text.lowercased().wholeMatch(
                of: /(https?):\/\/([a-z0-9.-]+|\[[0-9a-f:]+\])(?::([0-9]{1,5}))?\/?/
            )
        else { return nil }
        (scheme, host) = (String(match.1), String(match.2))
        port = match.3.flatMap { Int($0) } ?? (scheme == "https" ? 443 : 80)
        guard (1...65_535).contains(port) else { return nil }
    }

    package var description: String { "\(scheme)://\(host):\(port)" }

    /// What an operator allows: one origin, or with `*` as the port all of a host.
    package struct Pattern: Hashable, Sendable, CustomStringConvertible {
        private let origin: Origin
        private let isForAnyPort: Bool

        package init?(_ text: String) {
            isForAnyPort = text.hasSuffix(":*")
            guard let origin = Origin(isForAnyPort ? text.dropLast() + "1" : text) else { return nil }
            self.origin = origin
        }

        package var description: String { isForAnyPort ? "\(origin.scheme)://\(origin.host):*" : origin.description }

        func matches(_ other: Origin) -> Bool {
            origin.scheme == other.scheme && origin.host == other.host && (isForAnyPort || origin.port == other.port)
        }
    }
}

/// The colours by which people tell clusters apart. The console has a shade of each for both themes.
package enum ClusterColour: String, CaseIterable, Sendable {
    case blue, green, amber, red, purple, teal, grey
}
