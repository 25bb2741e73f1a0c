package import Basics
import RaftCore

/// The standby site: which of its nodes follow which groups, and the switch-over to it.
extension PlacementSurvey {
    /// Whether a node has a group's state, and most of its log.
    func hasCopy(of group: GroupID, on node: NodeID) -> Bool {
        guard let report = directory.current(group), report.members.allMembers.contains(node) else { return false }
        let lag = report.lags[node] ?? 0
        // A node that still waits for its snapshot lacks every entry.
        return directory.isPresent(node) && lag <= Self.soundLag && lag < report.index.rawValue
    }

    /// The row's learners, with further standby nodes up to the replication factor. A lost one stays until another can
    /// replace it: after a long outage of the link, the standby site would otherwise delete all its copies.
    func filledLearners(of row: PlacementTable.Row, in table: PlacementTable) -> [NodeID] {
        let free = standbyByLoad(in: table).map(\.node).filter { !(row.learners + row.voters).contains($0) }
        let candidates = row.learners.filter { !isLost($0) } + free + row.learners.filter(isLost)
        return candidates.prefix(max(table.replicationFactor, row.learners.count)).sorted()
    }

    /// The standby nodes that can take a replica, those with the fewest first.
    private func standbyByLoad(in table: PlacementTable) -> [(load: Int, node: NodeID)] {
        table.standby.filter { !table.isVacating($0) && directory.report(of: $0)?.isFull == false }
            .map { node in (load: table.rows.count { $0.learners.contains(node) }, node: node) }
            .sorted { $0 < $1 }
    }

    /// Takes the next step towards an even spread of all groups over the standby site. One group is copied at a time.
    func placeStandby(in next: inout PlacementTable) {
        for (place, row) in next.rows.enumerated() {
            next.rows[place].learners = row.learners.filter {
                next.standby.contains($0) && !row.voters.contains($0) && !next.isVacating($0)
            }
        }
        guard !next.standby.isEmpty, !next.isPaused, groupsBeingCopied.isEmpty else { return }
        for (place, row) in next.rows.enumerated() {
            next.rows[place].learners = filledLearners(of: row, in: next)
            if next.rows[place] != row { return }
        }
        let nodes = standbyByLoad(in: next)
        guard let least = nodes.first, let most = nodes.last, most.load - least.load > 1 else { return }
        let movable = next.rows.firstIndex {
            $0.learners.contains(most.node) && !($0.learners + $0.voters).contains(least.node)
        }
        guard let movable else { return }
        next.rows[movable].learners = next.rows[movable].learners.map { $0 == most.node ? least.node : $0 }.sorted()
    }

    private var groupsBeingCopied: [GroupID] {
        zip(table.groups, table.rows).filter { group, row in
            directory.leader(of: group) != nil
                && row.learners.contains { directory.isPresent($0) && !hasCopy(of: group, on: $0) }
        }.map(\.0)
    }

    var standbyObstacles: [String] {
        guard !table.standby.isEmpty else { return [] }
        let absent = table.standby.sorted().filter { !directory.isPresent($0) }
        let behind = zip(table.groups, table.rows).count { group, row in
            let wanted = filledLearners(of: row, in: table).filter(directory.isPresent)
            return !wanted.allSatisfy { hasCopy(of: group, on: $0) }
        }
        return absent.map { "standby node \($0) is absent; start it, or remove it" }
            + (behind > 0 ? ["the standby site is catching up with \(behind) of the groups"] : [])
    }

    // MARK: Operators' changes

    package mutating func setStandby(_ node: NodeID, isOn: Bool) throws(PlacementRefusal) {
        try checkMember(node)
        if isOn { table.standby.insert(node) } else { table.standby.remove(node) }
    }

    /// The first group that keeps a switch-over to these standby nodes waiting; nil if none does.
    package func groupWithoutCopies(on nodes: Set<NodeID>) -> GroupID? {
        guard nodes.isSubset(of: table.standby) else { return nil }
        return zip(table.groups, table.rows).first { group, row in
            // Voters count too: a group stays where it was if a switch-over is abandoned.
            let holders = (row.voters + row.learners).filter(nodes.contains)
            return holders.count < min(table.replicationFactor, nodes.count)
                || !holders.allSatisfy { hasCopy(of: group, on: $0) }
        }?.0
    }

    /// Gives the standby nodes the votes in all groups, and makes all other members the standby site.
    package mutating func switchOver(to nodes: Set<NodeID>) throws(PlacementRefusal) {
        let others = Set(members).subtracting(nodes)
        guard table.standby != others else { return }
        if let node = nodes.subtracting(table.standby).min() {
            throw PlacementRefusal("node \(node) is not a standby node; name only sites of the standby")
        }
        if let group = groupWithoutCopies(on: nodes) {
            throw PlacementRefusal("the standby site has not caught up with group \(group); repeat the command")
        }
        for (group, row) in zip(table.groups, table.rows) {
            let holders = (row.voters + row.learners).sorted()
            table[group]?.learners = holders.filter(others.contains)
            table[group]?.voters = holders.filter(nodes.contains)
            table[group]?.isPinned = false
        }
        table.standby = others
    }
}
