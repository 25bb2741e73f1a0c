/// Reads a file of `ParquetWriter` whose fields are not nested. It is no reader for the files of other programs.
package struct ParquetFile: Sendable {
    private let bytes: [UInt8]
    private let groups: [Thrift]

    /// - Throws: `ParquetFailure`, like the other methods.
    package init(_ bytes: [UInt8]) throws {
        guard bytes.count >= 12, bytes.suffix(4).elementsEqual(Format.magic) else {
            throw ParquetFailure("it does not end like a Parquet file")
        }
        var input = ByteCursor(bytes, at: bytes.count - 8)
        input = ByteCursor(bytes, at: bytes.count - 8 - Int(try input.littleEndian(4)))
        let footer = try Thrift(from: &input)
        (self.bytes, groups) = (bytes, footer[4]?.items ?? [])
        let counts = groups.map { $0[3]?.integer ?? 0 }
        guard counts.allSatisfy((1...Format.groupRows).contains), counts.reduce(0, +) == footer[3]?.integer else {
            throw ParquetFailure("its row groups do not add up")
        }
        let names = footer[2]?.items.dropFirst().map { $0[4]?.text }
        guard groups.allSatisfy({ $0[1]?.items.map { $0[3]?[3]?.items.first?.text } == names }) else {
            throw ParquetFailure("its columns do not match its schema")
        }
    }

    package var groupCount: Int { groups.count }

    /// The values of some fields in one row group. A field that the file lacks is null in every row.
    package func read(_ fields: [ParquetField], group: Int) throws -> [ColumnValues] {
        let (chunks, count) = (groups[group][1]?.items.compactMap { $0[3] } ?? [], groups[group][3]?.integer ?? 0)
        return try fields.map { field in
            guard let chunk = chunks.first(where: { $0[3]?.items.first?.text == field.name }) else {
                var column = ColumnValues()
                for _ in 0..<count { column.appendNull() }
                return column
            }
            guard chunk[1]?.integer == field.kind.physicalType, chunk[4]?.integer == Format.zstd else {
                throw ParquetFailure("the column '\(field.name)' has another type or compression")
            }
            return try read(chunk, count: count, kind: field.kind)
        }
    }

    private func read(_ chunk: Thrift, count: Int, kind: ParquetField.Kind) throws -> ColumnValues {
        var input = ByteCursor(bytes, at: chunk[11]?.integer ?? chunk[9]?.integer ?? -1)
        var (header, page) = try Page.read(from: &input)
        var entries: ColumnValues?
        if header[1]?.integer == Format.dictionaryPage {
            entries = try Self.read(plain: header[7]?[1]?.integer ?? 0, kind, from: &page)
            (header, page) = try Page.read(from: &input)
        }
        guard header[5]?[1]?.integer == count,
            header[5]?[2]?.integer == (entries == nil ? Format.plain : Format.dictionaryIndexes)
        else { throw ParquetFailure("a page has another size or encoding") }
        var encoded = ByteCursor(Array(try page.take(Int(try page.littleEndian(4)))))
        let levels = try RunLengths.read(count, width: 1, from: &encoded)
        let present = levels.count { $0 != 0 }
        let values = try entries ?? Self.read(plain: present, kind, from: &page)
        if entries == nil, present == count { return values }
        let indexes =
            entries == nil
            ? Array(0..<UInt32(present)) : try RunLengths.read(present, width: Int(try page.byte()), from: &page)
        guard indexes.allSatisfy({ $0 < values.count }) else { throw ParquetFailure("an index is out of range") }
        var (column, next, isText) = (ColumnValues(), 0, kind == .text)
        for level in levels {
            if level == 0 {
                column.appendNull()
            } else {
                column.append(row: Int(indexes[next]), of: values, isText: isText)
                next += 1
            }
        }
        return column
    }

    private static func read(plain count: Int, _ kind: ParquetField.Kind, from page: inout ByteCursor) throws
        -> ColumnValues
    {
        var (column, bits) = (ColumnValues(), UInt8(0))
        for place in 0..<max(count, 0) {
            switch kind {
            case .text:
                try page.take(Int(try page.littleEndian(4))).withUnsafeBufferPointer { column.append(bytes: $0) }
            case .boolean:
                bits = place % 8 == 0 ? try page.byte() : bits >> 1
                column.append(integer: Int64(bits & 1))
            case .int32: column.append(integer: Int64(Int32(truncatingIfNeeded: try page.littleEndian(4))))
            default: column.append(integer: Int64(bitPattern: try page.littleEndian(8)))
            }
        }
        return column
    }
}
