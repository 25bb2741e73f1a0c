import JobKit

/// Finds the keys of a lookup that differ from a wanted one only in blanks at their ends, in case, or in the zeros of a
/// number. Nothing is prepared before the first row without a match.
final class KeySpellings {
    /// Begins the plain forms in the store. UTF-8 never has this byte.
    private static let mark: UInt8 = 0xFE

    private let store: any KeyedStore
    /// Whether any key differs from its plain form; nil until that is needed.
    private var hasVariants: Bool?

    init(_ store: any KeyedStore) { self.store = store }

    /// - Returns: another spelling of the key that the lookup has, for a message.
    func similar(to key: UnsafeRawBufferPointer) throws -> String? {
        if hasVariants == nil { try addPlainForms() }
        let plain = Self.plain(key)
        var found: [UInt8]?
        if !plain.elementsEqual(key), try first(under: plain) != nil { found = plain }
        if found == nil, hasVariants == true { found = try first(under: [Self.mark] + plain, except: Array(key)) }
        return found.map { listed(Self.parts(of: $0).map { String(decoding: $0, as: UTF8.self) }) }
    }

    private func first(under key: [UInt8], except unwanted: [UInt8]? = nil) throws -> [UInt8]? {
        var found: [UInt8]?
        try key.withUnsafeBytes { key in
            try store.find(key) { record in
                if Array(record) != unwanted { found = Array(record) }
                return found == nil
            }
        }
        return found
    }

    private func addPlainForms() throws {
        hasVariants = false
        var key: [UInt8] = []
        var previous: [UInt8] = []
        store.rewind()
        defer { store.rewind() }
        // The keys that are added meanwhile come last.
        while try store.next({ next, _ in key = Array(next) }), key.first != Self.mark {
            guard key != previous, case let plain = key.withUnsafeBytes(Self.plain), plain != key else { continue }
            previous = key
            hasVariants = true
            try key.withUnsafeBytes { original in
                try ([Self.mark] + plain).withUnsafeBytes { try store.add(original, key: $0) }
            }
        }
    }

    private static func parts(of key: [UInt8]) -> [ArraySlice<UInt8>] {
        key.split(separator: LookupKey.separator, omittingEmptySubsequences: false)
    }

    private static func plain(_ key: UnsafeRawBufferPointer) -> [UInt8] {
        Array(parts(of: Array(key)).map(plain(part:)).joined(separator: [LookupKey.separator]))
    }

    private static func plain(part: ArraySlice<UInt8>) -> [UInt8] {
        var text = String(decoding: part, as: UTF8.self).drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        let bytes = Array(text.uppercased().utf8)
        return number(bytes) ?? bytes
    }

    /// `007` as `7`, and `7,50` as `7.5`; nil for anything but a number.
    private static func number(_ text: [UInt8]) -> [UInt8]? {
        let sign = text.first == .minus ? [UInt8.minus] : []
        let parts = text.dropFirst(sign.count).split(omittingEmptySubsequences: false) {
            $0 == .point || $0 == UInt8(ascii: ",")
        }
        guard parts.count <= 2, parts.allSatisfy({ !$0.isEmpty && $0.allSatisfy(\.isDigit) }) else { return nil }
        let whole = Array(parts[0].drop { $0 == .zeroDigit })
        var fraction = parts.count == 2 ? Array(parts[1]) : []
        while fraction.last == .zeroDigit { fraction.removeLast() }
        if !fraction.isEmpty { fraction.insert(.point, at: 0) }
        return sign + (whole.isEmpty ? [UInt8.zeroDigit] : whole) + fraction
    }
}
