/// The name of a directory entry (RFC 4514). Names are equal if a directory takes them for the same entry: case, spaces
/// and the way of escaping do not count.
struct DistinguishedName: Hashable {
    /// The entry's own part first, as they were written.
    private let written: [String]
    private let parts: [[[String]]]

    init(_ text: String) {
        let pieces = text.isEmpty ? [] : Self.split(Array(text.utf8)[...], at: ",")
        written = pieces.map { String(decoding: $0, as: UTF8.self) }
        parts = pieces.map { piece in
            Self.split(piece, at: "+")
                .map { $0.split(separator: UInt8(ascii: "="), maxSplits: 1).map(Self.folded).filter { !$0.isEmpty } }
                .sorted { $0.lexicographicallyPrecedes($1) }
        }
    }

    static func == (left: Self, right: Self) -> Bool { left.parts == right.parts }
    func hash(into hasher: inout Hasher) { hasher.combine(parts) }

    /// Also true for the entry itself.
    func isBelow(_ base: DistinguishedName) -> Bool { parts.reversed().starts(with: base.parts.reversed()) }

    /// The entries from its domain, or else from the top, down to itself.
    var lineage: [String] {
        let domain = parts.reversed().prefix { $0.first?.first == "dc" }.count
        return stride(from: max(domain, 1), through: parts.count, by: 1).map {
            String(written.suffix($0).joined(separator: ",").drop { $0 == " " })
        }
    }

    private static func split(_ bytes: ArraySlice<UInt8>, at sign: Unicode.Scalar) -> [ArraySlice<UInt8>] {
        var isEscaped = false
        return bytes.split(omittingEmptySubsequences: false) { byte in
            defer { isEscaped = !isEscaped && byte == UInt8(ascii: "\\") }
            return !isEscaped && byte == UInt8(ascii: sign)
        }
    }

    private static func folded(_ text: ArraySlice<UInt8>) -> String {
        var rest = text
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\") else {
                bytes.append(byte)
                continue
            }
            let digits = String(decoding: rest.prefix(2), as: UTF8.self)
            if digits.count == 2, digits.allSatisfy(\.isHexDigit), let coded = UInt8(digits, radix: 16) {
                bytes.append(coded)
                rest = rest.dropFirst(2)
            } else if let escaped = rest.popFirst() {
                bytes.append(escaped)
            }
        }
        return String(decoding: bytes, as: UTF8.self).lowercased().split(separator: " ").joined(separator: " ")
    }
}
