package import Basics
package import StateMachine

/// Plans slot moves, so that groups get even shares while as few slots as possible move.
package struct SlotPlanner: Sendable {
    private var slots: SlotTable
    private let takers: [GroupID]

    /// - Parameter takers: the groups that are to have slots; not empty.
    package init(_ slots: SlotTable, takers: [GroupID]) {
        precondition(!takers.isEmpty, "Expected at least one group that takes slots")
        self.slots = slots
        self.takers = takers
    }

    /// How many slots each group has beyond its share, in the order of the groups.
    private var surpluses: [(group: GroupID, count: Int)] {
        var found = slots.shares
        // The remainder stays with the groups that have the most.
        let ranked = takers.map { (group: $0, count: found[$0] ?? 0) }
            .sorted { $0.count != $1.count ? $0.count > $1.count : $0.group < $1.group }
        let (share, rest) = Slot.count.quotientAndRemainder(dividingBy: takers.count)
        for (place, taker) in ranked.enumerated() { found[taker.group] = taker.count - share - (place < rest ? 1 : 0) }
        return found.map { (group: $0.key, count: $0.value) }.sorted { $0.group < $1.group }
    }

    /// 0 when the shares are even.
    package var slotsToMove: Int { surpluses.reduce(0) { $0 + max(0, $1.count) } }

    /// From the group with the greatest surplus to the one that lacks the most; nil when the shares are even.
    package var nextMove: SlotMove? {
        let all = surpluses
        guard let giver = all.max(by: { $0.count < $1.count }), giver.count > 0,
            let taker = all.min(by: { $0.count < $1.count }),
            var run = slots.runs.filter({ $0.group == giver.group }).max(by: { $0.slots.count < $1.slots.count })
        else { return nil }
        let count = min(giver.count, -taker.count, run.slots.count)
        run.slots = (run.slots.upperBound - count)..<run.slots.upperBound
        return SlotMove(run, to: taker.group)
    }

    /// The next moves, if nothing else happens.
    package func moves(limit: Int) -> [SlotMove] {
        var future = self
        var found: [SlotMove] = []
        while found.count < limit, let move = future.nextMove {
            found.append(move)
            future.slots.learn(move.result)
        }
        return found
    }
}
