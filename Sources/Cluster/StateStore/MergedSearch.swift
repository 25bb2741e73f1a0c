package import StateMachine

/// One search over several groups. Each is asked for as many rows as it could contribute to the page, and the results
/// are merged. Sort values and keys give all rows one order, so a cursor means the same in every group.
package struct MergedSearch: Sendable {
    /// The request for each group.
    package private(set) var part: SearchRequest
    private let request: SearchRequest
    /// Rows to skip before the page starts.
    private var offset = 0
    private let order: SearchOrder

    /// - Throws: `SearchError` for an invalid search, or a page that is too far from the beginning.
    package init(_ request: SearchRequest) throws {
        _ = try SearchQuery(request)
        var part = request
        part.isOneOfSeveral = true
        if case .offset(let offset) = request.position {
            guard offset <= SearchQuery.rowLimit - request.limit else {
                throw SearchError.invalid(
                    "With instances in several groups, an offset must stay within the first \(SearchQuery.rowLimit) "
                        + "rows, but this page begins at \(offset). Use the cursor of the page before"
                )
            }
            part.position = .offset(0)
            part.limit = offset + request.limit
            self.offset = offset
        }
        self.request = request
        self.part = part
        self.order = try SearchOrder(view: request.view, sort: request.sort, isByValues: true)
    }

    /// - Parameter pages: the groups' results.
    /// - Returns: nil if they were truncated before the page starts. `part` is then the next request.
    package mutating func page(of pages: [SearchPage]) -> SearchPage? {
        let isBackward = self.request.isBackward
        var rows = pages.flatMap(\.rows).map { (row: $0, entry: self.entry($0)) }
        rows.sort { self.order.precedes($0.entry, $1.entry) }
        if isBackward { rows.reverse() }
        // After the end of a truncated result, rows of that group may be missing.
        let ends = Set(pages.filter(\.isCutShort).compactMap { (isBackward ? $0.rows.first : $0.rows.last)?.values[0] })
        let end = rows.firstIndex { ends.contains($0.row.values[0]) }
        if let end, end < self.offset {
            self.offset -= end + 1
            self.part.position = .after(self.request.cursor(of: rows[end].row))
            self.part.limit = self.offset + self.request.limit
            return nil
        }
        let shown = rows.prefix(end.map { $0 + 1 } ?? rows.count).dropFirst(self.offset).prefix(self.request.limit)
        let total = pages.reduce(0) { $0 + $1.totalItems }
        var page = SearchPage(
            rows: isBackward ? shown.reversed().map(\.row) : shown.map(\.row),
            totalItems: min(total, StateReader.countLimit),
            hasMoreTotalItems: total > StateReader.countLimit || pages.contains { $0.hasMoreTotalItems }
        )
        page.isCutShort = end != nil && shown.count < self.request.limit
        return page
    }

    private func entry(_ row: ViewRow) -> SearchEntry {
        guard case .integer(let key) = row.values[0] else {
            preconditionFailure("Expected a key as the first value of a row of '\(self.request.view)'")
        }
        return SearchEntry(values: self.order.criteria.map { row.values[$0.field] }, key: key, source: 0)
    }
}

extension SearchRequest {
    /// A key that the filter requires of all rows, their own or their process instance's, so that one group has them
    /// all. Nil if there is none.
    package var keeper: Key? {
        guard self.view.isBesideInstances else { return nil }
        return self.keeper(self.filter)
    }

    /// A called process runs in the group of its caller.
    private static let instanceKeys = ["processInstanceKey", "parentProcessInstanceKey", "rootProcessInstanceKey"]

    private func keeper(_ filter: SearchFilter) -> Key? {
        switch filter {
        case .all(let filters): return filters.lazy.compactMap { self.keeper($0) }.first
        case .compare(let field, .equal, let values):
            guard self.view.fields.indices.contains(field), case .integer(let key)? = values.first else { return nil }
            return field == 0 || Self.instanceKeys.contains(self.view.fields[field].name) ? Key(key) : nil
        case .inside(let key): return key
        case .compare, .any, .related, .element, .noElement, .elementLike, .local, .tag: return nil
        }
    }
}
