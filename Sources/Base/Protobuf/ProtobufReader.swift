/// Reads the binary format. Nothing is allocated before its length has been checked against the input.
package struct ProtobufReader {
    private static let depthLimit = 100

    private let input: [UInt8]
    private var position = 0
    /// Where the innermost message or packed list ends.
    private var end: Int
    private var depth = 0

    init(_ input: [UInt8]) {
        self.input = input
        self.end = input.count
    }

    package mutating func uint64() throws(ProtobufError) -> UInt64 { try self.varint(ofAtMost: 10) }
    package mutating func uint32() throws(ProtobufError) -> UInt32 { UInt32(truncatingIfNeeded: try self.uint64()) }
    package mutating func int64() throws(ProtobufError) -> Int64 { Int64(truncatingIfNeeded: try self.uint64()) }
    package mutating func int32() throws(ProtobufError) -> Int32 { Int32(truncatingIfNeeded: try self.uint64()) }
    package mutating func bool() throws(ProtobufError) -> Bool { try self.uint64() != 0 }
    package mutating func fixed64() throws(ProtobufError) -> UInt64 { try self.littleEndian(8) }
    package mutating func fixed32() throws(ProtobufError) -> UInt32 { UInt32(try self.littleEndian(4)) }
    package mutating func bytes() throws(ProtobufError) -> [UInt8] { Array(self.input[try self.delimited()]) }

    package mutating func string() throws(ProtobufError) -> String {
        guard let text = String(validating: self.input[try self.delimited()], as: UTF8.self) else { throw .invalidUTF8 }
        return text
    }

    package mutating func enumeration<Value: ProtobufEnumeration>() throws(ProtobufError) -> Value {
        Value(rawValue: try self.int32())
    }

    package mutating func message<Message: ProtobufMessage>() throws(ProtobufError) -> Message {
        var earlier: Message?
        return try self.message(merging: &earlier)
    }

    /// A message that comes again adds to the earlier one. That is moved out, so that its lists grow without a copy.
    package mutating func message<Message: ProtobufMessage>(merging earlier: inout Message?) throws(ProtobufError)
        -> Message
    {
        var message = earlier.take() ?? Message()
        let outerEnd = try self.enter()
        try self.descend()
        try self.readFields(into: &message)
        self.depth -= 1
        self.end = outerEnd
        return message
    }

    /// Calls `element` for each number of a packed list.
    package mutating func packed(_ element: (inout Self) throws(ProtobufError) -> Void) throws(ProtobufError) {
        let outerEnd = try self.enter()
        while self.position < self.end { try element(&self) }
        self.end = outerEnd
    }

    /// Passes over the value of an unknown field.
    package mutating func skip(_ key: UInt32) throws(ProtobufError) {
        switch key & 7 {
        case 0: _ = try self.uint64()
        case 1: _ = try self.take(8)
        case 2: _ = try self.delimited()
        case 3: try self.skipGroup(endingWith: key + 1)
        case 5: _ = try self.take(4)
        default: throw .invalidKey
        }
    }

    mutating func readFields(into message: inout some ProtobufMessage) throws(ProtobufError) {
        while self.position < self.end { try message.read(try self.key(), from: &self) }
    }

    private mutating func skipGroup(endingWith last: UInt32) throws(ProtobufError) {
        try self.descend()
        while case let key = try self.key(), key != last { try self.skip(key) }
        self.depth -= 1
    }

    private mutating func descend() throws(ProtobufError) {
        guard self.depth < Self.depthLimit else { throw .nestedTooDeeply }
        self.depth += 1
    }

    /// Confines reading to the next delimited value, and returns the end that held before.
    private mutating func enter() throws(ProtobufError) -> Int {
        let range = try self.delimited()
        self.position = range.lowerBound
        return exchange(&self.end, with: range.upperBound)
    }

    private mutating func key() throws(ProtobufError) -> UInt32 {
        guard let key = UInt32(exactly: try self.varint(ofAtMost: 5)), key >> 3 != 0 else { throw .invalidKey }
        return key
    }

    private mutating func varint(ofAtMost byteCount: Int) throws(ProtobufError) -> UInt64 {
        var value: UInt64 = 0
        for count in 0..<byteCount {
            guard self.position < self.end else { throw .truncated }
            let byte = self.input[self.position]
            self.position += 1
            value |= UInt64(byte & 0x7F) &<< UInt64(7 * count)
            if byte < 0x80 { return value }
        }
        throw .numberTooLong
    }

    private mutating func littleEndian(_ count: Int) throws(ProtobufError) -> UInt64 {
        self.input[try self.take(count)].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    private mutating func delimited() throws(ProtobufError) -> Range<Int> {
        try self.take(Int(clamping: try self.uint64()))
    }

    private mutating func take(_ count: Int) throws(ProtobufError) -> Range<Int> {
        guard count <= self.end - self.position else { throw .truncated }
        self.position += count
        return self.position - count..<self.position
    }
}
