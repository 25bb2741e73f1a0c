import Records
import SQLite

/// Extracts what a table in memory needs from a row: the values of some columns, and its size.
struct RowInspector: FieldVisitor, ColumnWriter {
    typealias Failure = Never

    /// By column; unwanted columns are null.
    private(set) var values: [IndexValue?]
    /// The row's heap allocations, in bytes.
    private(set) var heldBytes = 0
    private var wanted: UInt64 = 0
    private var column = 0

    init(columns: Int) { values = Array(repeating: nil, count: columns) }

    /// - Parameter wanted: a bit for each column.
    @inline(__always)
    mutating func begin(_ wanted: UInt64) {
        self.wanted = wanted
        column = 0
        heldBytes = 0
    }

    @inline(__always)
    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) {
        heldBytes &+= value.heldBytes
        if wanted >> UInt64(column) & 1 != 0 {
            // Cannot fail.
            do { try value.write(column: &self) } catch { preconditionFailure("\(error)") }
        }
        column += 1
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) { skip(bytes.count) }
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) { skip(bytes.count) }

    mutating func list(_ name: String, _ texts: inout [String]) {
        skip(texts.reduce(0) { $0 + MemoryLayout<String>.stride + $1.utf8.count })
    }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ list: inout [Value]) {
        skip(list.count * MemoryLayout<Value>.stride)
    }

    private mutating func skip(_ bytes: Int) {
        heldBytes &+= bytes
        column += 1
    }

    mutating func write(integer: Int64) { values[column] = .integer(integer) }
    mutating func write(text: String) { values[column] = .text(text) }
    mutating func writeNull() { values[column] = nil }
    mutating func write(textBytes: [UInt8]) { preconditionFailure("Expected an index of integers and texts") }
    mutating func write(blob: [UInt8]) { preconditionFailure("Expected an index of integers and texts") }
    mutating func write(list: [String]) { preconditionFailure("Expected an index of integers and texts") }
}

/// Hashes the columns of a record as `ContentTracker` does it once they are stored.
struct RecordHasher: ColumnVisitor {
    private var hasher: RowContentHasher

    /// - Parameter id: of the row that is to be visited.
    @inline(__always)
    init(_ layout: RowLayout, _ id: some RecordID) {
        hasher = RowContentHasher(layout, key: layout.hasRowID ? id.number : 0)
    }

    /// The visited row's contribution to the digest.
    func finish() -> ContentHash { hasher.finish() }

    mutating func write(integer: Int64) { hasher.add(integer) }
    mutating func writeNull() { hasher.addNull() }
    mutating func write(textBytes: [UInt8]) { textBytes.withUnsafeBytes { hasher.add($0, isText: true) } }
    mutating func write(blob: [UInt8]) { blob.withUnsafeBytes { hasher.add($0, isText: false) } }
    mutating func write(text: String) {
        var text = text
        text.withUTF8 { hasher.add(UnsafeRawBufferPointer($0), isText: true) }
    }
}

extension RecordID {
    /// The value of a key that is one integer.
    @inline(__always)
    var number: Int64 {
        var reader = NumberReader()
        // Cannot fail.
        do { try self.write(columns: &reader) } catch { preconditionFailure("\(error)") }
        return reader.number
    }
}

private struct NumberReader: ColumnWriter {
    var number: Int64 = 0

    mutating func write(integer: Int64) { number = integer }
    mutating func write(text: String) {}
    mutating func write(textBytes: [UInt8]) {}
    mutating func write(blob: [UInt8]) {}
    mutating func write(list: [String]) {}
    mutating func writeNull() {}
}
