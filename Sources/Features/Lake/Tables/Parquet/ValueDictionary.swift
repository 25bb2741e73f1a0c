/// The distinct values of a column, and which of them each row has.
struct ValueDictionary {
    private static let byteLimit = 1 << 20
    /// Values that were made to collide cost no more than this.
    private static let probeLimit = 64

    /// The first row with each value.
    private(set) var entries: [Int] = []
    private(set) var indexes: [UInt32] = []

    /// Nil if too few values repeat for a dictionary to pay.
    ///
    /// - Parameter rows: those that are not null.
    init?(_ column: ColumnValues, rows: [Int], isText: Bool) {
        let bits = RunLengths.width(of: rows.count) + 1
        var slots = [Int32](repeating: -1, count: 1 << bits)
        var byteCount = 0
        indexes.reserveCapacity(rows.count)
        for row in rows {
            if let last = indexes.last, column.isSame(entries[Int(last)], row, isText: isText) {
                indexes.append(last)
                continue
            }
            var (slot, probes) = (Int(column.hash(row, isText: isText) >> (64 - bits)), 0)
            while slots[slot] >= 0, !column.isSame(entries[Int(slots[slot])], row, isText: isText) {
                (slot, probes) = ((slot + 1) & (slots.count - 1), probes + 1)
                guard probes < Self.probeLimit else { return nil }
            }
            if slots[slot] < 0 {
                slots[slot] = Int32(entries.count)
                entries.append(row)
                byteCount += isText ? column.range(at: row).count : 8
                guard entries.count <= rows.count / 2, byteCount <= Self.byteLimit else { return nil }
            }
            indexes.append(UInt32(slots[slot]))
        }
        guard !entries.isEmpty else { return nil }
    }
}

extension ColumnValues {
    fileprivate func isSame(_ left: Int, _ right: Int, isText: Bool) -> Bool {
        guard isText else { return numbers[left] == numbers[right] }
        let (left, right) = (range(at: left), range(at: right))
        return left.count == right.count && content.withUnsafeBufferPointer { $0[left].elementsEqual($0[right]) }
    }

    fileprivate func hash(_ row: Int, isText: Bool) -> UInt64 {
        var hash = isText ? 0 : UInt64(bitPattern: numbers[row])
        if isText { for place in range(at: row) { hash = (hash ^ UInt64(content[place])) &* 0x100_0000_01B3 } }
        hash &*= 0x9E37_79B9_7F4A_7C15
        return (hash ^ hash >> 32) &* 0x9E37_79B9_7F4A_7C15
    }
}
