import Basics
import InstanceRecords

/// Counts rows by the values of some fields.
extension StateReader {
    /// The most combinations of values in a result.
    private static let tallyLimit = 100_000

    func tally(_ request: TallyRequest) throws -> SearchPage {
        let (view, fields) = (request.search.view, request.fields)
        let query = try SearchQuery(request.search)
        let sources = query.concernsHistory ? self.sources() : []
        let fitsCounters =
            IndexFile.countedFields[view] != nil && request.search.filter.fitsCounters(of: view)
            && fields.allSatisfy { view.isSameInCounter(view.fields[$0]) }
        let ended =
            fitsCounters && !sources.isEmpty
            ? try self.endedInstances(sources, nil, limit: SearchCondition.valueLimit) : nil
        var tally = RowTally()
        func add(_ row: FoundRow, count: Int64) throws {
            tally.add(row.values, key: row.key, count: count)
            guard tally.size > Self.tallyLimit else { return }
            throw SearchError.invalid(
                "This summary would have more than \(Self.tallyLimit) items. Use a search instead"
            )
        }
        for partition in sources.filter(\.isPacked).map(\.partition) {
            if let ended, let rows = try self.countedRows(query, fields, in: partition, besides: ended) {
                for (row, count) in rows { try add(row, count: count) }
                continue
            }
            try self.forEachRow(of: self.narrowed(query, in: partition), fields, in: partition) {
                if try !self.live.containsInstance($0.instance) { try add($0, count: 1) }
            }
        }
        try self.live.forEachRow(of: query, fields: fields) { try add($0, count: 1) }
        return tally.page
    }

    /// Rows of a partition, each with the number of rows that it stands for; nil if its counters cannot be used.
    ///
    /// The rows of a counter all pass the filter or all fail it, so it is applied to the first one alone.
    /// - Parameter ended: the instances that may be both here and in the live state, where they are counted.
    private func countedRows(_ query: SearchQuery, _ fields: [Int], in partition: GroupTime, besides ended: [Int64])
        throws -> [(row: FoundRow, count: Int64)]?
    {
        let found = try self.withIndex(of: partition, for: query) { index in
            (
                counters: try index.counters(of: query.table.view), twice: try index.indexed(among: ended),
                pending: Set(index.coverage.pending).subtracting(try index.indexed(among: index.coverage.pending)),
                revision: index.coverage.revision
            )
        }
        // An instance that came after the query began may be running in the live state, and so missing in `ended`.
        guard let found, self.history?.coverage[partition].lastIndexedArrival.map({ $0 < self.start }) ?? true else {
            return nil
        }
        // The partition must be at least as new as the counters.
        self.endPartitionSnapshots()
        var result: [(row: FoundRow, count: Int64)] = []
        try self.forEachRow(of: query.narrowed(toKeys: found.counters.keys.sorted()), fields, in: partition) {
            result.append(($0, found.counters[$0.key] ?? 0))
        }
        try self.forEachRow(of: query.narrowed(toInstances: found.twice), fields, in: partition) {
            result.append(($0, -1))
        }
        try self.forEachRow(of: query.narrowed(toInstances: found.pending.sorted()), fields, in: partition) {
            if try !self.live.containsInstance($0.instance) { result.append(($0, 1)) }
        }
        return self.history?.coverage[partition].revision == found.revision ? result : nil
    }

    private func forEachRow(
        of query: SearchQuery,
        _ fields: [Int],
        in partition: GroupTime,
        _ body: (FoundRow) throws -> Void
    ) throws {
        for isPacked in [false, true] where !query.isEmpty {
            _ = try self.withSource(Source(partition: partition, isPacked: isPacked)) {
                try $0.forEachRow(of: query, fields: fields, body)
            }
        }
    }
}
