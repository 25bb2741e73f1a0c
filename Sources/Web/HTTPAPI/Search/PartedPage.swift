import StateMachine

/// A large page that is read in parts, each a search of its own that goes on where the last one was cut short.
package struct PartedPage {
    /// What the rows of one part may weigh, unless it is only one.
    package static let partBytes = 2 << 20
    /// The text of a whole page.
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

    /// Takes what `next` has found.
    ///
    /// - Returns: its rows, without those that an earlier part had: a row may have moved in between.
    mutating func take(_ part: SearchPage) -> [ViewRow] {
        guard var request = self.next.take() else { return [] }
        if self.keys.isEmpty {
            (self.ends.totalItems, self.ends.hasMoreTotalItems) = (part.totalItems, part.hasMoreTotalItems)
        }
        self.ends.leaveOut(part.missingGroups)
        let rows = part.rows.filter { self.keys.insert($0.values[0]).inserted }
        let known = request.isBackward ? rows + self.ends.rows : self.ends.rows + rows
        self.ends.rows = Array(known.prefix(1) + known.suffix(1))
        // A full part that had rows twice leaves room for others.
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
