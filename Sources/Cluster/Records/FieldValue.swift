public import Basics

/// What a column of a table holds.
public enum ColumnType: String, Hashable, Sendable {
    case integer = "INTEGER"
    case text = "TEXT"
    case blob = "BLOB"
}

/// Receives the columns of one row, in order.
public protocol ColumnWriter {
    mutating func write(integer: Int64) throws
    mutating func write(text: String) throws
    /// Bytes that are UTF-8.
    mutating func write(textBytes: [UInt8]) throws
    mutating func write(blob: [UInt8]) throws
    /// A list of texts, kept as one text that searches show.
    mutating func write(list: [String]) throws
    mutating func writeNull() throws
}

/// Yields the columns of one row, in order.
public protocol ColumnReader {
    mutating func integer() throws -> Int64
    mutating func text() throws -> String
    mutating func bytes() throws -> [UInt8]
    mutating func list() throws -> [String]
    /// Whether the next column is null. If so, it is consumed.
    mutating func passNull() -> Bool
    /// An error that names the place of the column that was read last.
    func failure(expected: String, found: String) -> any Error
}

/// The type of a record's field, with one encoding for the log and one for a table.
public protocol FieldValue: Hashable, Sendable, BinaryCodable {
    static var columnType: ColumnType { get }
    static var isOptional: Bool { get }
    /// The value's approximate heap allocations in bytes, for memory limits.
    var heldBytes: Int { get }

    func write(column: inout some ColumnWriter) throws
    init(column: inout some ColumnReader) throws
}

extension FieldValue {
    public static var isOptional: Bool { false }
    public var heldBytes: Int { 0 }
}

// MARK: Values

extension Int64: FieldValue {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(self) }
    public init(from reader: inout ByteReader) throws { self = try reader.int64() }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: self) }
    public init(column: inout some ColumnReader) throws { self = try column.integer() }
}

extension Int32: FieldValue {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(self) }
    public init(from reader: inout ByteReader) throws { self = try reader.int32() }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: Int64(self)) }

    public init(column: inout some ColumnReader) throws {
        let value = try column.integer()
        guard let narrow = Int32(exactly: value) else {
            throw column.failure(expected: "an integer of 32 bits", found: "\(value)")
        }
        self = narrow
    }
}

extension GroupID: FieldValue {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(self) }
    public init(from reader: inout ByteReader) throws { self = try reader.group() }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: Int64(rawValue)) }

    public init(column: inout some ColumnReader) throws {
        let value = try column.integer()
        guard let number = UInt32(exactly: value) else {
            throw column.failure(expected: "the number of a group", found: "\(value)")
        }
        self.init(number)
    }
}

extension GroupTime: FieldValue {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(self) }
    public init(from reader: inout ByteReader) throws { self = try reader.groupTime() }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: rawValue) }
    public init(column: inout some ColumnReader) throws { self.init(try column.integer()) }
}

extension Bool: FieldValue {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(self) }
    public init(from reader: inout ByteReader) throws { self = try reader.bool() }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: self ? 1 : 0) }
    public init(column: inout some ColumnReader) throws { self = try column.integer() != 0 }
}

extension String: FieldValue {
    public static var columnType: ColumnType { .text }
    public var heldBytes: Int { utf8.count }
    public func write(to writer: inout ByteWriter) { writer.write(self) }
    public init(from reader: inout ByteReader) throws { self = try reader.string() }
    public func write(column: inout some ColumnWriter) throws { try column.write(text: self) }
    public init(column: inout some ColumnReader) throws { self = try column.text() }
}

extension Optional: BinaryCodable where Wrapped: BinaryCodable {
    public static var shape: [FieldShape]? { Wrapped.shape }

    public func write(to writer: inout ByteWriter) {
        writer.write(self != nil)
        self?.write(to: &writer)
    }

    public init(from reader: inout ByteReader) throws {
        self = try reader.bool() ? Wrapped(from: &reader) : nil
    }
}

extension Optional: FieldValue where Wrapped: FieldValue {
    public static var columnType: ColumnType { Wrapped.columnType }
    public static var isOptional: Bool { true }
    public var heldBytes: Int { self?.heldBytes ?? 0 }

    public func write(column: inout some ColumnWriter) throws {
        if let self { try self.write(column: &column) } else { try column.writeNull() }
    }

    public init(column: inout some ColumnReader) throws {
        self = column.passNull() ? nil : try Wrapped(column: &column)
    }
}

// MARK: Kinds of values

/// An enumeration that is stored as its number.
public protocol NumberedWord: FieldValue, RawRepresentable where RawValue == UInt8 {}

extension NumberedWord {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(self.rawValue) }
    public init(from reader: inout ByteReader) throws { self = try reader.enumeration(Self.self) }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: Int64(self.rawValue)) }

    public init(column: inout some ColumnReader) throws {
        let value = try column.integer()
        guard let raw = UInt8(exactly: value), let word = Self(rawValue: raw) else {
            throw column.failure(expected: "a \(Self.self)", found: "\(value)")
        }
        self = word
    }
}

/// An enumeration that is stored as its name.
public protocol SpelledWord: FieldValue, RawRepresentable where RawValue == String {}

extension SpelledWord {
    public static var columnType: ColumnType { .text }
    public func write(to writer: inout ByteWriter) { writer.write(self.rawValue) }

    public init(from reader: inout ByteReader) throws {
        let text = try reader.string()
        guard let word = Self(rawValue: text) else {
            throw DecodingFailure("Expected a \(Self.self), but got \(text.prefix(64))")
        }
        self = word
    }

    public func write(column: inout some ColumnWriter) throws { try column.write(text: self.rawValue) }

    public init(column: inout some ColumnReader) throws {
        let text = try column.text()
        guard let word = Self(rawValue: text) else {
            throw column.failure(expected: "a \(Self.self)", found: "\(text.prefix(64))")
        }
        self = word
    }
}

/// A value that a table stores in its log encoding.
public protocol PackedValue: FieldValue {}

extension PackedValue {
    public static var columnType: ColumnType { .blob }

    public func write(column: inout some ColumnWriter) throws {
        var writer = ByteWriter()
        writer.writeVersioned { self.write(to: &$0) }
        try column.write(blob: writer.bytes)
    }

    public init(column: inout some ColumnReader) throws {
        var reader = ByteReader(try column.bytes())
        try reader.readLevel()
        self = try Self(from: &reader)
        guard reader.isAtEnd else {
            throw column.failure(expected: "the end of a \(Self.self)", found: "more bytes at byte \(reader.position)")
        }
    }
}
