import Records
import SQLite

/// The rows of a pack, with columns decoded on demand. Used by one thread.
final class PackedRows {
    private enum Column {
        case null
        case integers([Int64])
        /// Where each value begins and ends.
        case bytes([Range<Int32>])
    }

    let layout: PackedLayout
    let rowCount: Int
    private let bytes: [UInt8]
    /// Where each column's bytes are; nil for an added column that the pack lacks.
    private let places: [Range<Int>?]
    private var columns: [Column?]
    /// Where values are null; empty for a column without nulls.
    private var nulls: [[Bool]]
    private var byKey: [Int32]?
    private var byInstance: [Int32]?

    /// Its approximate size in memory.
    var byteCount: Int { bytes.count + rowCount * 8 * 6 }

    /// - Throws: `SQLiteError` for corrupt bytes, as do all methods that read them.
    init(_ bytes: [UInt8], _ layout: PackedLayout, rowCount: Int) throws {
        self.layout = layout
        self.bytes = bytes
        self.rowCount = rowCount
        let places = try Self.decoding {
            var reader = ByteReader(bytes)
            let count = try reader.unsigned()
            guard count == UInt64(rowCount) else {
                throw DecodingFailure("Expected \(rowCount) packed rows of \(layout.table.name), but got \(count)")
            }
            return try layout.columns.map { column -> Range<Int>? in
                if column.isAdded, reader.isAtEnd { return nil }
                let length = try reader.count()
                try reader.skip(length)
                return reader.position - length..<reader.position
            }
        }
        self.places = places
        self.columns = places.map { _ in nil }
        self.nulls = places.map { _ in [] }
    }

    // MARK: Columns

    private static func decoding<Result>(_ body: () throws -> Result) throws -> Result {
        do { return try body() } catch let failure as DecodingFailure {
            throw SQLiteError.damagedPack(failure.description)
        }
    }

    private func column(_ position: Int) throws -> Column {
        if let known = columns[position] { return known }
        let column = try Self.decoding { try read(position) }
        columns[position] = column
        return column
    }

    private func read(_ position: Int) throws -> Column {
        guard let place = places[position] else { return .null }
        var reader = ByteReader(bytes, in: place)
        let flags = PackedRowsWriter.Flags(rawValue: try reader.byte())
        guard flags.contains(.isBytes) == (layout.columns[position].type != .integer) else {
            throw DecodingFailure("Expected packed values of \(layout.columns[position]), but got others")
        }
        if flags.contains(.isNull) { return .null }
        if flags.contains(.hasNulls) {
            var isNull = [Bool](repeating: false, count: rowCount)
            var row = 0
            for _ in 0..<(try reader.count()) {
                row += try reader.place(below: rowCount - row)
                isNull[row] = true
            }
            nulls[position] = isNull
        }
        let count = flags.contains(.isConstant) ? min(rowCount, 1) : rowCount
        return flags.contains(.isBytes) ? try readBytes(&reader, count) : try readIntegers(&reader, count)
    }

    private func readIntegers(_ reader: inout ByteReader, _ count: Int) throws -> Column {
        var numbers: [Int64] = []
        numbers.reserveCapacity(rowCount)
        var last: Int64 = 0
        for _ in 0..<count {
            last &+= try reader.int64()
            numbers.append(last)
        }
        while numbers.count < rowCount { numbers.append(last) }
        return .integers(numbers)
    }

    private func readBytes(_ reader: inout ByteReader, _ count: Int) throws -> Column {
        var ranges: [Range<Int32>] = []
        ranges.reserveCapacity(rowCount)
        var end: Int32 = 0
        for _ in 0..<count {
            let code = try reader.place(below: bytes.count + 1)
            if code == 0, let last = ranges.last {
                ranges.append(last)
            } else {
                // The first one may be null, and then has no bytes.
                let length = Int32(max(code - 1, 0))
                guard length <= Int32(clamping: bytes.count) - end else {
                    throw DecodingFailure("Expected \(bytes.count) packed bytes at most, but got more")
                }
                ranges.append(end..<end + length)
                end += length
            }
        }
        let begin = Int32(clamping: reader.position)
        guard reader.remaining == Int(end) else {
            throw DecodingFailure("Expected \(end) bytes of packed values, but got \(reader.remaining)")
        }
        ranges = ranges.map { $0.lowerBound + begin..<$0.upperBound + begin }
        if let last = ranges.last { while ranges.count < rowCount { ranges.append(last) } }
        return .bytes(ranges)
    }

    // MARK: Rows

    /// The value of a column in a row; nil for null.
    func cell(_ position: Int, of row: Int) throws -> PackedCell? {
        let column = try column(position)
        if !nulls[position].isEmpty, nulls[position][row] { return nil }
        switch column {
        case .null: return nil
        case .integers(let numbers): return .integer(numbers[row])
        case .bytes(let ranges): return .bytes(bytes[Int(ranges[row].lowerBound)..<Int(ranges[row].upperBound)])
        }
    }

    func give(_ position: Int, of row: Int, to result: ColumnResult) throws {
        switch try cell(position, of: row) {
        case nil: return
        case .integer(let number): result.set(number)
        case .bytes(let bytes):
            bytes.withUnsafeBytes {
                if layout.columns[position].type == .text { result.set(text: $0) } else { result.set(blob: $0) }
            }
        }
    }

    /// - Parameter position: of a column without nulls.
    func integers(_ position: Int) throws -> [Int64] {
        guard case .integers(let numbers) = try column(position) else {
            throw SQLiteError.damagedPack("Expected integers in \(layout.columns[position].name), but got none")
        }
        return numbers
    }

    /// The rows in the order of their keys.
    func rowsByKey() throws -> [Int32] {
        if let byKey { return byKey }
        let rows = try order(by: layout.keyColumn)
        byKey = rows
        return rows
    }

    private func order(by position: Int) throws -> [Int32] {
        let numbers = try integers(position)
        let rows = (0..<Int32(rowCount)).map { $0 }
        let isOrdered = zip(numbers, numbers.dropFirst()).allSatisfy { $0 <= $1 }
        return isOrdered ? rows : rows.sorted { (numbers[Int($0)], $0) < (numbers[Int($1)], $1) }
    }

    func row(withKey key: Int64) throws -> Int? {
        let numbers = try integers(layout.keyColumn)
        let rows = try rowsByKey()
        let place = rows.firstPlace { numbers[Int($0)] >= key }
        return place < rows.count && numbers[Int(rows[place])] == key ? Int(rows[place]) : nil
    }

    func rows(ofInstance key: Int64) throws -> [Int32] {
        let numbers = try integers(layout.instanceColumn)
        if byInstance == nil { byInstance = try order(by: layout.instanceColumn) }
        let rows = byInstance ?? []
        let first = rows.firstPlace { numbers[Int($0)] >= key }
        return Array(rows[first...].prefix { numbers[Int($0)] == key })
    }

    /// The same rows without those of some instances.
    func without(_ instances: Set<Int64>) throws -> PackedRowsWriter {
        let owners = try integers(layout.instanceColumn)
        var writer = PackedRowsWriter(layout)
        for row in 0..<rowCount where !instances.contains(owners[row]) {
            for position in layout.columns.indices {
                switch try cell(position, of: row) {
                case nil: writer.writeNull()
                case .integer(let number): writer.write(integer: number)
                case .bytes(let bytes): writer.write(blob: Array(bytes))
                }
            }
        }
        return writer
    }
}

extension Array {
    /// Binary search for the first element that meets a condition, which all later ones must meet too.
    func firstPlace(_ isFulfilled: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isFulfilled(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

extension ByteReader {
    /// A number below a limit.
    fileprivate mutating func place(below limit: Int) throws -> Int {
        let value = try unsigned()
        guard value < UInt64(limit) else {
            throw DecodingFailure("Expected a number below \(limit), but got \(value) at byte \(position)")
        }
        return Int(value)
    }
}
