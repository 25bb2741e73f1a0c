import Records
import SQLite

/// A summary of a pack's columns, from which a search can tell that the pack has no matching rows.
///
/// For each column a byte says what follows: only nulls, anything, the least and the greatest integer, or a Bloom
/// filter of the texts (B. Bloom, 1970).
enum PackSummary {
    private enum Kind: UInt8 {
        case empty = 0
        case integers = 1
        case any = 2
        case texts = 3
    }

    private static let bitsPerText = 10
    private static let probes = 4

    static func bytes(of rows: PackedRowsWriter) -> [UInt8] {
        var writer = ByteWriter()
        for (position, values) in rows.storedValues.enumerated() {
            if values.nulls.count == values.numbers.count {
                writer.write(Kind.empty.rawValue)
            } else if !rows.layout.searchedColumns.contains(position) {
                writer.write(Kind.any.rawValue)
            } else if rows.layout.columns[position].type == .integer {
                // A null is stored as the previous value, or 0.
                let range = Self.range(values.numbers)
                writer.write(Kind.integers.rawValue)
                writer.write(range.lowerBound)
                writer.write(range.upperBound)
            } else {
                writer.write(Kind.texts.rawValue)
                writer.write(filter(of: values))
            }
        }
        return writer.bytes
    }

    static func range(_ numbers: [Int64]) -> ClosedRange<Int64> {
        var least = numbers.first ?? 0
        var greatest = least
        for number in numbers {
            least = min(least, number)
            greatest = max(greatest, number)
        }
        return least...greatest
    }

    private static func filter(of values: PackedRowsWriter.Values) -> [UInt8] {
        let texts = values.numbers.count { $0 >= 0 }
        var filter = [UInt8](repeating: 0, count: texts * bitsPerText / 8 + 1)
        var start = 0
        for length in values.numbers where length >= 0 {
            for bit in bits(of: values.bytes[start..<start + Int(length)], among: filter.count * 8) {
                filter[bit / 8] |= 1 << UInt8(bit % 8)
            }
            start += Int(length)
        }
        return filter
    }

    private static func bits(of text: ArraySlice<UInt8>, among count: Int) -> [Int] {
        var hasher = ContentHasher(seed: UInt64(text.count))
        text.withUnsafeBytes { hasher.add($0) }
        let hash = hasher.finish()
        return (0..<UInt64(probes)).map { Int((hash.first &+ $0 &* (hash.second | 1)) % UInt64(count)) }
    }

    /// Whether a pack may have rows with this value in a column.
    static func mayHave(_ value: PackedCell, in column: Int, _ summary: [UInt8]) throws -> Bool {
        var reader = ByteReader(summary)
        for position in 0...column {
            // The pack was written before the column was added.
            if position > 0, reader.isAtEnd { return false }
            let kind = try reader.enumeration(Kind.self)
            let isWanted = position == column
            switch kind {
            case .empty: if isWanted { return false }
            case .any: if isWanted { return true }
            case .integers:
                let (least, greatest) = (try reader.int64(), try reader.int64())
                guard isWanted else { continue }
                guard case .integer(let number) = value else { return true }
                return least <= number && number <= greatest
            case .texts:
                let filter = try reader.byteArray()
                guard isWanted else { continue }
                guard case .bytes(let text) = value, !filter.isEmpty else { return true }
                return bits(of: text, among: filter.count * 8).allSatisfy {
                    filter[$0 / 8] & 1 << UInt8($0 % 8) != 0
                }
            }
        }
        return true
    }
}

/// A value of packed rows, or one that is looked for among them.
enum PackedCell {
    case integer(Int64)
    /// A blob, or UTF-8 text.
    case bytes(ArraySlice<UInt8>)
}
