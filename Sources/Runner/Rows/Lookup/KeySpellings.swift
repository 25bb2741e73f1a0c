import Basics
import JobKit

/// Finds the keys of a lookup that differ from a wanted one only in blanks at their ends, in case, or in the zeros of a
/// number. Nothing is prepared before the first row without a match.
final class KeySpellings {
    /// Begins the plain forms in the table. UTF-8 never has this byte.
    private static let mark: UInt8 = 0xFE

    private let table: LookupTable
    /// The mark, and the plain form of the current key.
    private let marked = ByteStore()
    /// Whether any key differs from its plain form; nil until that is needed.
    private var hasVariants: Bool?

    private var plain: ByteSpan { marked[1..<marked.count] }

    init(_ table: LookupTable) { self.table = table }

    /// - Returns: another spelling of the key that the lookup has.
    func similar(to key: ByteSpan) throws -> [UInt8]? {
        if hasVariants == nil { try addPlainForms() }
        var found: [UInt8]?
        if simplify(key), try first(under: plain) != nil { found = Array(plain) }
        if found == nil, hasVariants == true { found = try first(under: marked.all, except: Array(key)) }
        return found
    }

    static func text(of key: [UInt8]) -> String {
        let parts = key.split(separator: LookupKey.separator, omittingEmptySubsequences: false)
        return listed(parts.map { String(decoding: $0, as: UTF8.self) })
    }

    /// Whether two similar keys differ only in zeros, as the articles 0815 and 815 may, or the positions 1.1 and 1.10.
    static func differInZeros(_ one: some Sequence<UInt8>, _ other: some Sequence<UInt8>) -> Bool {
        one.filter { $0 != .zeroDigit } == other.filter { $0 != .zeroDigit }
    }

    private func first(under key: ByteSpan, except unwanted: [UInt8]? = nil) throws -> [UInt8]? {
        var found: [UInt8]?
        try table.find(key) { record in
            if Array(record) != unwanted { found = Array(record) }
            return found == nil
        }
        return found
    }

    private func addPlainForms() throws {
        hasVariants = false
        try table.forEachKey { key in
            guard key.first != Self.mark, simplify(key) else { return }
            hasVariants = true
            try table.add(key, key: marked.all)
        }
    }

    /// Makes it the current key.
    ///
    /// - Returns: whether its plain form differs.
    private func simplify(_ key: ByteSpan) -> Bool {
        marked.count = 0
        marked.append(Self.mark)
        var start = 0
        while let end = key[start...].firstIndex(of: LookupKey.separator) {
            append(part: key.part(start..<end))
            marked.append(LookupKey.separator)
            start = end + 1
        }
        append(part: key.part(start..<key.count))
        return !plain.elementsEqual(key)
    }

    private func append(part: ByteSpan) {
        if part.allSatisfy({ $0 < 0x80 }) { return append(trimmed: part.trimmed) }
        var upper = part.text.trimmed.uppercased()
        upper.withUTF8(append(trimmed:))
    }

    private func append(trimmed text: ByteSpan) {
        guard !append(number: text) else { return }
        for byte in text { marked.append(byte.isLetter ? byte & ~0x20 : byte) }
    }

    /// `007` as `7`, and `7,50` as `7.5`; false for anything but a number.
    private func append(number text: ByteSpan) -> Bool {
        var whole = text.dropFirst(text.first == .minus ? 1 : 0).prefix { $0.isDigit }
        var fraction = text[whole.endIndex...]
        guard !whole.isEmpty else { return false }
        if let point = fraction.popFirst() {
            guard point == .point || point == .comma, !fraction.isEmpty, fraction.allSatisfy({ $0.isDigit }) else {
                return false
            }
        }
        while whole.count > 1, whole.first == .zeroDigit { whole.removeFirst() }
        while fraction.last == .zeroDigit { fraction.removeLast() }
        if text.first == .minus { marked.append(.minus) }
        marked.append(ByteSpan(rebasing: whole))
        if !fraction.isEmpty { marked.append(.point) }
        marked.append(ByteSpan(rebasing: fraction))
        return true
    }
}
