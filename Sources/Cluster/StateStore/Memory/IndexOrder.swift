import Records

/// The order of an index, or of a table's key, for rows in memory.
struct IndexOrder {
    /// The parts of an index that a scan's prefix does not fix.
    enum OpenPart {
        case none
        case integer(Int)
        case many
    }

    private struct Part {
        var column: Int
        var isInteger: Bool
        var isOptional: Bool
        var isDescending: Bool
    }

    private indirect enum Condition {
        case equals(Int, Int64)
        case isOneOf(Int, [Int64])
        case isBelow(Int, Int64)
        case isPresent(Int)
        case isAbsent(Int)
        case both(Condition, Condition)
    }

    /// The parts of the index, then the remaining columns of the key.
    private let parts: [Part]
    private let declaredCount: Int
    private let condition: Condition?
    /// The columns whose values are needed, a bit for each.
    let columns: UInt64
    /// The columns of a unique index.
    let uniqueColumns: UInt64
    /// The leading columns that hold increasing integers: one, or those of keys older than the row.
    let rising: [Int]

    /// - Parameter index: nil for the key's order.
    init(_ index: Index?, of table: Table, _ columns: [Column]) {
        let place = Self.places(of: columns, table)
        func part(_ name: String, isDescending: Bool) -> Part {
            let column = place(name)
            return Part(
                column: column,
                isInteger: columns[column].type == .integer,
                isOptional: columns[column].isOptional,
                isDescending: isDescending
            )
        }
        func compiled(_ condition: Index.Condition) -> Condition {
            switch condition {
            case .equals(let name, let value): .equals(place(name), value)
            case .isOneOf(let name, let values): .isOneOf(place(name), values)
            case .isBelow(let name, let value): .isBelow(place(name), value)
            case .isPresent(let name): .isPresent(place(name))
            case .isAbsent(let name): .isAbsent(place(name))
            case .both(let one, let other): .both(compiled(one), compiled(other))
            }
        }
        func bits(_ places: [Int]) -> UInt64 { places.reduce(0) { $0 | 1 << UInt64($1) } }
        let declared = index?.parts ?? []
        let rest = table.key.filter { name in !declared.contains { $0.column == name } }
        parts =
            declared.map { part($0.column, isDescending: $0.isDescending) }
            + rest.map { part($0, isDescending: false) }
        declaredCount = declared.count
        condition = index?.condition.map(compiled)
        self.columns = bits(parts.map(\.column) + (index?.condition?.columns ?? []).map(place))
        uniqueColumns = index?.isUnique ?? false ? bits(parts.prefix(declared.count).map(\.column)) : 0
        rising = parts.prefix(max(1, index?.olderParts ?? 0))
            .prefix { $0.isInteger && !$0.isDescending }.map(\.column)
    }

    private static func places(of columns: [Column], _ table: Table) -> (String) -> Int {
        { name in
            guard let place = columns.firstIndex(where: { $0.name == name }) else {
                preconditionFailure("Expected a column \(name) of \(table.name), but there is none")
            }
            return place
        }
    }

    /// The sort key of a row with these values, by column; nil if the index excludes the row.
    @inline(__always)
    func key(_ values: [IndexValue?]) -> IndexKey? {
        if let condition, !Self.holds(condition, values) { return nil }
        var writer = IndexKeyWriter()
        for part in parts { Self.write(values[part.column], part, to: &writer) }
        return writer.key
    }

    /// The parts left open by a scan that fixes the first `count`. Only a single integer part allows resuming after a
    /// row with one comparison.
    func openPart(behind count: Int) -> OpenPart {
        guard count < declaredCount else { return .none }
        let part = parts[count]
        guard count == declaredCount - 1, part.isInteger, !(part.isOptional && part.isDescending) else { return .many }
        return .integer(part.column)
    }

    /// The values of the index's own parts; nil if one of them is null.
    func declaredValues(_ values: [IndexValue?]) -> [IndexValue]? {
        var found: [IndexValue] = []
        for part in parts.prefix(declaredCount) {
            guard let value = values[part.column] else { return nil }
            found.append(value)
        }
        return found
    }

    @inline(__always)
    private static func write(_ value: IndexValue?, _ part: Part, to writer: inout IndexKeyWriter) {
        if part.isOptional { writer.write(isPresent: value != nil, isDescending: part.isDescending) }
        switch value {
        case .integer(let number): writer.write(number, isDescending: part.isDescending)
        case .text(let text): writer.write(text, isDescending: part.isDescending)
        case nil: break
        }
    }

    private static func holds(_ condition: Condition, _ values: [IndexValue?]) -> Bool {
        switch condition {
        case .equals(let column, let value): return values[column] == .integer(value)
        case .isOneOf(let column, let wanted):
            guard case .integer(let number) = values[column] else { return false }
            return wanted.contains(number)
        case .isBelow(let column, let bound):
            guard case .integer(let number) = values[column] else { return false }
            return number < bound
        case .isPresent(let column): return values[column] != nil
        case .isAbsent(let column): return values[column] == nil
        case .both(let one, let other): return holds(one, values) && holds(other, values)
        }
    }

    /// The sort keys of all rows with this number in the first column.
    @inline(__always)
    func range(of first: Int64) -> ClosedRange<IndexKey> {
        var writer = IndexKeyWriter()
        Self.write(.integer(first), parts[0], to: &writer)
        return writer.key...writer.last
    }

    /// The range of sort keys that a scan covers; nil if it is empty.
    ///
    /// - Parameter followsPrefix: for each column of the key, whether the scan leaves it open (`RecordSQL`).
    func range<Element: Record>(of scan: Scan<Element>, followsPrefix: [Bool]) -> ClosedRange<IndexKey>? {
        var lower = IndexKeyWriter()
        for (value, part) in zip(scan.prefix, parts) { Self.write(value, part, to: &lower) }
        var upper = lower
        var first = lower.key
        if let through = scan.through {
            let part = parts[scan.prefix.count]
            precondition(!part.isDescending && scan.after == nil, "Expected a bound of a part that rises")
            Self.write(.integer(through), part, to: &upper)
            // Null is not below any bound.
            if part.isOptional { lower.write(isPresent: true, isDescending: false) }
            first = lower.key
        }
        if let after = scan.after {
            var key = KeyWriter(writer: lower, isWanted: followsPrefix)
            key.write(after)
            first = key.writer.last
        }
        let last = upper.last
        return first <= last ? first...last : nil
    }
}

/// Encodes the selected columns of an id.
private struct KeyWriter: ColumnWriter {
    var writer: IndexKeyWriter
    let isWanted: [Bool]
    private var position = 0

    init(writer: IndexKeyWriter, isWanted: [Bool]) {
        self.writer = writer
        self.isWanted = isWanted
    }

    mutating func write(_ id: some RecordID) {
        // Cannot fail.
        do { try id.write(columns: &self) } catch { preconditionFailure("\(error)") }
    }

    private mutating func next() -> Bool {
        position += 1
        return isWanted[position - 1]
    }

    mutating func write(integer: Int64) { if next() { writer.write(integer, isDescending: false) } }
    mutating func write(text: String) { if next() { writer.write(text, isDescending: false) } }
    mutating func write(textBytes: [UInt8]) { preconditionFailure("Expected a key of integers and texts") }
    mutating func write(blob: [UInt8]) { preconditionFailure("Expected a key of integers and texts") }
    mutating func write(list: [String]) { preconditionFailure("Expected a key of integers and texts") }
    mutating func writeNull() { preconditionFailure("Expected a key without null") }
}

extension Index.Condition {
    fileprivate var columns: [String] {
        switch self {
        case .equals(let column, _), .isOneOf(let column, _), .isBelow(let column, _), .isPresent(let column),
            .isAbsent(let column):
            [column]
        case .both(let one, let other): one.columns + other.columns
        }
    }
}
