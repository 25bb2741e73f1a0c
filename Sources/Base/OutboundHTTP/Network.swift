import Glibc

/// A range of IP addresses. IPv4 is kept in its IPv6 form, so that neither spelling gets around a rule.
package struct Network: Hashable, Sendable {
    /// Loopback, private, link-local (where clouds keep their credentials), multicast, and what translates to IPv4.
    private static let restricted = [
        "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
        "192.168.0.0/16", "198.18.0.0/15", "224.0.0.0/3", "::/96", "64:ff9b::/32", "2002::/16", "fc00::/6",
    ].compactMap { Network($0) }

    private let address: [UInt8]
    private let prefixBits: Int

    /// Reads `10.0.0.0/8`, `fd00::/8` or a single address.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let (family, count) = text.contains(":") ? (AF_INET6, 16) : (AF_INET, 4)
        var bytes = [UInt8](repeating: 0, count: count)
        guard inet_pton(family, String(parts[0]), &bytes) == 1,
            let bits = parts.count == 2 ? Int(parts[1]) : count * 8, (0...count * 8).contains(bits)
        else { return nil }
        address = Self.widened(bytes)
        prefixBits = 128 - count * 8 + bits
    }

    /// Whether an address of 4 or 16 bytes is public, or in one of these networks.
    package static func permits(_ address: [UInt8], allowing allowed: [Network]) -> Bool {
        let wide = widened(address)
        return allowed.contains { $0.contains(wide) } || !restricted.contains { $0.contains(wide) }
    }

    /// The same for an address in its usual spelling.
    static func permits(text: String, allowing allowed: [Network]) -> Bool {
        Network(text).map { permits($0.address, allowing: allowed) } ?? false
    }

    /// The usual spelling of an address of 4 or 16 bytes.
    package static func text(of address: [UInt8]) -> String {
        var text = [CChar](repeating: 0, count: 64)
        inet_ntop(address.count == 4 ? AF_INET : AF_INET6, address, &text, 64)
        return String(nullTerminated: text)
    }

    /// False for a text that is no address.
    package func contains(address text: String) -> Bool { Network(text).map { contains($0.address) } ?? false }

    private func contains(_ other: [UInt8]) -> Bool {
        (0..<prefixBits).allSatisfy { bit in
            let difference: UInt8 = address[bit / 8] ^ other[bit / 8]
            return difference & (0x80 >> UInt8(bit % 8)) == 0
        }
    }

    private static func widened(_ bytes: [UInt8]) -> [UInt8] {
        bytes.count == 4 ? [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff] + bytes : bytes
    }
}

extension String {
    init(nullTerminated text: [CChar]) {
        self.init(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
