package import FeatureKit

/// Decides which of a peer's options a new node takes. It names all others, unless they concern only one machine. Pure.
package struct Inheritance: Equatable, Sendable {
    package private(set) var taken: [String: [String]] = [:]
    /// The options that the operator must give, sorted.
    package private(set) var missing: [String] = []
    /// Those of them whose port is in use on this machine.
    package private(set) var occupied: [String] = []

    /// - Parameter own: what the operator has chosen for the new node. It wins, except that client names add up.
    package init(from peer: [String: [String]], own: [String: [String]], declared: ServeOptions, isFree: (Int) -> Bool)
    {
        func head(of name: String) -> String? {
            declared.has(.outsideFamily, name) ? nil : declared.relative(of: name, with: .leadsFamily)
        }
        var wanted = peer.filter { !declared.has(.notInherited, $0.key) && own[$0.key] == nil }
        // Set-up issues such a certificate for every node.
        let issued = peer["secrets-key-file"]?.map { $0.replacing("/secrets.key", with: "/node.pem") }
        if wanted["tls-cert"] == issued { wanted["tls-cert"] = nil }
        let ownPorts = declared.ports.compactMap { own[$0]?.last }
        occupied = declared.ports.filter { name in
            wanted[name]?.last.map { ownPorts.contains($0) || !isFree(Int($0) ?? 0) } ?? false
        }
        let portable = wanted.filter { Self.isPortable($0.key, $0.value, declared) && !occupied.contains($0.key) }
        taken = portable.filter { name, _ in
            guard let leader = head(of: name) else { return declared.has(.inherited, name) }
            let family = wanted.keys.filter { head(of: $0) == leader }
            return (own[leader] ?? portable[leader]) != nil && family.allSatisfy { portable[$0] != nil }
        }
        missing = wanted.keys.filter { taken[$0] == nil }.sorted()
        if let names = own["allow-host"], let added = peer["allow-host"]?.filter({ !names.contains($0) }) {
            taken["allow-host"] = added.isEmpty ? nil : names + added
        }
    }

    /// Another machine must not choose which files this one reads.
    private static func isPortable(_ name: String, _ words: [String], _ declared: ServeOptions) -> Bool {
        guard let word = words.last else { return false }
        return !name.hasSuffix("-file") && (!declared.has(.urlOrFile, name) || word.hasPrefix("http"))
    }
}
