public import Basics

/// Reads what `ByteWriter` wrote. Any bytes are safe to read: lengths are checked against what is left.
public struct ByteReader {
    private let bytes: [UInt8]
    public private(set) var position: Int
    private let end: Int
    /// Fields that were added up to this feature level are read.
    public internal(set) var level: UInt32 = 1

    public init(_ bytes: [UInt8]) {
        self.bytes = bytes
        self.position = 0
        self.end = bytes.count
    }

    /// Reads only a range of the bytes.
    public init(_ bytes: [UInt8], in range: Range<Int>) {
        precondition(range.upperBound <= bytes.count, "Expected a part of \(bytes.count) bytes, but got \(range)")
        self.bytes = bytes
        self.position = range.lowerBound
        self.end = range.upperBound
    }

    public var isAtEnd: Bool { position == end }
    /// Number of bytes that were not read yet.
    public var remaining: Int { end - position }

    /// What was read since an earlier `position`.
    package func consumed(since start: Int) -> ArraySlice<UInt8> { bytes[start..<position] }

    /// Skips these bytes if they come next.
    mutating func pass(_ expected: [UInt8]) -> Bool {
        guard bytes[position..<end].starts(with: expected) else { return false }
        position += expected.count
        return true
    }

    /// The next byte, without consuming it.
    var next: UInt8? { position < end ? bytes[position] : nil }

    public mutating func skip(_ count: Int) throws {
        guard count <= remaining else {
            throw DecodingFailure("Expected \(count) more bytes, but got \(remaining) at byte \(position)")
        }
        position += count
    }

    public mutating func byte() throws -> UInt8 {
        guard position < end else { throw DecodingFailure("Expected a byte, but got the end at byte \(position)") }
        defer { position += 1 }
        return bytes[position]
    }

    public mutating func unsigned() throws -> UInt64 {
        // Most are small.
        if position < end, bytes[position] < 0x80 {
            defer { position += 1 }
            return UInt64(bytes[position])
        }
        var result: UInt64 = 0
        var shift: UInt64 = 0
        while true {
            let next = try byte()
            guard shift < 63 || next <= 1 else {
                throw DecodingFailure("Expected an integer of 64 bits, but got a longer one at byte \(position)")
            }
            result |= UInt64(next & 0x7f) << shift
            if next & 0x80 == 0 { return result }
            shift += 7
        }
    }

    public mutating func int64() throws -> Int64 {
        let raw = try unsigned()
        return Int64(bitPattern: raw >> 1) ^ -Int64(bitPattern: raw & 1)
    }

    public mutating func int32() throws -> Int32 {
        let value = try int64()
        guard let narrow = Int32(exactly: value) else {
            throw DecodingFailure("Expected an integer of 32 bits, but got \(value) at byte \(position)")
        }
        return narrow
    }

    public mutating func int() throws -> Int { Int(try int64()) }

    public mutating func bool() throws -> Bool {
        let value = try byte()
        guard value <= 1 else { throw DecodingFailure("Expected 0 or 1, but got \(value) at byte \(position - 1)") }
        return value == 1
    }

    /// A count of things that take at least one byte each.
    public mutating func count() throws -> Int {
        let raw = try unsigned()
        guard raw <= UInt64(end - position) else {
            throw DecodingFailure("Expected at most \(end - position) bytes, but got a length of \(raw)")
        }
        return Int(raw)
    }

    public mutating func byteArray() throws -> [UInt8] {
        let length = try count()
        defer { position += length }
        return Array(bytes[position..<position + length])
    }

    public mutating func string() throws -> String {
        let length = try count()
        defer { position += length }
        if let text = ascii(position..<position + length) { return text }
        guard let text = String(validating: bytes[position..<position + length], as: UTF8.self) else {
            throw DecodingFailure("Expected UTF-8 text, but got other bytes at byte \(position)")
        }
        return text
    }

    /// The text if it is pure ASCII, which needs no validation.
    private func ascii(_ range: Range<Int>) -> String? {
        bytes.withUnsafeBufferPointer { bytes in
            let text = UnsafeBufferPointer(rebasing: bytes[range])
            return text.allSatisfy { $0 < 0x80 } ? String(decoding: text, as: UTF8.self) : nil
        }
    }

    public mutating func strings() throws -> [String] {
        let number = try count()
        var result: [String] = []
        result.reserveCapacity(number)
        for _ in 0..<number { result.append(try string()) }
        return result
    }

    public mutating func optional<Value>(_ body: (inout ByteReader) throws -> Value) throws -> Value? {
        try bool() ? try body(&self) : nil
    }

    public mutating func optionalString() throws -> String? { try optional { try $0.string() } }

    public mutating func enumeration<Value: RawRepresentable<UInt8>>(_ type: Value.Type) throws -> Value {
        let raw = try byte()
        guard let value = Value(rawValue: raw) else {
            throw DecodingFailure("Expected a \(type), but got \(raw) at byte \(position - 1)")
        }
        return value
    }
}

/// A value with a stored form. The form is versioned by what carries it (`ByteWriter.writeVersioned`).
public protocol BinaryCodable {
    /// The fields of the form; nil for a form that is coded by hand.
    static var shape: [FieldShape]? { get }

    func write(to writer: inout ByteWriter)
    init(from reader: inout ByteReader) throws
}

extension BinaryCodable {
    public static var shape: [FieldShape]? { nil }
}

extension ByteReader {
    /// The number of a group.
    public mutating func group() throws -> GroupID {
        let raw = try unsigned()
        guard let number = UInt32(exactly: raw) else {
            throw DecodingFailure("Expected the number of a group, but got \(raw) at byte \(position)")
        }
        return GroupID(number)
    }

    public mutating func logIndex() throws -> LogIndex { LogIndex(try unsigned()) }
    public mutating func term() throws -> Term { Term(try unsigned()) }
    public mutating func groupTime() throws -> GroupTime { GroupTime(try int64()) }

    /// A counted list of things that take at least one byte each.
    public mutating func list<Value>(_ body: (inout ByteReader) throws -> Value) throws -> [Value] {
        let number = try count()
        var result: [Value] = []
        for _ in 0..<number { result.append(try body(&self)) }
        return result
    }
}

extension ByteWriter {
    public mutating func write(_ group: GroupID) { write(UInt64(group.rawValue)) }
    public mutating func write(_ index: LogIndex) { write(index.rawValue) }
    public mutating func write(_ term: Term) { write(term.rawValue) }
    public mutating func write(_ time: GroupTime) { write(time.rawValue) }

    /// The number of values, then each of them: what `ByteReader.list` reads.
    public mutating func write(list: [some BinaryCodable]) {
        write(UInt64(list.count))
        for value in list { value.write(to: &self) }
    }
}
