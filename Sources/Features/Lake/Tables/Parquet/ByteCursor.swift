/// Why a Parquet file cannot be read.
package struct ParquetFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// Reads bytes in order, and never beyond their end.
struct ByteCursor {
    private let bytes: [UInt8]
    private var position: Int

    init(_ bytes: [UInt8], at position: Int = 0) {
        self.bytes = bytes
        self.position = bytes.indices.contains(position) ? position : bytes.count
    }

    mutating func byte() throws -> UInt8 {
        guard position < bytes.count else { throw ParquetFailure("it ends too early") }
        position += 1
        return bytes[position - 1]
    }

    mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
        guard count >= 0, count <= bytes.count - position else { throw ParquetFailure("it ends too early") }
        position += count
        return bytes[position - count..<position]
    }

    mutating func littleEndian(_ width: Int) throws -> UInt64 {
        var value: UInt64 = 0
        for place in 0..<width { value |= UInt64(try byte()) << (8 * place) }
        return value
    }

    mutating func varint() throws -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            let byte = try byte()
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw ParquetFailure("a number is too long")
    }
}

extension [UInt8] {
    mutating func append(varint: UInt64) {
        var rest = varint
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }

    mutating func append(littleEndian value: Int64, width: Int) {
        Swift.withUnsafeBytes(of: value.littleEndian) {
            append(contentsOf: UnsafeRawBufferPointer(rebasing: $0[..<width]))
        }
    }
}
