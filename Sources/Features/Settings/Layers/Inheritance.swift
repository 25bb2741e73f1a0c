/// Decides which of a peer's options a new node takes. It names all others, unless they concern only one machine. Pure.
package struct Inheritance: Equatable, Sendable {
    /// A joining node gets the retentions with the settings, and a restored one from the backup.
    private static let ignored: Set = [
        "advertise-url", "auth", "backup-key-file", "backup-retention", "backup-verify-dir", "clock-ahead",
        "group-threads", "history-retention", "host", "ignore-settings", "insecure", "job-log-megabytes",
        "lake-keep-replaced", "log-format", "log-level", "max-connections", "object-grace", "object-store-keep",
        "require-cluster", "scan-interval", "secrets-key-file", "tls-key", "use-proxy",
    ]
    private static let copied: Set = [
        "address-rate-limit", "allow-host", "auth-strict", "base-path", "camunda-connectors", "console-colour",
        "console-name", "console-url", "election-priority", "fleet-allow", "history-megabytes", "instance-budget",
        "instance-burst", "instance-rate", "max-connections-per-address", "move-rate", "multi-tenancy", "object-store",
        "port", "proxy-checks-addresses", "site", "trusted-proxy", "user-rate-limit", "webhook-allow-network",
    ]
    /// Options with the same first word work only together, and only with the one that is listed here.
    private static let families = [
        "backup": "backup-dir", "ftps": "ftps-port", "grpc": "grpc-port", "lake": "lake", "ldap": "ldap-url",
        "oidc": "oidc-issuer",
    ]
    /// The options that open a port for clients.
    package static let ports = ["port", "grpc-port", "ftps-port"]

    package private(set) var taken: [String: [String]] = [:]
    /// The options that the operator must give, sorted.
    package private(set) var missing: [String] = []
    /// Those of them whose port is in use on this machine.
    package private(set) var occupied: [String] = []

    /// - Parameter own: what the operator has chosen for the new node. It wins, except that client names add up.
    package init(from peer: [String: [String]], own: [String: [String]], isFree: (Int) -> Bool) {
        var wanted = peer.filter { !Self.ignored.contains($0.key) && own[$0.key] == nil }
        // Set-up issues such a certificate for every node.
        let issued = peer["secrets-key-file"]?.map { $0.replacing("/secrets.key", with: "/node.pem") }
        if wanted["tls-cert"] == issued { wanted["tls-cert"] = nil }
        let ownPorts = Self.ports.compactMap { own[$0]?.last }
        occupied = Self.ports.filter { name in
            wanted[name]?.last.map { ownPorts.contains($0) || !isFree(Int($0) ?? 0) } ?? false
        }
        let portable = wanted.filter { Self.isPortable($0.key, $0.value) && !occupied.contains($0.key) }
        taken = portable.filter { name, _ in
            guard let head = Self.head(of: name) else { return Self.copied.contains(name) }
            let family = wanted.keys.filter { Self.head(of: $0) == head }
            return (own[head] ?? portable[head]) != nil && family.allSatisfy { portable[$0] != nil }
        }
        missing = wanted.keys.filter { taken[$0] == nil }.sorted()
        if let names = own["allow-host"], let added = peer["allow-host"]?.filter({ !names.contains($0) }) {
            taken["allow-host"] = added.isEmpty ? nil : names + added
        }
    }

    private static func head(of name: String) -> String? {
        // Each machine has its own, and FTPS works without it unless there is NAT.
        name == "ftps-public-address" ? nil : families[String(name.prefix { $0 != "-" })]
    }

    /// Another machine must not choose which files this one reads.
    private static func isPortable(_ name: String, _ words: [String]) -> Bool {
        guard let word = words.last else { return false }
        return !name.hasSuffix("-file") && (name != "oidc-keys" || word.hasPrefix("http"))
    }
}
