import Records

extension Record {
    /// About the size of its stored form, found without encoding it.
    var approximateByteCount: Int {
        var (copy, size) = (self, RecordSize())
        copy.fields(&size)
        return size.bytes
    }
}

private struct RecordSize: FieldVisitor {
    typealias Failure = Never

    var bytes = 0

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) { add(value.heldBytes) }
    mutating func text(_ name: String, _ bytes: inout [UInt8]) { add(bytes.count) }
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) { add(bytes.count) }
    mutating func list(_ name: String, _ texts: inout [String]) { add(texts.reduce(0) { $0 + 1 + $1.utf8.count }) }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) {
        add(values.count * MemoryLayout<Value>.stride)
    }

    /// Each field has a number or a length besides.
    private mutating func add(_ count: Int) { bytes += 8 + count }
}
