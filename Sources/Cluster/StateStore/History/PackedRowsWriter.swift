import Records
import SQLite

/// Collects the rows of one table by column, and writes them as a pack. A row then takes a few bytes, instead of
/// entries in the B-trees of its table and indexes.
///
/// A pack is the number of rows and, for each column, its size in bytes followed by:
/// - flags (`Flags`);
/// - the positions of nulls, as a count and deltas;
/// - for integers, deltas; for texts and blobs, 0 for a repeat or the length plus one, and then all their bytes. A
///   constant column has only its first value.
struct PackedRowsWriter: ColumnVisitor {
    struct Flags: OptionSet {
        let rawValue: UInt8
        static let isBytes = Flags(rawValue: 1)
        static let isConstant = Flags(rawValue: 2)
        static let hasNulls = Flags(rawValue: 4)
        static let isNull = Flags(rawValue: 8)
    }

    /// The values of one column so far.
    struct Values {
        /// The integers; for texts and blobs their lengths, or -1 for a repeat of the previous one.
        var numbers: [Int64] = []
        var bytes: [UInt8] = []
        /// Number of bytes of the last text or blob; -1 if there was none.
        var lastLength = -1
        var nulls: [Int] = []

        @inline(__always)
        mutating func append(_ next: UnsafeBufferPointer<UInt8>) {
            if next.count == lastLength, ends(with: next) { return numbers.append(-1) }
            bytes.append(contentsOf: next)
            lastLength = next.count
            numbers.append(Int64(next.count))
        }

        /// Avoids an array slice, which would cost reference counting for every text.
        @inline(__always)
        private func ends(with end: UnsafeBufferPointer<UInt8>) -> Bool {
            bytes.withUnsafeBufferPointer { $0[($0.count - end.count)...].elementsEqual(end) }
        }

        mutating func append(_ next: Values) {
            nulls += next.nulls.map { $0 + numbers.count }
            numbers += next.numbers
            bytes += next.bytes
            if next.lastLength >= 0 { lastLength = next.lastLength }
        }
    }

    let layout: PackedLayout
    private(set) var values: [Values]
    private var column = 0

    init(_ layout: PackedLayout) {
        self.layout = layout
        values = layout.columns.map { _ in Values() }
    }

    mutating func reserveCapacity(_ rows: Int) {
        for column in values.indices { values[column].numbers.reserveCapacity(rows) }
    }

    var rowCount: Int { values[layout.keyColumn].numbers.count }

    /// A bit for each column that has a value in any row.
    var usedColumns: Int64 {
        values.enumerated().reduce(0) { $0 | ($1.element.nulls.count < rowCount ? 1 << Int64($1.offset) : 0) }
    }

    /// Its approximate size in memory.
    var byteCount: Int { values.reduce(0) { $0 + $1.bytes.count + $1.numbers.count * 8 } }

    /// Adds rows of the same table.
    mutating func append(_ others: PackedRowsWriter) {
        for column in values.indices { values[column].append(others.values[column]) }
    }

    // MARK: Fields

    @inline(__always)
    mutating func write(integer: Int64) {
        values[column].numbers.append(integer)
        pass()
    }

    @inline(__always)
    mutating func write(text: String) {
        var text = text
        text.withUTF8 { values[column].append($0) }
        pass()
    }

    mutating func write(textBytes: [UInt8]) { write(blob: textBytes) }

    mutating func write(blob: [UInt8]) {
        blob.withUnsafeBufferPointer { values[column].append($0) }
        pass()
    }

    @inline(__always)
    mutating func writeNull() {
        let isInteger = layout.columns[column].type == .integer
        values[column].nulls.append(values[column].numbers.count)
        values[column].numbers.append(isInteger ? values[column].numbers.last ?? 0 : -1)
        pass()
    }

    @inline(__always)
    private mutating func pass() {
        column += 1
        if column == values.count { column = 0 }
    }

    // MARK: The stored form

    /// Added columns at the end are left out while they are all null, so such a pack is what earlier releases write.
    var storedValues: ArraySlice<Values> {
        let last = values.indices.last { !layout.columns[$0].isAdded || values[$0].nulls.count < rowCount }
        return values.prefix((last ?? 0) + 1)
    }

    func finish() -> [UInt8] {
        var writer = ByteWriter(reserving: 1 << 16)
        writer.write(UInt64(rowCount))
        for (column, values) in zip(layout.columns, storedValues) {
            writer.write(Self.bytes(of: values, isInteger: column.type == .integer))
        }
        return writer.bytes
    }

    private static func bytes(of values: Values, isInteger: Bool) -> [UInt8] {
        let count = values.numbers.count
        var flags: Flags = isInteger ? [] : .isBytes
        if !values.nulls.isEmpty { flags.insert(values.nulls.count == count ? .isNull : .hasNulls) }
        let first = values.numbers.first ?? 0
        let isConstant = values.numbers.dropFirst().allSatisfy { $0 == (isInteger ? first : -1) }
        if isConstant { flags.insert(.isConstant) }
        var writer = ByteWriter(reserving: values.bytes.count + count * 2 + 16)
        writer.write(flags.rawValue)
        if flags.contains(.isNull) { return writer.bytes }
        if flags.contains(.hasNulls) {
            writer.write(UInt64(values.nulls.count))
            var last = 0
            for place in values.nulls {
                writer.write(UInt64(place - last))
                last = place
            }
        }
        if isInteger {
            var last: Int64 = 0
            for number in values.numbers.prefix(isConstant ? 1 : count) {
                writer.write(number &- last)
                last = number
            }
        } else {
            for length in values.numbers.prefix(isConstant ? 1 : count) { writer.write(UInt64(length + 1)) }
            writer.append(contentsOf: values.bytes)
        }
        return writer.bytes
    }
}
