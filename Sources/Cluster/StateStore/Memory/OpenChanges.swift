/// The bookkeeping of unsaved changes that all tables of a state share.
final class OpenChanges {
    /// Counts the rollback points. A row gets one undo record between two of them.
    @exclusivity(unchecked) private(set) var point: UInt64 = 1
    /// The point of the savepoint.
    @exclusivity(unchecked) private(set) var savepoint: UInt64 = 0
    /// The point at which each open batch started, oldest first.
    @exclusivity(unchecked) private(set) var begins: [UInt64] = []
    /// The tables that have undo records, a bit for each.
    @exclusivity(unchecked) private var tables: [UInt64]
    /// The memory taken by unsaved rows, excluding those being saved.
    @exclusivity(unchecked) var bytes = 0
    /// The memory taken by the rows being saved.
    @exclusivity(unchecked) private var frozenBytes = 0
    /// The SQLite rows that scans had to skip because they are superseded in memory.
    @exclusivity(unchecked) var passedRows = 0
    /// The limit for `bytes` and `frozenBytes` together.
    private let limit: Int

    init(limit: Int, tableCount: Int) {
        self.limit = limit
        self.tables = Array(repeating: 0, count: tableCount / 64 + 1)
    }

    /// Records that the table at this position has undo records.
    @inline(__always)
    func note(table place: Int) { tables[place >> 6] |= 1 << UInt64(place & 63) }

    /// Visits the positions of the tables that have undo records.
    ///
    /// - Parameter body: returns whether the table still has some.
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

    /// - Throws: `StateStoreError` (`full`) if no more changes fit until a save.
    @inline(__always)
    func checkRoom() throws { if bytes + frozenBytes >= limit { throw full } }

    private var full: StateStoreError {
        StateStoreError(
            .full,
            "\(limit >> 20) MiB of changes wait to be written, and there is room for no more: the disk takes none, or "
                + "not fast enough"
        )
    }

    /// Starts a new rollback point.
    func advance() { point += 1 }

    func beginBatch() {
        point += 1
        begins.append(point)
    }

    func closeBatches() { begins.removeAll(keepingCapacity: true) }

    /// Commits the oldest batch.
    ///
    /// - Returns: the point before which no rollback is possible any more.
    func keepOldest() -> UInt64 {
        if !begins.isEmpty { begins.removeFirst() }
        return begins.first ?? .max
    }

    /// Rolls back until only `count` batches are open.
    ///
    /// - Returns: the point to roll back to; nil if there is nothing to roll back.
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

    /// Called when a save starts.
    func freeze() {
        frozenBytes = bytes
        bytes = 0
        passedRows = 0
    }

    /// Called when a save ends.
    func settle() { frozenBytes = 0 }
}
