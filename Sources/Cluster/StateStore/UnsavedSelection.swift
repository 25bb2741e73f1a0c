import Basics
import Records
package import StateMachine

/// Which of the rows in memory a search can show, and in which order.
package struct UnsavedSelection: Sendable {
    package let view: View
    /// A bit for each column it looks at.
    let wanted: UInt64
    /// Whether matching rows are counted. If not, most rows need not be inspected.
    var counts = true
    let query: SearchQuery
    /// Equal for searches that have the same total.
    let totalQuery: SQLText
    private let filter: RecordFilter
    private let keyColumn: Int
    /// The columns it is ordered by, before the key.
    private let sorting: [Int]
    /// The page lies within this many rows after `start`.
    private let depth: Int
    private let comparisonsPerRow: Int

    private var order: SearchOrder { self.query.order }

    /// The most work that a group's thread does for one search: a few milliseconds, like copying all rows.
    private static let mostComparisons = 100_000
    private static let greatestDepth = 256

    /// - Returns: nil if the search needs a save: its view is not in memory, or its filter or its order needs more than
    ///   the columns of the view's own table.
    /// - Throws: `SearchError` for an invalid search.
    package init?(_ request: SearchRequest) throws {
        guard SQLiteState.viewsInMemory.contains(request.view) else { return nil }
        let query = try SearchQuery(request)
        guard let columns = SQLiteState.columnsInMemory[request.view],
            let keyColumn = columns.firstIndex(where: { $0.name == query.table.keyColumn }),
            let filter = RecordFilter(request.filter, of: request.view, columns: columns)
        else { return nil }
        var wanted = filter.wanted | 1 << UInt64(keyColumn)
        var sorting: [Int] = []
        for criterion in query.order.sortedCriteria {
            let field = request.view.fields[criterion.field]
            guard case .own = field.source, let column = field.ownColumn(in: columns) else { return nil }
            sorting.append(column)
            wanted |= 1 << UInt64(column)
        }
        (self.view, self.wanted, self.filter) = (request.view, wanted, filter)
        (self.query, self.keyColumn, self.sorting) = (query, keyColumn, sorting)
        self.depth = min(query.offset, .max - query.limit) + query.limit
        self.totalQuery = query.count()
        self.comparisonsPerRow = request.filter.valueCount + sorting.count
    }

    /// Whether the group's thread may pick the page from so many rows. If not, a reader picks it from a copy of all.
    func isQuick(among rows: Int) -> Bool {
        self.depth <= Self.greatestDepth && rows * self.comparisonsPerRow <= Self.mostComparisons
    }

    /// Collects the rows that can be on the page, and counts all that pass the filter.
    struct Ranking {
        private let selection: UnsavedSelection
        private var entries: [SearchEntry] = []
        /// No row after this one can be on the page; nil until enough rows were seen.
        private var last: SearchEntry?
        private(set) var count = 0

        init(_ selection: UnsavedSelection) { self.selection = selection }

        /// Whether `add` has any use for the row with a key.
        func needs(_ key: Key) -> Bool { self.selection.counts || !self.isBehindPage(key.rawValue) }

        /// Judged by the key alone, which excludes most rows of most searches.
        private func isBehindPage(_ key: Int64) -> Bool {
            guard self.selection.sorting.isEmpty, let last = self.last?.key else { return false }
            return self.selection.order.isKeyDescending ? key < last : key > last
        }

        /// - Parameter values: of a row, by column.
        mutating func add(_ values: [IndexValue?], source: Int) {
            guard case .integer(let key)? = values[self.selection.keyColumn], self.selection.filter.passes(values)
            else { return }
            self.count += 1
            if self.isBehindPage(key) { return }
            let entry = SearchEntry(
                values: self.selection.sorting.map { ViewValue(values[$0]) },
                key: key,
                source: source
            )
            if let last, !self.selection.order.precedes(entry, last) { return }
            if let start = self.selection.query.start, !self.selection.order.precedes(start, entry) { return }
            self.entries.append(entry)
            guard self.entries.count / 2 == self.selection.depth else { return }
            self.entries = self.first()
            self.last = self.entries.last
        }

        /// The rows up to the end of the page, in their order.
        func first() -> [SearchEntry] {
            let order = self.selection.order
            let sorted =
                self.selection.sorting.isEmpty
                ? self.entries.sorted { order.isKeyDescending ? $0.key > $1.key : $0.key < $1.key }
                : self.entries.sorted(by: order.precedes)
            return Array(sorted.prefix(self.selection.depth))
        }
    }
}
