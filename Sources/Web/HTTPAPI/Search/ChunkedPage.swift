import StateMachine

/// A large page that is read in parts. Each part is a separate search that continues where the previous one stopped.
package struct ChunkedPage {
    /// The size limit for the rows of one part, unless it has only one row.
    package static let partBytes = 2 << 20
    /// The size limit for the text of a whole page.
    package static let pageBytes = 128 << 20

    package static let tooLarge = Problem.invalid(
        "The page is larger than \(pageBytes >> 20) MiB. Request fewer rows with 'page.limit'"
    )

    /// What to search next; nil when the page is complete.
    private(set) var next: SearchRequest?
    /// The totals as the first part found them, with the first and the last row of the page so far.
    private(set) var ends = SearchPage(rows: [], totalItems: 0, hasMoreTotalItems: false)
    private var keys: Set<ViewValue> = []

    init(_ request: SearchRequest) { self.next = request }

    /// Adds the result of `next`.
    ///
    /// - Returns: its rows, except those that an earlier part had, since a row may have moved in between.
    mutating func take(_ part: SearchPage) -> [ViewRow] {
        guard var request = self.next.take() else { return [] }
        if self.keys.isEmpty {
            (self.ends.totalItems, self.ends.hasMoreTotalItems) = (part.totalItems, part.hasMoreTotalItems)
        }
        self.ends.leaveOut(part.missingGroups)
        let rows = part.rows.filter { self.keys.insert($0.values[0]).inserted }
        let known = request.isBackward ? rows + self.ends.rows : self.ends.rows + rows
        self.ends.rows = Array(known.prefix(1) + known.suffix(1))
        // A full part with duplicates leaves space for more rows.
        let hasMore = part.isCutShort || part.rows.count == request.limit
        request.limit -= rows.count
        if hasMore, request.limit > 0, let farthest = request.isBackward ? part.rows.first : part.rows.last {
            let cursor = request.cursor(of: farthest)
            request.position = request.isBackward ? .before(cursor) : .after(cursor)
            self.next = request
        }
        return rows
    }
}
