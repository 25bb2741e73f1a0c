/// Builds a Parquet file in memory. Only the current row group is held uncompressed.
///
/// It uses what every reader knows: data pages of version 1, with plain values or a dictionary.
package final class ParquetWriter {
    package let fields: [ParquetField]
    /// Append one value to each, then call `endRow`.
    package var columns: [ColumnValues]
    package private(set) var rowCount = 0
    /// For each column; complete after `finish`.
    package private(set) var statistics: [ColumnStatistics]

    private let leaves: [Leaf]
    private var output = Format.magic
    private var groups: [Thrift] = []
    private var openRows = 0

    package init(_ fields: [ParquetField]) {
        self.fields = fields
        leaves = fields.flatMap { $0.leaves() }
        columns = leaves.map { _ in ColumnValues() }
        statistics = leaves.map { _ in ColumnStatistics() }
    }

    /// The memory that it holds.
    package var byteCount: Int { output.count + openBytes }

    private var openBytes: Int { columns.indices.reduce(0) { $0 + columns[$1].byteCount } }

    package func endRow() {
        rowCount += 1
        openRows += 1
        if openRows == Format.groupRows || openRows % 16 == 0 && openBytes >= Format.groupBytes { endGroup() }
    }

    /// Copies a row from columns that are not nested.
    package func append(row: Int, of source: [ColumnValues]) {
        for place in leaves.indices { columns[place].append(row: row, of: source[place], isText: leaves[place].isText) }
        endRow()
    }

    /// - Returns: the file. The writer must not be given more rows.
    package func finish() -> [UInt8] {
        endGroup()
        let root = Thrift.fields([4: .text("schema"), 5: .i32(fields.count)])
        let footer = Thrift.fields([
            1: .i32(1), 2: .list([root] + fields.flatMap { $0.elements() }), 3: .i64(rowCount), 4: .list(groups),
            // Readers in Java ignore the statistics of texts unless they can parse this.
            6: .text("thalweg version 1.0.0 (build 1)"),
            7: .list(leaves.map { _ in .fields([1: .fields([:])]) }),
        ])
        let start = output.count
        footer.write(to: &output)
        output.append(littleEndian: Int64(output.count - start), width: 4)
        output += Format.magic
        return exchange(&output, with: [])
    }

    private func endGroup() {
        guard openRows > 0 else { return }
        let chunks = leaves.indices.map(writeChunk)
        let size = chunks.reduce(0) { $0 + ($1[3]?[6]?.integer ?? 0) }
        groups.append(.fields([1: .list(chunks), 2: .i64(size), 3: .i64(openRows)]))
        openRows = 0
    }

    /// - Returns: its `ColumnChunk`.
    private func writeChunk(_ place: Int) -> Thrift {
        let (leaf, column) = (leaves[place], exchange(&columns[place], with: ColumnValues()))
        let rows = column.levels.indices.filter { column.levels[$0] == leaf.level }
        let dictionary = leaf.kind == .boolean ? nil : ValueDictionary(column, rows: rows, isText: leaf.isText)
        let (start, nullCount) = (output.count, column.count - rows.count)
        var (chunk, size, page) = ([Int: Thrift](), 0, [UInt8]())
        if leaf.isRepeated { Self.write(levels: column.repetitions, highest: 1, to: &page) }
        Self.write(levels: column.levels, highest: leaf.level, to: &page)
        if let dictionary {
            var entries: [UInt8] = []
            Self.write(plain: column, rows: dictionary.entries, leaf, to: &entries)
            let details = Thrift.fields([1: .i32(dictionary.entries.count), 2: .i32(Format.plain)])
            size += Page.write(entries, header: [1: .i32(Format.dictionaryPage), 7: details], to: &output)
            chunk[11] = .i64(start)
            let width = RunLengths.width(of: dictionary.entries.count - 1)
            page.append(UInt8(width))
            RunLengths.write(dictionary.indexes, width: width, to: &page)
        } else {
            Self.write(plain: column, rows: rows, leaf, to: &page)
        }
        let encoding = Thrift.i32(dictionary == nil ? Format.plain : Format.dictionaryIndexes)
        let levels = Thrift.i32(Format.runLengths)
        chunk[9] = .i64(output.count)
        let details = Thrift.fields([1: .i32(column.count), 2: encoding, 3: levels, 4: levels])
        size += Page.write(page, header: [1: .i32(Format.dataPage), 5: details], to: &output)

        let bounds = ColumnStatistics(
            column,
            rows: dictionary?.entries ?? rows,
            nullCount: nullCount,
            isText: leaf.isText
        )
        statistics[place].include(bounds)
        chunk[1] = .i32(leaf.kind.physicalType)
        chunk[2] = .list([.i32(Format.plain), levels] + (dictionary == nil ? [] : [encoding]))
        (chunk[3], chunk[4]) = (.list(leaf.path.map(Thrift.text)), .i32(Format.zstd))
        (chunk[5], chunk[6], chunk[7]) = (.i64(column.count), .i64(size), .i64(output.count - start))
        chunk[12] = bounds.encoded(width: leaf.kind.width)
        return .fields([2: .i64(0), 3: .fields(chunk)])
    }

    private static func write(levels: [UInt8], highest: UInt8, to page: inout [UInt8]) {
        var encoded: [UInt8] = []
        RunLengths.write(levels, width: RunLengths.width(of: Int(highest)), to: &encoded)
        page.append(littleEndian: Int64(encoded.count), width: 4)
        page += encoded
    }

    private static func write(plain column: ColumnValues, rows: [Int], _ leaf: Leaf, to page: inout [UInt8]) {
        if leaf.isText {
            column.content.withUnsafeBufferPointer { content in
                for row in rows {
                    let range = column.range(at: row)
                    page.append(littleEndian: Int64(range.count), width: 4)
                    page.append(contentsOf: UnsafeBufferPointer(rebasing: content[range]))
                }
            }
        } else if leaf.kind == .boolean {
            for (place, row) in rows.enumerated() {
                if place % 8 == 0 { page.append(0) }
                if column.numbers[row] != 0 { page[page.count - 1] |= 1 << (place % 8) }
            }
        } else {
            let width = leaf.kind.width
            for row in rows { page.append(littleEndian: column.numbers[row], width: width) }
        }
    }
}
