/// Why stored bytes could not be read back.
public struct DecodingFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// What is wrong, and at which byte if that is known.
    public let description: String

    public init(_ description: String) { self.description = description }
}

/// Appends values in their stored form: LEB128 integers (zig-zag for signed ones), length-prefixed bytes.
public struct ByteWriter {
    public private(set) var bytes: [UInt8] = []
    /// Fields that were added up to this feature level are written.
    var level: UInt32 = 1
    /// The highest feature level of the added fields that had a value.
    public internal(set) var neededLevel: UInt32 = 1

    public init(reserving capacity: Int = 256) { bytes.reserveCapacity(capacity) }

    public mutating func write(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }

    public mutating func write(_ value: Int64) { write(UInt64(bitPattern: (value << 1) ^ (value >> 63))) }
    public mutating func write(_ value: Int32) { write(Int64(value)) }
    public mutating func write(_ value: Int) { write(Int64(value)) }
    public mutating func write(_ value: UInt8) { bytes.append(value) }
    public mutating func write(_ value: Bool) { bytes.append(value ? 1 : 0) }

    public mutating func write(_ value: [UInt8]) {
        write(UInt64(value.count))
        bytes.append(contentsOf: value)
    }

    public mutating func write(_ value: String) {
        var text = value
        text.withUTF8 { buffer in
            write(UInt64(buffer.count))
            bytes.append(contentsOf: buffer)
        }
    }

    public mutating func write(_ value: [String]) {
        write(UInt64(value.count))
        for text in value { write(text) }
    }

    public mutating func write<Value>(_ value: Value?, _ body: (inout ByteWriter, Value) -> Void) {
        write(value != nil)
        if let value { body(&self, value) }
    }

    public mutating func write(_ value: String?) { write(value) { $0.write($1) } }
    public mutating func write(_ value: Int64?) { write(value) { $0.write($1) } }
    public mutating func write(_ value: Int32?) { write(value) { $0.write($1) } }

    /// Discards everything after the first `count` bytes.
    mutating func truncate(to count: Int) { bytes.removeLast(bytes.count - count) }

    /// Appends bytes without a length.
    public mutating func append(contentsOf raw: some Sequence<UInt8>) { bytes.append(contentsOf: raw) }
}
