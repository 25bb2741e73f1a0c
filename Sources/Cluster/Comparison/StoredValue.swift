import Basics
package import Records

/// A value as a table of a state holds it.
package enum StoredValue: Hashable, Sendable {
    case null
    case integer(Int64)
    case real(Double)
    case text(String)
    case bytes([UInt8])
}

extension StoredValue: CustomStringConvertible {
    /// As an operator reads it: bytes in hexadecimal digits.
    package var description: String {
        switch self {
        case .null: return "null"
        case .integer(let number): return "\(number)"
        case .real(let number): return "\(number)"
        case .text(let text): return text
        case .bytes(let bytes):
            let digits = Digest.hexadecimal(Array(bytes.prefix(StoredValue.shownBytes)))
            return "x'" + digits + (bytes.count > StoredValue.shownBytes ? "…" : "") + "'"
        }
    }

    private static let shownBytes = 64
}

extension StoredValue: Comparable {
    /// NULL, numbers, texts, bytes; each in their own order.
    package static func < (left: StoredValue, right: StoredValue) -> Bool {
        switch (left, right) {
        case (.integer(let left), .integer(let right)): left < right
        case (.real(let left), .real(let right)): left < right
        case (.text(let left), .text(let right)): left.utf8.lexicographicallyPrecedes(right.utf8)
        case (.bytes(let left), .bytes(let right)): left.lexicographicallyPrecedes(right)
        default: left.rank < right.rank
        }
    }

    private var rank: Int {
        switch self {
        case .null: 0
        case .integer: 1
        case .real: 2
        case .text: 3
        case .bytes: 4
        }
    }
}

extension StoredValue: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .null: writer.write(UInt8(0))
        case .integer(let number):
            writer.write(UInt8(1))
            writer.write(number)
        case .real(let number):
            writer.write(UInt8(2))
            writer.write(number.bitPattern)
        case .text(let text):
            writer.write(UInt8(3))
            writer.write(text)
        case .bytes(let bytes):
            writer.write(UInt8(4))
            writer.write(bytes)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .null
        case 1: self = .integer(try reader.int64())
        case 2: self = .real(Double(bitPattern: try reader.unsigned()))
        case 3: self = .text(try reader.string())
        case 4: self = .bytes(try reader.byteArray())
        case let other: throw DecodingFailure("Unknown kind of value: \(other)")
        }
    }
}
