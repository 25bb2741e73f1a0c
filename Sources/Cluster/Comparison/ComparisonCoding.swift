package import Records
import StateMachine

extension ComparisonQuestion: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .prepare: writer.write(UInt8(0))
        case .check: writer.write(UInt8(1))
        case .sums: writer.write(UInt8(2))
        case .ranges(let table):
            writer.write(UInt8(3))
            writer.write(table)
        case .rows(let table, let ranges, let limit):
            writer.write(UInt8(4))
            writer.write(table)
            writer.write(UInt64(ranges.count))
            for range in ranges { writer.write(UInt64(range)) }
            writer.write(limit)
        case .values(let table, let keys):
            writer.write(UInt8(5))
            writer.write(table)
            writer.writeList(keys)
        case .finish: writer.write(UInt8(6))
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .prepare
        case 1: self = .check
        case 2: self = .sums
        case 3: self = .ranges(table: try reader.string())
        case 4:
            self = .rows(
                table: try reader.string(),
                ranges: try reader.list { reader in
                    let number = try reader.unsigned()
                    guard let range = UInt16(exactly: number) else {
                        throw DecodingFailure("Expected a range up to \(UInt16.max), but got \(number)")
                    }
                    return range
                },
                limit: try reader.int()
            )
        case 5: self = .values(table: try reader.string(), keys: try reader.list { try RowKey(from: &$0) })
        case 6: self = .finish
        case let other: throw DecodingFailure("Unknown kind of question: \(other)")
        }
    }
}

extension ComparisonAnswer: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .taken: writer.write(UInt8(0))
        case .waiting: writer.write(UInt8(1))
        case .reading(let rows):
            writer.write(UInt8(2))
            writer.write(rows)
        case .sums(let sums):
            writer.write(UInt8(3))
            sums.write(to: &writer)
        case .ranges(let parts):
            writer.write(UInt8(4))
            writer.writeList(parts)
        case .rows(let rows, let isComplete):
            writer.write(UInt8(5))
            writer.writeList(rows)
            writer.write(isComplete)
        case .values(let values):
            writer.write(UInt8(6))
            values.write(to: &writer)
        case .failed(let reason):
            writer.write(UInt8(7))
            writer.write(reason)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .taken
        case 1: self = .waiting
        case 2: self = .reading(rows: try reader.unsigned())
        case 3: self = .sums(try StateChecksums(from: &reader))
        case 4: self = .ranges(try reader.list { try PartChecksum(from: &$0) })
        case 5: self = .rows(try reader.list { try RowChecksum(from: &$0) }, isComplete: try reader.bool())
        case 6: self = .values(try RowValues(from: &reader))
        case 7: self = .failed(try reader.string())
        case let other: throw DecodingFailure("Unknown kind of answer: \(other)")
        }
    }
}

extension RowKey: BinaryCodable {
    package func write(to writer: inout ByteWriter) { writer.writeList(values) }
    package init(from reader: inout ByteReader) throws { values = try reader.list { try StoredValue(from: &$0) } }
}

extension PartChecksum: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(rows)
        sum.write(to: &writer)
    }

    package init(from reader: inout ByteReader) throws {
        rows = try reader.unsigned()
        sum = try StateDigest(from: &reader)
    }
}

extension StateChecksums: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(index)
        writer.write(isKept)
        ended.write(to: &writer)
        writer.write(UInt64(tables.count))
        for table in tables {
            writer.write(table.name)
            table.part.write(to: &writer)
        }
    }

    package init(from reader: inout ByteReader) throws {
        index = try reader.logIndex()
        isKept = try reader.bool()
        ended = try StateDigest(from: &reader)
        tables = try reader.list { Table(name: try $0.string(), part: try PartChecksum(from: &$0)) }
    }
}

extension RowChecksum: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        key.write(to: &writer)
        sum.write(to: &writer)
    }

    package init(from reader: inout ByteReader) throws {
        key = try RowKey(from: &reader)
        sum = try StateDigest(from: &reader)
    }
}

extension FieldValue: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(text)
        sum.write(to: &writer)
    }

    package init(from reader: inout ByteReader) throws {
        text = try reader.string()
        sum = try StateDigest(from: &reader)
    }
}

extension RowValues: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(columns)
        writer.write(UInt64(rows.count))
        for row in rows { writer.write(row) { $0.writeList($1) } }
    }

    package init(from reader: inout ByteReader) throws {
        columns = try reader.strings()
        rows = try reader.list { try $0.optional { try $0.list { try FieldValue(from: &$0) } } }
    }
}

extension ByteWriter {
    fileprivate mutating func writeList(_ items: [some BinaryCodable]) {
        write(UInt64(items.count))
        for item in items { item.write(to: &self) }
    }
}
