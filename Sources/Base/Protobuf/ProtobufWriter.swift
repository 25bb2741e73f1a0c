/// Writes the binary format in one pass.
package struct ProtobufWriter {
    package private(set) var bytes: [UInt8] = []

    /// Most messages fit the first allocation.
    init() { self.bytes.reserveCapacity(96) }

    package mutating func key(_ key: UInt32) { self.uint32(key) }
    package mutating func uint32(_ value: UInt32) { self.uint64(UInt64(value)) }
    package mutating func int64(_ value: Int64) { self.uint64(UInt64(bitPattern: value)) }
    package mutating func int32(_ value: Int32) { self.int64(Int64(value)) }
    package mutating func bool(_ value: Bool) { self.bytes.append(value ? 1 : 0) }
    package mutating func fixed64(_ value: UInt64) { self.littleEndian(value) }
    package mutating func fixed32(_ value: UInt32) { self.littleEndian(value) }
    package mutating func enumeration(_ value: some ProtobufEnumeration) { self.int32(value.rawValue) }
    package mutating func message(_ value: some ProtobufMessage) { self.delimited { value.write(to: &$0) } }

    package mutating func uint64(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            self.bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        self.bytes.append(UInt8(rest))
    }

    package mutating func string(_ value: String) {
        self.uint64(UInt64(value.utf8.count))
        self.bytes.append(contentsOf: value.utf8)
    }

    package mutating func bytes(_ value: [UInt8]) {
        self.uint64(UInt64(value.count))
        self.bytes.append(contentsOf: value)
    }

    /// Writes a value behind its length. One byte is set aside for that, and a longer value is moved afterwards, which
    /// costs less than measuring every message first.
    package mutating func delimited(_ write: (inout Self) -> Void) {
        let start = self.bytes.count
        self.bytes.append(0)
        write(&self)
        let length = self.bytes.count - start - 1
        if length < 0x80 {
            self.bytes[start] = UInt8(length)
        } else {
            var prefix = Self()
            prefix.uint64(UInt64(length))
            self.bytes.replaceSubrange(start...start, with: prefix.bytes)
        }
    }

    private mutating func littleEndian(_ value: some FixedWidthInteger) {
        withUnsafeBytes(of: value.littleEndian) { self.bytes.append(contentsOf: $0) }
    }
}
