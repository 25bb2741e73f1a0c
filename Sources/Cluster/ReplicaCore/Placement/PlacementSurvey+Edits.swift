package import Basics
import StateMachine

/// Why the placement table cannot be changed as an operator wants.
package struct PlacementRefusal: Error, Hashable, Sendable {
    package let reason: String

    init(_ reason: String) { self.reason = reason }
}

/// Operators' changes to the table. Each is idempotent.
extension PlacementSurvey {
    /// Adds one group, on the nodes with the fewest replicas, unless there are `total` already.
    package mutating func addGroup(upTo total: Int) throws(PlacementRefusal) {
        guard (table.counts.total...GroupCounts.limit).contains(total) else {
            throw PlacementRefusal(
                "The total must be \(table.counts.total) to \(GroupCounts.limit) groups, not \(total). Groups cannot "
                    + "be removed"
            )
        }
        guard table.counts.total < total else { return }
        if let absent = members.first(where: { !directory.isPresent($0) }) {
            throw PlacementRefusal(
                "Node \(absent) is absent, and all nodes must run while groups are added. Start it or remove it"
            )
        }
        let loads = members.filter(takesReplicas).map { node in (table.rows.count { $0.voters.contains(node) }, node) }
        let voters = loads.sorted { $0 < $1 }.prefix(table.replicationFactor).map(\.1)
        let needed = min(table.replicationFactor, mainNodes.count)
        guard voters.count >= max(1, needed) else {
            throw PlacementRefusal(
                "A new group needs \(needed) nodes, but only \(voters.count) can take one. The others are drained, or "
                    + "their disks are nearly full"
            )
        }
        var row = PlacementTable.Row(voters: voters, founders: voters)
        // The standby site follows from the first entry, so that it never knows of a group that it cannot take over.
        row.learners = filledLearners(of: row, in: table)
        row.foundingLearners = row.learners
        table.rows.append(row)
        table.counts.total += 1
    }

    /// Moves one replica, and pins the group there.
    package mutating func move(_ group: GroupID, from old: NodeID, to new: NodeID) throws(PlacementRefusal) {
        guard var row = table[group] else {
            throw PlacementRefusal("The group must be from 1 to \(table.counts.total), not \(group)")
        }
        try checkMember(old)
        try checkMember(new)
        if row.voters.contains(old) || !row.voters.contains(new) {
            guard row.voters.contains(old), !row.voters.contains(new) else {
                throw PlacementRefusal(
                    "Group \(group) is on nodes \(row.voters), so it cannot move from node \(old) to node \(new)"
                )
            }
            guard takesReplicas(new) else {
                throw PlacementRefusal("node \(new) takes no replicas: it is absent, drained, full or a standby")
            }
            guard !movesInProgress.contains(where: { $0.group == group }) else {
                throw PlacementRefusal("group \(group) is moving already; see 'thalweg cluster plan'")
            }
            row.voters = (row.voters.filter { $0 != old } + [new]).sorted()
        }
        row.isPinned = true
        table[group] = row
    }

    /// Starts or stops moving all replicas off a node.
    package mutating func drain(_ node: NodeID, isOn: Bool) throws(PlacementRefusal) {
        try checkMember(node)
        guard isOn else {
            table.draining.remove(node)
            table.leaving.remove(node)
            return
        }
        let others = members.count { $0 != node && isStaying($0) }
        guard others >= table.replicationFactor else {
            throw PlacementRefusal(
                "The replicas of node \(node) need \(table.replicationFactor) other nodes, but there are \(others). "
                    + "Add one with 'thalweg cluster join' first"
            )
        }
        table.draining.insert(node)
    }

    /// Starts moving all replicas off a node that is to be removed.
    package mutating func dismiss(_ node: NodeID) throws(PlacementRefusal) {
        for (group, row) in zip(table.groups, table.rows) where row.voters.contains(node) {
            let spares = spares(beside: row.voters)
            let spare = spares.filter(takesReplicas).prefix(1)
            if spare.isEmpty, let unfit = spares.first, directory.isPresent(node) {
                throw PlacementRefusal(
                    "node \(unfit) would have to take group \(group) from node \(node), but it is absent, drained or "
                        + "nearly full; see to that first"
                )
            }
            guard hasMajority(row.voters.filter { $0 != node && !table.leaving.contains($0) } + spare) else {
                throw PlacementRefusal(
                    "without node \(node) no majority of the voters of group \(group) would be alive"
                )
            }
        }
        table.leaving.insert(node)
    }

    /// Unpins all groups and changes the settings; nil leaves a setting unchanged.
    package mutating func balance(replicationFactor: Int?, replaceAfter: Int64?) throws(PlacementRefusal) {
        let (factor, delay) = (replicationFactor ?? table.replicationFactor, replaceAfter ?? table.replaceAfter)
        guard PlacementTable.replicationFactors.contains(factor) else {
            throw PlacementRefusal("A group must have 3 or 5 replicas, not \(factor)")
        }
        guard factor <= max(table.replicationFactor, mainNodes.count) else {
            throw PlacementRefusal("\(factor) replicas need as many nodes, but there are \(mainNodes.count)")
        }
        guard PlacementTable.replacementDelays.contains(delay) else {
            throw PlacementRefusal("The time until a node counts as lost must be 1 s to 30 days, not \(delay) ms")
        }
        table.replicationFactor = factor
        table.replaceAfter = delay
        for place in table.rows.indices { table.rows[place].isPinned = false }
    }

    func checkMember(_ node: NodeID) throws(PlacementRefusal) {
        guard members.contains(node) else {
            throw PlacementRefusal("node \(node) is no member; 'thalweg cluster members' lists them")
        }
    }
}
