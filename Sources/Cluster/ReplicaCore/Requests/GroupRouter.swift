package import Basics
package import StateMachine

/// Chooses a command's group when there are several groups of instances (`docs/internals/groups.md`). A request then
/// stays in its group, whose `Requests` retries it until it is answered.
package struct GroupRouter: Sendable {
    package enum Route: Hashable, Sendable {
        case to(GroupID)
        /// Like `to`, but `end` must be called when the request has finished.
        case spread(GroupID)
        /// Ask each group in turn, until one has a result.
        case inTurn([GroupID])
    }

    /// The groups of instances, in order.
    private var groups: [GroupID]
    private var counts: GroupCounts
    private var slots: SlotTable
    /// The groups that take no new instances.
    private var drained: Set<GroupID> = []
    /// The number of this node's open requests in each group.
    private var open: [Int]
    /// Where the next search for a group starts.
    private var turn = 0
    private var sticky = StickyRouting()

    /// - Parameter groups: the groups of instances; not empty.
    package init(groups: [GroupID]) {
        precondition(!groups.isEmpty, "Expected at least one group of instances")
        self.groups = groups
        self.open = groups.map { _ in 0 }
        self.counts = GroupCounts(founded: groups.count)
        self.slots = SlotTable(founded: groups.count)
    }

    /// Updates the group counts, which never decrease.
    package mutating func follow(_ counts: GroupCounts) {
        if counts.founded != self.counts.founded { slots = SlotTable(founded: counts.founded) }
        self.counts = counts
        guard counts.visible > groups.count else { return }
        open += repeatElement(0, count: counts.visible - groups.count)
        groups = GroupCounts.groups(counts.visible)
    }

    /// Updates the slots and the drained groups from group 0.
    ///
    /// - Parameter slots: nil while only the initial assignment is known.
    package mutating func follow(_ slots: SlotTable?, drained: Set<GroupID>) {
        if let slots { self.slots = slots }
        self.drained = drained
    }

    /// - Parameters:
    ///   - key: the idempotency key. A retry must reach the group that has its receipt.
    ///   - hasLeader: whether a leader of the group is known.
    ///   - isLedHere: whether that is this node.
    package mutating func route(
        _ command: Command,
        key: String?,
        hasLeader: (GroupID) -> Bool,
        isLedHere: (GroupID) -> Bool = { _ in false }
    ) -> Route {
        switch command.content.place {
        case .group(let group): return .to(group)
        case .keeper(let subject): return .to(keeper(of: subject))
        case .slot(let slot): return .to(slots.run(of: slot).group)
        case .anywhere:
            guard groups.count > 1 else { return .to(groups[0]) }
            if let key { return .to(slots.run(of: Slot(of: key, tenantID: command.tenantID)).group) }
            return .spread(spread(hasLeader, isLedHere))
        case .inTurn:
            if let key { return .to(counts.firstHome(ofKey: key)) }
            turn = (turn + 1) % groups.count
            let order = groups[turn...] + groups[..<turn]
            let served = order.filter(hasLeader)
            return .inTurn(served.isEmpty ? Array(order) : served)
        }
    }

    /// The group that issued this key; group 1 for keys that no group issued.
    package func keeper(of key: Key) -> GroupID { groups[key.group.flatMap { position(of: $0) } ?? 0] }

    /// Records that a request routed by `spread` has finished.
    package mutating func end(in group: GroupID) {
        if let index = position(of: group) { open[index] -= 1 }
        sticky.end()
    }

    /// Groups are numbered from 1 without a gap.
    private func position(of group: GroupID) -> Int? {
        let index = Int(group.rawValue) - 1
        return groups.indices.contains(index) ? index : nil
    }

    private mutating func spread(_ hasLeader: (GroupID) -> Bool, _ isLedHere: (GroupID) -> Bool) -> GroupID {
        var chosen = sticky.begin(loads: open)
        if let index = chosen, !takesInstances(index) || !hasLeader(groups[index]) { chosen = nil }
        let index = chosen ?? leastBusy(hasLeader, isLedHere)
        if chosen == nil { sticky.start(at: index) }
        open[index] += 1
        return groups[index]
    }

    private func takesInstances(_ index: Int) -> Bool { index < counts.serving && !drained.contains(groups[index]) }

    private mutating func leastBusy(_ hasLeader: (GroupID) -> Bool, _ isLedHere: (GroupID) -> Bool) -> Int {
        turn = (turn + 1) % groups.count
        let handicap = sticky.handicap
        var best: Int?
        var bestLoad = Int.max
        var first: Int?
        for offset in groups.indices {
            if offset >= StickyRouting.compared, best != nil { break }
            let index = (turn + offset) % groups.count
            guard takesInstances(index) else { continue }
            if first.map({ open[index] < open[$0] }) ?? true { first = index }
            guard open[index] < bestLoad else { continue }
            let load = open[index] + (handicap > 0 && !isLedHere(groups[index]) ? handicap : 0)
            guard load < bestLoad, hasLeader(groups[index]) else { continue }
            (best, bestLoad) = (index, load)
        }
        return best ?? first ?? 0
    }
}
