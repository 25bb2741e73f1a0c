import Basics

/// A primary key with its subkeys, as `gpg --with-colons` lists it.
package struct PGPKey: Sendable {
    enum Use: Character {
        case encrypt = "e"
        case sign = "s"
    }

    private struct Part {
        let isRevoked: Bool
        /// In seconds since 1970.
        let end: Int64
        let uses: Substring
    }

    /// Of the primary key.
    package private(set) var fingerprint = ""
    let isPrivate: Bool
    /// The primary key comes first.
    private var parts: [Part] = []

    static func all(in listing: String) -> [PGPKey] {
        var keys: [PGPKey] = []
        for line in listing.split(separator: "\n") {
            let fields = line.split(separator: ":", omittingEmptySubsequences: false)
            if ["pub", "sec"].contains(fields[0]) { keys.append(PGPKey(isPrivate: fields[0] == "sec")) }
            guard let last = keys.indices.last else { continue }
            if ["pub", "sec", "sub", "ssb"].contains(fields[0]), fields.count > 11 {
                let isRevoked = ["r", "i"].contains(fields[1])
                keys[last].parts.append(Part(isRevoked: isRevoked, end: Int64(fields[6]) ?? .max, uses: fields[11]))
            } else if fields[0] == "fpr", fields.count > 9, keys[last].fingerprint.isEmpty {
                keys[last].fingerprint = String(fields[9])
            }
        }
        return keys
    }

    /// Until when it serves a use, in seconds since 1970: 0 if it is revoked, and nil if it was never meant for that.
    func end(of use: Use) -> Int64? {
        let ends = parts.filter { $0.uses.contains(use.rawValue) }.map { $0.isRevoked ? 0 : $0.end }
        guard let end = ends.max(), let primary = parts.first else { return nil }
        return primary.isRevoked ? 0 : min(end, primary.end)
    }

    /// When the first of its uses ends.
    package var end: Int64 { [end(of: .encrypt), end(of: .sign)].compactMap(\.self).min() ?? .max }

    /// Like "expires on 2027-03-01".
    package func fate(at now: Int64) -> String {
        guard end != .max else { return "does not expire" }
        guard end != 0 else { return "is revoked" }
        return "\(end > now ? "expires" : "expired") on \(DateTime.text(end * 1_000).prefix(10))"
    }
}
