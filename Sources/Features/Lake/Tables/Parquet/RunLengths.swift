/// Parquet's hybrid of run lengths and bit packing, for levels and dictionary indexes.
enum RunLengths {
    static func width(of highest: Int) -> Int { max(1, Int.bitWidth - highest.leadingZeroBitCount) }

    static func write(_ values: [some FixedWidthInteger], width: Int, to output: inout [UInt8]) {
        var (packedFrom, place) = (0, 0)
        while place < values.count {
            var end = place + 1
            while end < values.count, values[end] == values[place] { end += 1 }
            guard end - place >= 8 else {
                place += 8
                continue
            }
            pack(values, packedFrom..<place, width: width, to: &output)
            output.append(varint: UInt64(end - place) << 1)
            output.append(littleEndian: Int64(values[place]), width: (width + 7) / 8)
            (packedFrom, place) = (end, end)
        }
        pack(values, packedFrom..<place, width: width, to: &output)
    }

    /// - Parameter range: whole groups of eight. What lies beyond the values is padding.
    private static func pack(
        _ values: [some FixedWidthInteger],
        _ range: Range<Int>,
        width: Int,
        to output: inout [UInt8]
    ) {
        guard !range.isEmpty else { return }
        output.append(varint: UInt64(range.count / 8) << 1 | 1)
        var (bits, filled) = (UInt64(0), 0)
        for place in range {
            if place < values.count { bits |= UInt64(values[place]) << filled }
            filled += width
            while filled >= 8 {
                output.append(UInt8(truncatingIfNeeded: bits))
                (bits, filled) = (bits >> 8, filled - 8)
            }
        }
    }

    static func read(_ count: Int, width: Int, from input: inout ByteCursor) throws -> [UInt32] {
        guard width <= 32 else { throw ParquetFailure("its indexes are too wide") }
        var values: [UInt32] = []
        values.reserveCapacity(count + 7)
        while values.count < count {
            let head = try input.varint()
            let (length, left) = (Int(head >> 1), count - values.count)
            if head & 1 == 0 {
                let value = UInt32(try input.littleEndian((width + 7) / 8))
                values += repeatElement(value, count: min(length, left))
                continue
            }
            var (bits, filled) = (UInt64(0), 0)
            for _ in 0..<min(length, (left + 7) / 8) * 8 {
                while filled < width {
                    bits |= UInt64(try input.byte()) << filled
                    filled += 8
                }
                values.append(UInt32(bits & (1 << width - 1)))
                (bits, filled) = (bits >> width, filled - width)
            }
        }
        values.removeLast(values.count - count)
        return values
    }
}
