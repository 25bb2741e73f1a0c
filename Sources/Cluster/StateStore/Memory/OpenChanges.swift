/// What the tables of one state share about changes that SQLite does not have yet.
final class OpenChanges {
    /// Counts the points that can be gone back to: a row is noted once between two of them.
    @exclusivity(unchecked) private(set) var point: UInt64 = 1
    /// The point of the savepoint.
    @exclusivity(unchecked) private(set) var savepoint: UInt64 = 0
    /// Where each open batch began, the oldest first.
    @exclusivity(unchecked) private(set) var begins: [UInt64] = []
    /// The tables that have noted rows, a bit for each.
    @exclusivity(unchecked) private var tables: [UInt64]
    /// How much memory the rows take that SQLite does not have, or has otherwise; apart from those being saved.
    @exclusivity(unchecked) var bytes = 0
    /// The same of those.
    @exclusivity(unchecked) private var frozenBytes = 0
    /// Rows of SQLite's that scans had to pass over, since they are in memory.
    @exclusivity(unchecked) var passedRows = 0
    /// For both together.
    private let limit: Int

    init(limit: Int, tableCount: Int) {
        self.limit = limit
        self.tables = Array(repeating: 0, count: tableCount / 64 + 1)
    }

    /// The table at this place has noted rows.
    @inline(__always)
    func note(table place: Int) { tables[place >> 6] |= 1 << UInt64(place & 63) }

    /// Visits the places of the tables that have noted rows.
    ///
    /// - Parameter body: says whether the table still has some.
    @inline(__always)
    func visitTables(_ body: (Int) -> Bool) {
        for word in tables.indices {
            var left = tables[word]
            while left != 0 {
                let bit = left.trailingZeroBitCount
                if !body(word << 6 | bit) { tables[word] &= ~(1 << UInt64(bit)) }
                left &= left &- 1
            }
        }
    }

    /// - Throws: `StateStoreError` (`full`) if there is room for nothing more until something is saved.
    @inline(__always)
    func checkRoom() throws { if bytes + frozenBytes >= limit { throw full } }

    private var full: StateStoreError {
        StateStoreError(
            .full,
            "\(limit >> 20) MiB of changes wait to be written, and there is room for no more: the disk takes none, or "
                + "not fast enough"
        )
    }

    /// What is changed from here on is noted anew.
    func advance() { point += 1 }

    func beginBatch() {
        point += 1
        begins.append(point)
    }

    func closeBatches() { begins.removeAll(keepingCapacity: true) }

    /// The oldest batch stays.
    ///
    /// - Returns: the point up to which nobody goes back any more.
    func keepOldest() -> UInt64 {
        if !begins.isEmpty { begins.removeFirst() }
        return begins.first ?? .max
    }

    /// Goes back until only so many batches are open.
    ///
    /// - Returns: the point that is gone back to; nil if no more are open.
    func rollBack(to count: Int) -> UInt64? {
        guard count > 0 else {
            closeBatches()
            return 0
        }
        guard begins.count > count else { return nil }
        let point = begins[count]
        begins.removeSubrange(count...)
        return point
    }

    func setSavepoint() {
        point += 1
        savepoint = point
    }

    /// Everything is being saved.
    func freeze() {
        frozenBytes = bytes
        bytes = 0
        passedRows = 0
    }

    /// Nothing is being saved any more.
    func settle() { frozenBytes = 0 }
}
