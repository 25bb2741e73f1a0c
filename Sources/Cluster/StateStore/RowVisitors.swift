import Records
import SQLite

extension ParameterWriter: ColumnWriter {
    mutating func write(integer: Int64) throws { try write(integer) }
    mutating func write(text: String) throws { try write(text) }
    mutating func write(textBytes: [UInt8]) throws { try write(textBytes) }
    mutating func write(blob: [UInt8]) throws { try write(blob) }
    mutating func write(list: [String]) throws { try write(StringList.encode(list)) }
    mutating func writeNull() throws { try write(nil as Int64?) }
}

extension RowReader: ColumnReader {
    mutating func integer() -> Int64 { int64() }
    mutating func list() throws -> [String] { try StringList.decode(bytes()) }
    func failure(expected: String, found: String) -> any Error { invalid(expected, found) }
}

/// Binds a record's fields, or those that are wanted, to the parameters of a statement.
struct RowBinder: FieldVisitor {
    typealias Failure = any Error

    var parameters: ParameterWriter
    /// A bit for each field, in their order.
    var wanted = UInt64.max

    @inline(__always)
    private mutating func isWanted() -> Bool {
        defer { wanted >>= 1 }
        return wanted & 1 != 0
    }

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) throws {
        if isWanted() { try value.write(column: &parameters) }
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) throws {
        if isWanted() { try parameters.write(textBytes: bytes) }
    }

    mutating func blob(_ name: String, _ bytes: inout [UInt8]) throws {
        if isWanted() { try parameters.write(blob: bytes) }
    }

    mutating func list(_ name: String, _ texts: inout [String]) throws {
        if isWanted() { try parameters.write(list: texts) }
    }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) throws {
        if isWanted() { try parameters.write(blob: ColumnValue.packed(values)) }
    }
}

extension Record {
    /// Runs a statement that inserts the fields, in their order.
    ///
    /// - Parameter columns: a bit for each that the table has (`RecordSQL.storedMask`).
    @inline(__always)
    func insert(by statement: Statement, columns: UInt64) throws {
        var row = self
        var binder = RowBinder(parameters: ParameterWriter(statement), wanted: columns)
        try row.fields(&binder)
        try binder.parameters.run()
    }
}

/// Binds those columns of a key that are wanted.
struct KeyBinder: ColumnWriter {
    var parameters: ParameterWriter
    let isWanted: [Bool]
    private var position = 0

    init(parameters: ParameterWriter, isWanted: [Bool]) {
        self.parameters = parameters
        self.isWanted = isWanted
    }

    private mutating func next() -> Bool {
        position += 1
        return isWanted[position - 1]
    }

    mutating func write(integer: Int64) throws { if next() { try parameters.write(integer: integer) } }
    mutating func write(text: String) throws { if next() { try parameters.write(text: text) } }
    mutating func write(textBytes: [UInt8]) throws { if next() { try parameters.write(textBytes: textBytes) } }
    mutating func write(blob: [UInt8]) throws { if next() { try parameters.write(blob: blob) } }
    mutating func write(list: [String]) throws { if next() { try parameters.write(list: list) } }
    mutating func writeNull() throws { if next() { try parameters.writeNull() } }
}

/// Fills a record's fields from the columns of a row.
struct RowFiller: FieldVisitor {
    typealias Failure = any Error

    var row: RowReader

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) throws {
        value = try Value(column: &row)
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) throws { bytes = row.bytes() }
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) throws { bytes = row.bytes() }
    mutating func list(_ name: String, _ texts: inout [String]) throws { texts = try row.list() }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) throws {
        var reader = ByteReader(row.bytes())
        try reader.readLevel()
        values = try reader.list { try Value(from: &$0) }
        guard reader.isAtEnd else { throw row.invalid("the end of \(name)", "more bytes at byte \(reader.position)") }
    }
}

/// What a column of a row holds.
enum ColumnValue: Equatable {
    case null
    case integer(Int64)
    case text(String)
    case textBytes([UInt8])
    case blob([UInt8])

    static func packed(_ values: [some BinaryCodable]) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeVersioned { $0.write(list: values) }
        return writer.bytes
    }
}

/// Visits the fields of a record as the columns of a row. Cannot fail.
protocol ColumnVisitor: FieldVisitor, ColumnWriter where Failure == Never {}

extension ColumnVisitor {
    @inline(__always)
    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) {
        take { try value.write(column: &$0) }
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) { take { try $0.write(textBytes: bytes) } }
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) { take { try $0.write(blob: bytes) } }
    mutating func list(_ name: String, _ texts: inout [String]) { take { try $0.write(list: texts) } }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ list: inout [Value]) {
        take { try $0.write(blob: ColumnValue.packed(list)) }
    }

    mutating func write(list: [String]) throws { try write(text: StringList.encode(list)) }

    @inline(__always)
    private mutating func take(_ write: (inout Self) throws -> Void) {
        do { try write(&self) } catch { preconditionFailure("\(error)") }
    }
}

/// Collects the columns of a record, for another to be compared with them.
struct ValueCollector: ColumnVisitor {
    private(set) var values: [ColumnValue] = []

    init() { values.reserveCapacity(32) }

    mutating func clear() { values.removeAll(keepingCapacity: true) }

    mutating func write(integer: Int64) { values.append(.integer(integer)) }
    mutating func write(text: String) { values.append(.text(text)) }
    mutating func write(textBytes: [UInt8]) { values.append(.textBytes(textBytes)) }
    mutating func write(blob: [UInt8]) { values.append(.blob(blob)) }
    mutating func writeNull() { values.append(.null) }
}

/// Compares the columns of a record with those of another.
struct ValueComparer: ColumnVisitor {
    let before: [ColumnValue]
    private var position = 0
    /// A bit for each column that differs, in their order.
    private(set) var changed: UInt64 = 0

    init(before: [ColumnValue]) { self.before = before }

    @inline(__always)
    private mutating func compare(_ isSame: (ColumnValue) -> Bool) {
        if !isSame(before[position]) { changed |= 1 << UInt64(position) }
        position += 1
    }

    mutating func write(integer: Int64) {
        compare { if case .integer(let value) = $0 { value == integer } else { false } }
    }

    mutating func write(text: String) {
        compare { if case .text(let value) = $0 { value.hasSameBytes(as: text) } else { false } }
    }

    mutating func write(textBytes: [UInt8]) {
        compare { if case .textBytes(let value) = $0 { value == textBytes } else { false } }
    }

    mutating func write(blob: [UInt8]) {
        compare { if case .blob(let value) = $0 { value == blob } else { false } }
    }

    mutating func writeNull() {
        compare { if case .null = $0 { true } else { false } }
    }
}
