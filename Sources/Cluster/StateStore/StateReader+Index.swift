import Basics
import InstanceRecords
import SQLite

/// Narrows queries of a partition with its index.
extension StateReader {
    /// Runs `body` on a partition's index; nil if the index is not ready, has changed meanwhile, or cannot be read.
    func withIndex<Result>(of partition: GroupTime, for query: SearchQuery, _ body: (IndexLookup) throws -> Result?)
        throws -> Result?
    {
        guard let history, let filter = query.indexFilter else { return nil }
        let coverage = history.coverage[partition]
        guard coverage.isUsable else { return nil }
        do {
            let database = try self.openedIndex(of: partition, revision: coverage.revision, in: history)
            defer { database.endSnapshot() }
            try database.beginSnapshot()
            let result = try body(IndexLookup(database: database, coverage: coverage, filter: filter))
            return history.coverage[partition].revision == coverage.revision ? result : nil
        } catch let error as SQLiteError where !error.isInterrupted {
            if error.isCorrupt {
                history.coverage.change(partition) { if $0.revision == coverage.revision { $0.isDamaged = true } }
            }
            return nil
        }
    }

    /// The query with only the instances of a partition that can pass its filter, if those are few.
    func narrowed(_ query: SearchQuery, in partition: GroupTime) throws -> SearchQuery {
        guard query.indexFilter?.isEmpty == false else { return query }
        return try self.withIndex(of: partition, for: query) { try $0.candidates()?.all }
            .map(query.narrowed(toInstances:)) ?? query
    }

    /// The first entries of a partition between two positions.
    ///
    /// - Parameter read: gives the first `count` entries of a query, which may be narrower than `query`.
    func firstEntries(
        _ query: SearchQuery,
        in partition: GroupTime,
        between places: (after: SearchEntry?, before: SearchEntry?),
        count: Int,
        read: (SearchQuery) throws -> [SearchEntry]
    ) throws -> [SearchEntry] {
        func first(of candidates: Candidates) throws -> [SearchEntry] {
            try Self.firstEntries(query, of: candidates, between: places, count: count, read: read)
        }
        if query.indexFilter?.isEmpty == false,
            let few = try self.withIndex(of: partition, for: query, { try $0.candidates(pageSize: count) })
        {
            return try first(of: few)
        }
        if let (column, isDescending) = query.indexedOrder {
            func rank(_ entry: SearchEntry) -> Int64 { column == "key" ? entry.key : entry.values[0].rank }
            let (low, high) = isDescending ? (places.before, places.after) : (places.after, places.before)
            let range = (first: low.map(rank) ?? .min, last: high.map(rank) ?? .max)
            // Try ever longer stretches, until one holds the whole page.
            var size = 2 * count
            while let stretch = try self.withIndex(
                of: partition,
                for: query,
                { try $0.stretch(by: column, range, isDescending: isDescending, size: size) }
            ) {
                let entries = try first(of: stretch.instances)
                guard let end = stretch.end else { return entries }
                if entries.count == count, let last = entries.last.map(rank), isDescending ? last >= end : last <= end {
                    return entries
                }
                size *= 8
            }
        }
        return try read(query.order.isByKeyAlone ? query : self.narrowed(query, in: partition))
    }

    /// The same among some instances. In the order of their keys, only as many are read as it takes to fill the page.
    private static func firstEntries(
        _ query: SearchQuery,
        of candidates: Candidates,
        between places: (after: SearchEntry?, before: SearchEntry?),
        count: Int,
        read: (SearchQuery) throws -> [SearchEntry]
    ) throws -> [SearchEntry] {
        guard query.table.view == .processInstance, query.order.isByKeyAlone else {
            return try read(query.narrowed(toInstances: candidates.all))
        }
        let isDescending = query.order.isKeyDescending
        let (low, high) = isDescending ? (places.before, places.after) : (places.after, places.before)
        var size = 2 * count
        while true {
            let keys = candidates.first(size, in: (low?.key ?? .min, high?.key ?? .max), isDescending: isDescending)
            let entries = try read(query.narrowed(toInstances: keys))
            if entries.count == count || keys.count < size { return entries }
            size *= 8
        }
    }
}

extension SearchQuery {
    /// The index's column that orders the rows first, if reading by it beats reading the partition.
    fileprivate var indexedOrder: (column: String, isDescending: Bool)? {
        guard self.table.view == .processInstance, let filter = self.indexFilter else { return nil }
        guard let first = self.order.sortedCriteria.first else {
            return filter.kinds.isEmpty ? nil : ("key", self.order.isKeyDescending)
        }
        let name = self.table.view.fields[first.field].name
        return IndexFile.dateFields.contains(name) ? (name, first.isDescending) : nil
    }
}
