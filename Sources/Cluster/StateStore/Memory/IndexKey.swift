/// A row's sort key: the values of some columns, encoded so that keys compare word by word as SQLite compares the
/// values. Most fit into the inline words, which need no allocation.
struct IndexKey: Comparable {
    fileprivate var head: (UInt64, UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0, 0)
    fileprivate var tail: [UInt64] = []

    fileprivate static let headWords = 5

    @inline(__always)
    static func == (left: IndexKey, right: IndexKey) -> Bool {
        left.head == right.head && left.tail == right.tail
    }

    @inline(__always)
    static func < (left: IndexKey, right: IndexKey) -> Bool {
        if left.head.0 != right.head.0 { return left.head.0 < right.head.0 }
        if left.head.1 != right.head.1 { return left.head.1 < right.head.1 }
        if left.head.2 != right.head.2 { return left.head.2 < right.head.2 }
        if left.head.3 != right.head.3 { return left.head.3 < right.head.3 }
        if left.head.4 != right.head.4 { return left.head.4 < right.head.4 }
        return left.tail.lexicographicallyPrecedes(right.tail)
    }
}

/// Encodes the values of a sort key in sequence. No encoded value is a prefix of another, so the first differing value
/// decides the order.
struct IndexKeyWriter {
    private(set) var key = IndexKey()
    private var byteCount = 0

    /// Sorts after everything else.
    private static let end: [UInt64] = [.max, .max]

    /// - Parameter isDescending: reverses the order.
    @inline(__always)
    mutating func write(_ value: Int64, isDescending: Bool) {
        // Flip the sign bit, so that negative numbers sort first.
        let bits = UInt64(bitPattern: value) ^ (1 << 63)
        append(isDescending ? ~bits : bits, 8)
    }

    /// A nullable column starts with a flag, so that null sorts before every value.
    @inline(__always)
    mutating func write(isPresent: Bool, isDescending: Bool) {
        append(UInt64(isPresent != isDescending ? 1 : 0) << 56, 1)
    }

    /// UTF-8, in which SQLite compares texts, and a terminator. An embedded zero is escaped.
    mutating func write(_ text: String, isDescending: Bool) {
        var text = text
        text.withUTF8 { bytes in
            for byte in bytes {
                write(byte, isDescending)
                if byte == 0 { write(0xFF, isDescending) }
            }
        }
        write(0, isDescending)
        write(0, isDescending)
    }

    @inline(__always)
    private mutating func write(_ byte: UInt8, _ isDescending: Bool) {
        append(UInt64(isDescending ? ~byte : byte) << 56, 1)
    }

    /// - Parameter bits: the bytes, left-aligned; the rest is zero.
    @inline(__always)
    private mutating func append(_ bits: UInt64, _ count: Int) {
        let (word, offset) = (byteCount >> 3, UInt64(byteCount & 7) << 3)
        set(bits >> offset, in: word)
        if Int(offset >> 3) + count > 8 { set(bits << (64 - offset), in: word + 1) }
        byteCount += count
    }

    @inline(__always)
    private mutating func set(_ bits: UInt64, in word: Int) {
        switch word {
        case 0: key.head.0 |= bits
        case 1: key.head.1 |= bits
        case 2: key.head.2 |= bits
        case 3: key.head.3 |= bits
        case 4: key.head.4 |= bits
        default:
            let place = word - IndexKey.headWords
            while key.tail.count <= place { key.tail.append(0) }
            key.tail[place] |= bits
        }
    }

    /// The greatest key with the written prefix.
    var last: IndexKey {
        var writer = self
        if byteCount & 7 != 0 {
            writer.set(.max >> (UInt64(byteCount & 7) << 3), in: byteCount >> 3)
            writer.byteCount = (byteCount | 7) + 1
        }
        while writer.byteCount >> 3 < IndexKey.headWords { writer.append(.max, 8) }
        if writer.key.tail.isEmpty { writer.key.tail = Self.end } else { writer.key.tail += Self.end }
        return writer.key
    }
}
