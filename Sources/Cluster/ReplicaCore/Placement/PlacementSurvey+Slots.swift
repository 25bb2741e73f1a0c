package import Basics
package import StateMachine

/// Moves of slots, and the draining of groups (`docs/internals/groups.md`).
extension PlacementSurvey {
    /// The most planned moves that are shown.
    private static var shownSlotMoves: Int { 100 }

    private func slotPlanner(_ slots: SlotTable) -> SlotPlanner {
        SlotPlanner(slots, takers: table.groups.filter { !table.drainedGroups.contains($0) })
    }

    /// The move to request from its source group; nil once that has reported completion.
    package var slotMoveInProgress: SlotMove? { table.slotMove.flatMap { slots.holds($0.run) ? $0 : nil } }

    /// The slot table after the current move.
    private var slotsAfterMove: SlotTable {
        var future = slots
        if let move = slotMoveInProgress { future.learn(move.result) }
        return future
    }

    /// Includes the current move.
    package var slotsToMove: Int {
        (slotMoveInProgress?.run.slots.count ?? 0) + slotPlanner(slotsAfterMove).slotsToMove
    }

    /// The first moves after the current one.
    package var plannedSlotMoves: [SlotMove] { slotPlanner(slotsAfterMove).moves(limit: Self.shownSlotMoves) }

    /// The table with the next slot move started, or the finished one cleared; nil if it is unchanged.
    package func afterNextSlotMove() -> PlacementTable? {
        guard slotMoveInProgress == nil else { return nil }
        var next = table
        next.slotMove = nil
        // While groups are being added, slots would move twice.
        if !table.isPaused, table.counts.serving == table.counts.total, let move = slotPlanner(slots).nextMove,
            directory.leader(of: move.run.group) != nil, directory.leader(of: move.target) != nil
        {
            next.slotMove = move
        }
        return next.slotMove == table.slotMove ? nil : next
    }

    /// Drained groups without slots: they retire when their last instance has ended.
    package var retiringGroups: [GroupID] {
        let draining = table.drainedGroups.subtracting(table.retiredGroups)
        guard !draining.isEmpty else { return [] }
        let shares = slots.shares
        return draining.filter { shares[$0] == nil && slotMoveInProgress?.target != $0 }.sorted()
    }

    /// Permanently stops a group from getting new instances, and moves its slots away.
    package mutating func drain(group: GroupID) throws(PlacementRefusal) {
        guard group.rawValue != 1 else {
            throw PlacementRefusal("Group 1 keeps schedules, objects and batch operations, and cannot be drained")
        }
        guard table[group] != nil, Int(group.rawValue) <= table.counts.serving else {
            throw PlacementRefusal("Group \(group) does not serve. 'thalweg cluster groups list' shows those that do")
        }
        table.drainedGroups.insert(group)
    }
}
