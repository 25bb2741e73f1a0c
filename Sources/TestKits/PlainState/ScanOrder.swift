import Records

/// A column value in table order: null, then numbers, then texts by their bytes.
enum PlainValue: Hashable, Comparable {
    case null
    case integer(Int64)
    case text([UInt8])
    /// A value that no index contains.
    case other

    init(_ value: IndexValue) {
        switch value {
        case .integer(let number): self = .integer(number)
        case .text(let text): self = .text(Array(text.utf8))
        }
    }

    static func < (left: PlainValue, right: PlainValue) -> Bool {
        switch (left, right) {
        case (.integer(let left), .integer(let right)): left < right
        case (.text(let left), .text(let right)): left.lexicographicallyPrecedes(right)
        case (.null, let right): right != .null
        default: false
        }
    }
}

struct ColumnValues {
    private let values: [String: PlainValue]

    init(of row: some Record) {
        var (row, collector) = (row, ValueCollector())
        row.fields(&collector)
        values = collector.values
    }

    subscript(column: String) -> PlainValue { values[column] ?? .other }
}

struct ScanOrder<Element: Record> {
    private let scan: Scan<Element>
    private let parts: [Index.Part]
    /// The key columns that are not in the index; they break ties.
    private let rest: [String]
    /// The values of those columns after which the scan starts.
    private let after: [PlainValue]?

    init(_ scan: Scan<Element>) {
        let parts = scan.index?.parts ?? []
        self.scan = scan
        self.parts = parts
        rest = Element.table.key.filter { name in !parts.contains { $0.column == name } }
        after = scan.after.map { id in
            var collector = ValueCollector()
            // Nothing here fails.
            do { try id.write(columns: &collector) } catch { preconditionFailure("\(error)") }
            return zip(Element.table.key, collector.written).filter { name, _ in
                !parts.contains { $0.column == name }
            }.map(\.1)
        }
    }

    func has(_ values: ColumnValues) -> Bool {
        for (value, part) in zip(scan.prefix, parts) where values[part.column] != PlainValue(value) { return false }
        if let through = scan.through {
            guard case .integer(let number) = values[parts[scan.prefix.count].column], number <= through else {
                return false
            }
        }
        if let after {
            let key = rest.map { values[$0] }
            guard let (before, behind) = zip(after, key).first(where: { $0 != $1 }), before < behind else {
                return false
            }
        }
        return scan.index?.condition.map { Self.holds($0, values) } ?? true
    }

    func precedes(_ left: ColumnValues, _ right: ColumnValues) -> Bool {
        for part in parts where left[part.column] != right[part.column] {
            return (left[part.column] < right[part.column]) != (part.isDescending != scan.isReversed)
        }
        for column in rest where left[column] != right[column] {
            return (left[column] < right[column]) != scan.isReversed
        }
        return false
    }

    private static func holds(_ condition: Index.Condition, _ values: ColumnValues) -> Bool {
        switch condition {
        case .equals(let column, let value): return values[column] == .integer(value)
        case .isOneOf(let column, let wanted): return wanted.contains { values[column] == .integer($0) }
        case .isBelow(let column, let bound):
            guard case .integer(let number) = values[column] else { return false }
            return number < bound
        case .isPresent(let column): return values[column] != .null
        case .isAbsent(let column): return values[column] == .null
        case .both(let one, let other): return holds(one, values) && holds(other, values)
        }
    }
}

/// Collects a row's column values.
private struct ValueCollector: FieldVisitor, ColumnWriter {
    typealias Failure = Never

    var values: [String: PlainValue] = [:]
    var written: [PlainValue] = []

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) {
        // Nothing here fails.
        do { try value.write(column: &self) } catch { preconditionFailure("\(error)") }
        values[name] = written.last
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) {}
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) {}
    mutating func list(_ name: String, _ texts: inout [String]) {}
    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) {}

    mutating func write(integer: Int64) { written.append(.integer(integer)) }
    mutating func write(text: String) { written.append(.text(Array(text.utf8))) }
    mutating func write(textBytes: [UInt8]) { written.append(.other) }
    mutating func write(blob: [UInt8]) { written.append(.other) }
    mutating func write(list: [String]) { written.append(.other) }
    mutating func writeNull() { written.append(.null) }
}
