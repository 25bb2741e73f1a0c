import Records

/// Caches the slot table and the current move, which every message and subscription reads.
final class SlotCache {
    struct Contents {
        /// Nil where there is one group of instances.
        var table: SlotTableRecord?
        var move: SlotMoveRecord?
    }

    private var known: Contents?
    /// Whether the current input has changed any of it.
    private(set) var hasChanged = false

    func contents(of state: any GroupState) throws -> Contents {
        if let known { return known }
        let found = Contents(table: try state.slotTable(), move: try state.slotMove())
        known = found
        return found
    }

    func begin() { hasChanged = false }
    func removeAll() { known = nil }

    func noteChange() {
        known = nil
        hasChanged = true
    }
}
