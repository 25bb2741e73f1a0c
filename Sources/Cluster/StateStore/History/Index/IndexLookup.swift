import InstanceRecords
import SQLite

/// Finds candidates for a filter in a snapshot of a partition's index. They always include the pending instances.
struct IndexLookup {
    /// The first instances in the order of a column.
    struct Stretch {
        var instances: Candidates
        /// All instances up to this value are included; nil if there are no others.
        var end: Int64?
    }

    /// With more candidates than these, or than a quarter of the partition, a scan is about as fast.
    private static let candidateLimit = 20_000

    let database: SearchDatabase
    let coverage: IndexCoverage.Entry
    let filter: IndexFilter

    private func integers(_ sql: SQLText) throws -> [Int64] {
        try database.query(sql.text, sql.values) { try $0.integers() }
    }

    private func instanceCount() throws -> Int { Int(try integers(SQLText("SELECT sum(instances) FROM segment"))[0]) }

    private func mostCandidates() throws -> Int { min(Self.candidateLimit, try instanceCount() / 4) }

    /// The candidates by the most selective condition; nil if there are too many.
    /// - Parameter pageSize: set if reading in order can stop after this many rows, which is faster where many pass.
    func candidates(pageSize: Int? = nil) throws -> Candidates? {
        var limit = try mostCandidates()
        if let pageSize { limit = min(limit, Int(Double(try pageSize * instanceCount()).squareRoot())) }
        var selections = filter.terms.map { terms in
            var sql = SQLText("SELECT key FROM segment CROSS JOIN term ON segment = id")
            sql.append(" WHERE hash IN ", list: terms)
            return sql
        }
        if !filter.kinds.isEmpty, try integers(filter.selectKinds("sum(instances)"))[0] <= limit {
            selections.append(select("key", by: "key", (.min, .max)))
        }
        selections += filter.dates.map { select("key", by: $0.key, $0.value) }
        var best: [Int64]?
        for selection in selections {
            if let keys = try keys(selection, limit: best?.count ?? limit) { best = keys }
        }
        return best.map { Candidates(indexed: $0, pending: coverage.pending) }
    }

    /// About `size` instances from one end of a range of a column; nil if that is too many.
    func stretch(by column: String, _ range: (first: Int64, last: Int64), isDescending: Bool, size: Int) throws
        -> Stretch?
    {
        let (limit, wanted) = (try mostCandidates(), filter.dates[column] ?? range)
        guard size <= limit else { return nil }
        var range = (first: max(range.first, wanted.first), last: min(range.last, wanted.last))
        var edge = select(column, by: column, range)
        edge.append(" ORDER BY 1\(isDescending ? " DESC" : "") LIMIT 1 OFFSET ")
        edge.append(value: .integer(Int64(size)))
        let end = try integers(edge).first
        if let end { range = isDescending ? (end, range.last) : (range.first, end) }
        let found = try keys(select("key", by: column, range), limit: limit)
        return found.map { Stretch(instances: Candidates(indexed: $0, pending: coverage.pending), end: end) }
    }

    private func select(_ result: String, by column: String, _ range: (first: Int64, last: Int64)) -> SQLText {
        var sql = SQLText(
            "SELECT \(result) FROM instance INDEXED BY instance_\(column) WHERE \(column) BETWEEN ? AND ?",
            [.integer(range.first), .integer(range.last)]
        )
        guard !filter.kinds.isEmpty else { return sql }
        sql.append(" AND kind IN (")
        sql.append(filter.selectKinds())
        sql.append(")")
        return sql
    }

    /// Nil if there are more than `limit`.
    private func keys(_ selection: SQLText, limit: Int) throws -> [Int64]? {
        var sql = selection
        sql.append(" LIMIT ")
        sql.append(value: .integer(Int64(limit + 1)))
        let keys = try integers(sql)
        return keys.count > limit ? nil : keys
    }

    /// Those of the instances that the index has.
    func indexed(among instances: [Int64]) throws -> [Int64] {
        var sql = SQLText()
        sql.append("SELECT key FROM instance WHERE key IN ", list: instances.map { .integer($0) })
        return try integers(sql)
    }

    /// The number of rows in each counter of a view, by the key of its first row.
    func counters(of view: View) throws -> [Int64: Int64] {
        var sql = SQLText(
            "SELECT min(firstKey), sum(count) FROM segment CROSS JOIN counter ON segment = segment.id "
                + "WHERE view = ? AND kind IN (",
            [.text(view.name)]
        )
        sql.append(filter.selectKinds())
        sql.append(") GROUP BY kind, fields")
        return try database.query(sql.text, sql.values) { statement in
            var counts: [Int64: Int64] = [:]
            while try statement.step() { counts[statement.int64(0)] = statement.int64(1) }
            return counts
        }
    }
}
