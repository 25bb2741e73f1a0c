/// The bounds of a column's values, by which readers skip row groups and files.
package struct ColumnStatistics: Sendable {
    /// A column with a longer text has no bounds.
    private static let textLimit = 128

    package private(set) var nullCount = 0
    package private(set) var integers: ClosedRange<Int64>?
    private var bytes: (least: [UInt8], most: [UInt8])?
    private var hasLongText = false

    package var texts: (least: String, most: String)? {
        guard let bytes, !hasLongText else { return nil }
        return (String(decoding: bytes.least, as: UTF8.self), String(decoding: bytes.most, as: UTF8.self))
    }

    init() {}

    /// - Parameter rows: at least one for each distinct value.
    init(_ column: ColumnValues, rows: [Int], nullCount: Int, isText: Bool) {
        self.nullCount = nullCount
        guard let first = rows.first else { return }
        guard isText else {
            var (least, most) = (column.numbers[first], column.numbers[first])
            for row in rows { (least, most) = (min(least, column.numbers[row]), max(most, column.numbers[row])) }
            integers = least...most
            return
        }
        hasLongText = rows.contains { column.range(at: $0).count > Self.textLimit }
        guard !hasLongText else { return }
        bytes = column.content.withUnsafeBufferPointer { content in
            var (least, most) = (content[column.range(at: first)], content[column.range(at: first)])
            for row in rows {
                let text = content[column.range(at: row)]
                if text.lexicographicallyPrecedes(least) { least = text }
                if most.lexicographicallyPrecedes(text) { most = text }
            }
            return (Array(least), Array(most))
        }
    }

    mutating func include(_ other: ColumnStatistics) {
        nullCount += other.nullCount
        hasLongText = hasLongText || other.hasLongText
        if let new = other.integers {
            let old = integers ?? new
            integers = min(old.lowerBound, new.lowerBound)...max(old.upperBound, new.upperBound)
        }
        if let new = other.bytes {
            let old = bytes ?? new
            bytes = (
                new.least.lexicographicallyPrecedes(old.least) ? new.least : old.least,
                old.most.lexicographicallyPrecedes(new.most) ? new.most : old.most
            )
        }
    }

    func encoded(width: Int) -> Thrift {
        var fields: [Int: Thrift] = [3: .i64(nullCount)]
        if let bytes { (fields[5], fields[6]) = (.binary(bytes.most), .binary(bytes.least)) }
        if let integers {
            for (number, bound) in [(5, integers.upperBound), (6, integers.lowerBound)] {
                var plain: [UInt8] = []
                plain.append(littleEndian: bound, width: width)
                fields[number] = .binary(plain)
            }
        }
        return .fields(fields)
    }
}
