import StateMachine

/// Reads the rows of a page in full, once their order is known.
extension StateReader {
    /// The size limit of a page that must not be truncated.
    private static let pageByteLimit = 128 << 20

    private struct PageTooLarge: Error {
        /// How many rows were read before the limit was passed.
        let count: Int
    }

    /// The rows of the entries, or of as many of the first ones as the query's `byteLimit` allows.
    func rows(
        _ entries: [SearchEntry],
        _ query: SearchQuery,
        _ sources: [Source],
        _ unsaved: UnsavedSearch?
    ) throws -> (rows: [ViewRow], isCutShort: Bool) {
        var count = entries.count
        while true {
            do {
                let limit = count == 1 ? .max : min(query.byteLimit ?? .max, Self.pageByteLimit)
                let rows = try self.rows(Array(entries.prefix(count)), query.table, sources, unsaved, byteLimit: limit)
                return (rows, count < entries.count)
            } catch let heavy as PageTooLarge where query.byteLimit != nil {
                // Rows are not read in their order, so those that fitted need not be the first ones.
                count = max(1, count == entries.count ? heavy.count : min(heavy.count, count / 2))
            } catch is PageTooLarge {
                // A shorter page would be taken for the last one.
                throw SearchError.invalid(
                    "These \(entries.count) rows exceed the limit of \(Self.pageByteLimit >> 20) MiB for a page. Ask "
                        + "for fewer with 'page.limit'"
                )
            }
        }
    }

    /// The rows of entries in their order, read one database after the other.
    private func rows(
        _ entries: [SearchEntry],
        _ table: ViewTable,
        _ sources: [Source],
        _ unsaved: UnsavedSearch?,
        byteLimit: Int
    ) throws -> [ViewRow] {
        var positions: [[Int]] = Array(repeating: [], count: sources.count + 1)
        var rows: [ViewRow?] = Array(repeating: nil, count: entries.count)
        var (bytes, count) = (0, 0)
        func weigh(_ row: ViewRow) throws {
            bytes += row.bytes
            guard bytes <= byteLimit else { throw PageTooLarge(count: count) }
            count += 1
        }
        for (position, entry) in entries.enumerated() {
            if entry.source >= 0 {
                positions[entry.source].append(position)
            } else if let row = try unsaved?.row(entry, over: self.live) {
                try weigh(row)
                rows[position] = row
            }
        }
        func read(_ database: SearchDatabase, _ positions: [Int]) throws {
            let found = try database.rows(table, keys: positions.map { entries[$0].key }, check: weigh)
            for (position, row) in zip(positions, found) { rows[position] = row }
        }
        try read(self.live, positions[0])
        for (index, source) in sources.enumerated() where !positions[index + 1].isEmpty {
            _ = try self.withSource(source) { try read($0, positions[index + 1]) }
        }
        return rows.compactMap { $0 }
    }
}
