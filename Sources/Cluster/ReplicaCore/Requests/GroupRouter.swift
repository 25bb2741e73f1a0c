package import Identifiers
package import StateMachine

/// Says which groups a command goes to where instances are in several (`docs/internals/groups.md`). A request stays in
/// its group, whose `Requests` repeat it until it is answered.
package struct GroupRouter: Sendable {
    package enum Route: Hashable, Sendable {
        case to(GroupID)
        /// As `to`; `end` is to be called when it is over.
        case spread(GroupID)
        /// To one after the other, until one has something.
        case inTurn([GroupID])
    }

    /// Those with instances, in the order of their numbers.
    private var groups: [GroupID]
    private var counts: GroupCounts
    private var slots: SlotTable
    /// Those that take no new instances.
    private var drained: Set<GroupID> = []
    /// How much each has to do for this node.
    private var open: [Int]
    /// With whom the next search for a group begins.
    private var turn = 0
    private var stint = StickyRouting()

    /// - Parameter groups: those with instances; not empty.
    package init(groups: [GroupID]) {
        precondition(!groups.isEmpty, "Expected at least one group of instances")
        self.groups = groups
        self.open = groups.map { _ in 0 }
        self.counts = GroupCounts(founded: groups.count)
        self.slots = SlotTable(founded: groups.count)
    }

    /// Goes by other counts from now on; groups never become fewer.
    package mutating func follow(_ counts: GroupCounts) {
        if counts.founded != self.counts.founded { slots = SlotTable(founded: counts.founded) }
        self.counts = counts
        guard counts.visible > groups.count else { return }
        open += repeatElement(0, count: counts.visible - groups.count)
        groups = GroupCounts.groups(counts.visible)
    }

    /// Goes by what group 0 knows of slots and drained groups.
    ///
    /// - Parameter slots: nil while nothing is known but the founding.
    package mutating func follow(_ slots: SlotTable?, drained: Set<GroupID>) {
        if let slots { self.slots = slots }
        self.drained = drained
    }

    /// - Parameters:
    ///   - key: the client's own name for the request: a repetition has to find the group that has answered it.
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

    /// The group that keeps what has this key; the first one for keys that no group has given out.
    package func keeper(of key: Key) -> GroupID { groups[key.group.flatMap { position(of: $0) } ?? 0] }

    /// What was spread to a group is over.
    package mutating func end(in group: GroupID) {
        if let index = position(of: group) { open[index] -= 1 }
        stint.end()
    }

    /// Groups are numbered from 1 without a gap.
    private func position(of group: GroupID) -> Int? {
        let index = Int(group.rawValue) - 1
        return groups.indices.contains(index) ? index : nil
    }

    private mutating func spread(_ hasLeader: (GroupID) -> Bool, _ isLedHere: (GroupID) -> Bool) -> GroupID {
        var chosen = stint.begin(loads: open)
        if let index = chosen, !takesInstances(index) || !hasLeader(groups[index]) { chosen = nil }
        let index = chosen ?? leastBusy(hasLeader, isLedHere)
        if chosen == nil { stint.start(at: index) }
        open[index] += 1
        return groups[index]
    }

    private func takesInstances(_ index: Int) -> Bool { index < counts.serving && !drained.contains(groups[index]) }

    private mutating func leastBusy(_ hasLeader: (GroupID) -> Bool, _ isLedHere: (GroupID) -> Bool) -> Int {
        turn = (turn + 1) % groups.count
        let handicap = stint.handicap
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
