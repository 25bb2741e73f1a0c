import Basics
import SQLite
import StateMachine

/// Binds the parameters of a statement one after the other. Every parameter is bound again before each run, because
/// SQLite keeps the values of the run before.
struct ParameterWriter {
    private let statement: Statement
    private(set) var index: Int32 = 0
    /// The total size of the bound texts and blobs.
    private(set) var bytes = 0

    @inline(__always)
    init(_ statement: Statement) { self.statement = statement }

    @inline(__always)
    private mutating func next() -> Int32 {
        index += 1
        return index
    }

    @inline(__always)
    mutating func write(_ value: Int64) throws { try statement.bind(next(), value) }
    @inline(__always)
    mutating func write(_ value: Int64?) throws { try statement.bind(next(), value) }
    @inline(__always)
    mutating func write(_ value: Key) throws { try write(value.rawValue) }
    @inline(__always)
    mutating func write(_ value: GroupTime) throws { try write(value.rawValue) }
    @inline(__always)
    mutating func write(_ value: some RawRepresentable<UInt8>) throws { try write(Int64(value.rawValue)) }
    @inline(__always)
    mutating func write(_ value: String) throws {
        bytes += value.utf8.count
        try statement.bind(next(), value)
    }

    mutating func write(_ value: [UInt8]) throws {
        bytes += value.count
        try statement.bind(next(), value)
    }

    @inline(__always)
    func run() throws { try statement.run() }

    /// The first row, if there is one.
    @inline(__always)
    func first<Value>(_ read: (inout RowReader) throws -> Value) throws -> Value? {
        defer { statement.reset() }
        guard try statement.step() else { return nil }
        var row = RowReader(statement)
        return try read(&row)
    }

    func rows<Value>(_ read: (inout RowReader) throws -> Value) throws -> [Value] {
        var result: [Value] = []
        _ = try visitRows { row in
            result.append(try read(&row))
            return true
        }
        return result
    }

    /// Visits the rows until `take` returns false.
    ///
    /// - Returns: whether all rows were visited.
    func visitRows(_ take: (inout RowReader) throws -> Bool) throws -> Bool {
        defer { statement.reset() }
        while try statement.step() {
            var row = RowReader(statement)
            if try !take(&row) { return false }
        }
        return true
    }
}

/// Reads the columns of a statement's current row one after the other.
struct RowReader {
    private let statement: Statement
    private var column: Int32 = -1
    /// The total size of the texts and blobs read.
    private(set) var bytesRead = 0

    @inline(__always)
    init(_ statement: Statement) { self.statement = statement }

    @inline(__always)
    private mutating func next() -> Int32 {
        column += 1
        return column
    }

    @inline(__always)
    mutating func int64() -> Int64 { statement.int64(next()) }

    /// The value of any column.
    func int64(at column: Int32) -> Int64 { statement.int64(column) }
    func isNull(at column: Int32) -> Bool { statement.isNull(column) }

    @inline(__always)
    mutating func key() -> Key { Key(int64()) }
    @inline(__always)
    mutating func groupTime() -> GroupTime { GroupTime(int64()) }
    @inline(__always)
    mutating func text() -> String {
        let text = statement.text(next())
        bytesRead += text.utf8.count
        return text
    }

    @inline(__always)
    mutating func bytes() -> [UInt8] {
        let bytes = statement.blob(next())
        bytesRead += bytes.count
        return bytes
    }

    mutating func passNull() -> Bool {
        guard statement.isNull(column + 1) else { return false }
        column += 1
        return true
    }

    mutating func unsigned() throws -> UInt64 {
        let value = int64()
        guard let result = UInt64(exactly: value) else { throw invalid("a number from 0", value) }
        return result
    }

    func invalid(_ expected: String, _ found: some CustomStringConvertible) -> StateStoreError {
        StateStoreError(.invalidRow, "Column \(column) has \(found) instead of \(expected) in: \(statement.sql)")
    }
}
