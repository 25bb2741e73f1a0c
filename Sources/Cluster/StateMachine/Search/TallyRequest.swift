/// Counts the rows that pass a filter, by the values of some of their fields.
///
/// The result has a row for each combination of values: the least key, the count, and the values. It is ordered by key.
package struct TallyRequest: Hashable, Sendable {
    /// Only its view and filter matter.
    package var search: SearchRequest
    /// Positions in the view's fields.
    package var fields: [Int]

    package init(_ search: SearchRequest, fields: [Int]) {
        self.search = search
        self.fields = fields
    }
}

/// The result of a `TallyRequest` while it is summed up.
package struct RowTally {
    private var counts: [[ViewValue]: (firstKey: Int64, count: Int64)] = [:]

    package init() {}

    /// The number of combinations.
    package var size: Int { counts.count }

    package mutating func add(_ values: [ViewValue], key: Int64, count: Int64 = 1) {
        guard let known = counts.index(forKey: values) else {
            counts[values] = (key, count)
            return
        }
        let sum = counts.values[known]
        counts.values[known] = (min(sum.firstKey, key), sum.count + count)
    }

    /// Adds the result for other rows.
    package mutating func add(_ part: SearchPage) {
        for row in part.rows {
            guard case .integer(let key) = row.values[0], case .integer(let count) = row.values[1] else { continue }
            add(Array(row.values.dropFirst(2)), key: key, count: count)
        }
    }

    package var page: SearchPage {
        let rows = counts.sorted { $0.value.firstKey < $1.value.firstKey }.map {
            ViewRow(values: [.integer($1.firstKey), .integer($1.count)] + $0)
        }
        return SearchPage(rows: rows, totalItems: rows.count, hasMoreTotalItems: false)
    }
}
