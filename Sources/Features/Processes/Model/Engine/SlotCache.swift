import Records

/// What the state says about slots, which every message and subscription asks for.
final class SlotCache {
    struct Contents {
        /// Nil where there is one group of instances.
        var table: SlotTableRecord?
        var move: SlotMoveRecord?
    }

    private var known: Contents?
    /// Whether the input at hand has changed any of it.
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
