package import Basics
import RaftCore
package import StateMachine

/// Combines the placement table with the reports of nodes and groups. Decides the next version of the table, what
/// operators are shown, and which replicas a node needs.
package struct PlacementSurvey: Sendable {
    /// A change of a group's nodes.
    package struct Move: Hashable, Sendable {
        package var group: GroupID
        package var from: [NodeID]
        package var to: [NodeID]

        init(_ group: GroupID, before: [NodeID], after: [NodeID]) {
            self.group = group
            from = before.filter { !after.contains($0) }
            to = after.filter { !before.contains($0) }
        }
    }

    /// A move is abandoned if its target has been absent for this many milliseconds. A restart takes less.
    private static let targetPatience: Int64 = 30_000
    /// A voter that lacks more entries is catching up.
    static let soundLag = 1_000
    /// No plan has more steps.
    private static let planLimit = 1_000

    package var table: PlacementTable
    /// The members of group 0, learners included.
    package var members: [NodeID]
    package var directory: GroupDirectory
    /// The site of each node that has one. A group's replicas are spread over the sites.
    package var sites: [NodeID: String] = [:]
    /// A single server is not expected to replicate its groups.
    package var isSingleServer = false
    /// Group 0's slot table.
    package var slots: SlotTable

    /// - Parameter slots: nil while none has moved.
    package init(_ table: PlacementTable, members: [NodeID], directory: GroupDirectory, slots: SlotTable? = nil) {
        self.slots = slots ?? SlotTable(founded: table.counts.founded)
        self.table = table
        self.members = members
        self.directory = directory
    }

    /// Whether no node has a newer table. Nobody acts on an old one, which might undo a move.
    package var isCurrent: Bool { table.version >= directory.newestVersion }

    // MARK: Nodes

    package func isLost(_ node: NodeID) -> Bool { directory.absence(of: node) > table.replaceAfter }
    /// The members outside the standby site.
    var mainNodes: [NodeID] { members.filter { !table.standby.contains($0) } }

    /// Whether a node keeps its voting replicas.
    func isStaying(_ node: NodeID) -> Bool {
        members.contains(node) && !table.standby.contains(node) && !table.isVacating(node) && !isLost(node)
    }

    func takesReplicas(_ node: NodeID) -> Bool { isStaying(node) && directory.report(of: node)?.isFull == false }
    func hasMajority(_ voters: [NodeID]) -> Bool { voters.count(where: directory.isPresent) * 2 > voters.count }

    /// Nodes that could take a replica of a group with these voters, if perhaps not now.
    func spares(beside voters: [NodeID]) -> [NodeID] {
        mainNodes.filter { !voters.contains($0) && !table.leaving.contains($0) && !isLost($0) }
    }

    /// Whether a node has to run a replica of a group: it should be a member, or still is.
    package func needs(_ group: GroupID, on node: NodeID) -> Bool {
        if let row = table[group], row.voters.contains(node) || row.learners.contains(node) { return true }
        return directory[group]?.members.allMembers.contains(node) ?? false
    }

    /// Whether a group no longer needs a node's replica, which has applied up to `applied`. All remaining voters must
    /// be present: one that has missed the removal may still need this node's vote.
    package func canSpare(_ group: GroupID, on node: NodeID, applied: LogIndex) -> Bool {
        guard isCurrent, table[group] != nil, !needs(group, on: node), let report = directory.current(group) else {
            return false
        }
        return report.index >= applied && report.members.allVoters.allSatisfy(directory.isPresent)
    }

    // MARK: Moves

    /// The groups whose members do not match the table yet.
    package var movesInProgress: [Move] {
        zip(table.groups, table.rows).compactMap { group, row in
            guard let members = directory[group]?.members, !members.consists(of: row.voters, beside: row.learners)
            else { return nil }
            return Move(group, before: members.isJoint ? members.votersOutgoing : members.voters, after: row.voters)
        }
    }

    /// Whether the copy for a group's new replica may be throttled: the group is fully replicated without it, and no
    /// voter waits for the same snapshot.
    ///
    /// - Parameter node: the receiver of the copy; nil when asking for its sender.
    package func mayThrottle(_ group: GroupID, to node: NodeID? = nil) -> Bool {
        guard let report = directory.current(group), let row = table[group] else { return false }
        let voters = report.members.allVoters
        let coming = row.voters.filter { !voters.contains($0) }
        guard node.map({ coming.contains($0) }) ?? !coming.isEmpty else { return false }
        return voters.count >= table.replicationFactor
            && voters.allSatisfy { directory.isPresent($0) && report.lags[$0] ?? 0 <= Self.soundLag }
    }

    /// The progress of a move's copy: the receiver's, or else that of the leader making it.
    package func progress(of move: Move) -> CopyProgress? {
        let nodes = move.to + (directory.leader(of: move.group).map { [$0] } ?? [])
        return nodes.flatMap { directory.report(of: $0)?.copies ?? [] }.first { $0.group == move.group }
    }

    /// The moves after the current ones, if nothing else changes.
    package var plannedMoves: [Move] {
        var future = self
        var moves: [Move] = []
        while moves.count < Self.planLimit, let (group, voters) = future.nextMove() {
            moves.append(Move(group, before: future.table[group]?.voters ?? [], after: voters))
            future.table[group]?.voters = voters
        }
        return moves
    }

    /// The table with the next move started, or a hopeless one abandoned; nil if it is unchanged.
    package func afterNextMove() -> PlacementTable? {
        var next = table
        next.draining.formIntersection(members)
        next.leaving.formIntersection(members)
        next.standby.formIntersection(members)
        var isCopying = false
        // A group without a leader cannot move, and must not block the others.
        for move in movesInProgress {
            guard let actual = directory.current(move.group)?.members else { continue }
            isCopying = true
            if !actual.isJoint, isHopeless(move) { next[move.group]?.voters = actual.voters }
        }
        if !isCopying, !table.isPaused, let (group, voters) = nextMove() { next[group]?.voters = voters }
        placeStandby(in: &next)
        return next == table ? nil : next
    }

    private func isHopeless(_ move: Move) -> Bool {
        func isLongGone(_ node: NodeID) -> Bool { isLost(node) || directory.absence(of: node) > Self.targetPatience }
        let voters = table[move.group]?.voters ?? []
        return voters.count(where: isLongGone) * 2 >= voters.count
            || move.to.contains { !isStaying($0) || isLongGone($0) || directory.report(of: $0)?.isFull == true }
    }

    private func nextMove() -> (GroupID, [NodeID])? {
        let planner = PlacementPlanner(replicationFactor: table.replicationFactor)
        let nodes = members.map { node in
            var planned = PlacementPlanner.Node(node, site: sites[node] ?? "", isStaying: isStaying(node))
            planned.takesReplicas = takesReplicas(node)
            return planned
        }
        // While an absent node may still return, make only necessary moves.
        let isCalm = members.allSatisfy { directory.isPresent($0) || !isStaying($0) }
        var groups = zip(table.groups, table.rows).map { group, row in
            var planned = PlacementPlanner.Group(group, voters: row.voters)
            let isSound = row.voters.allSatisfy(isStaying) && row.voters.count >= table.replicationFactor
            planned.isPinned = row.isPinned || !isCalm
            planned.isStuck = directory.leader(of: group) == nil || !hasMajority(row.voters) || isSound && !isCalm
            return planned
        }
        for _ in groups.indices {
            guard let (group, voters) = planner.nextVoters(nodes: nodes, groups: groups) else { break }
            if hasMajority(voters) { return (group, voters) }
            groups[Int(group.rawValue) - 1].isStuck = true
        }
        // No node can take these replicas, so the group continues with fewer.
        for group in groups where !group.isStuck {
            let rest = group.voters.filter { members.contains($0) && !table.leaving.contains($0) }
            let costsCopy = group.voters.contains { !rest.contains($0) && directory.isPresent($0) }
            if costsCopy, !spares(beside: group.voters).isEmpty { continue }
            if rest != group.voters, hasMajority(rest) { return (group.id, rest) }
        }
        return nil
    }

    // MARK: Added groups

    /// The table with added groups one step nearer to service; nil if there is none to take. Group 0 refuses to make a
    /// group visible that lacks definitions.
    package func afterOpening() -> PlacementTable? {
        var next = table
        let counts = table.counts
        if counts.serving < counts.visible, uninformed.isEmpty {
            next.counts.serving = counts.visible
        } else if counts.visible < counts.total, directory.leader(of: table.groups[counts.visible]) != nil {
            next.counts.visible += 1
        }
        return next == table ? nil : next
    }

    /// The table with all added groups visible that have leaders, up to the first without one; nil unless they are
    /// several. Group 0 refuses it if one of them lacks definitions, and `afterOpening` is the next to try.
    package func afterOpeningSeveral() -> PlacementTable? {
        let ready = table.groups.dropFirst(table.counts.visible).prefix { directory.leader(of: $0) != nil }
        guard ready.count > 1 else { return nil }
        var next = table
        next.counts.visible += ready.count
        return next
    }

    /// Members whose searches might miss an instance in the newest groups, which therefore get none yet.
    private var uninformed: [NodeID] {
        members.filter { directory.report(of: $0)?.visibleGroups ?? 0 < table.counts.visible }
    }

    // MARK: For operators

    /// The number of groups whose preferred leader is available but does not lead.
    package func leadersToMove(to preferred: (GroupID, _ voters: [NodeID]) -> NodeID?) -> Int {
        zip(table.groups, table.rows).count { group, row in
            guard let leader = directory.leader(of: group), let wanted = preferred(group, row.voters) else {
                return false
            }
            return wanted != leader && directory.report(of: wanted)?.isFull == false
        }
    }

    /// The problems that keep the cluster from matching the table's settings, and that moves alone cannot fix.
    package var obstacles: [String] {
        var found = table.groups.prefix(table.counts.visible).filter { directory.leader(of: $0) == nil }
            .map { "group \($0) has no leader" }
        let moves = plannedMoves
        if table.isPaused, !moves.isEmpty { found.append("moves are paused; see 'thalweg cluster resume-moves'") }
        if moves.isEmpty, !isSingleServer, table.rows.contains(where: { $0.voters.count < table.replicationFactor }) {
            found.append("some groups have fewer than \(table.replicationFactor) replicas; add a node")
        }
        for node in members {
            let held = table.rows.count { $0.voters.contains(node) }
            if !isStaying(node), held > moves.count(where: { $0.from.contains(node) }) {
                found.append("no node can take over the replicas of node \(node); add one with 'thalweg cluster join'")
            } else if !directory.isPresent(node), isStaying(node) {
                let seconds = (table.replaceAfter - directory.absence(of: node)) / 1_000
                found.append("node \(node) is absent; it counts as lost in \(seconds) s")
            }
            if !directory.isPresent(node), table.counts.serving < table.counts.total {
                found.append("new groups wait for node \(node); start it or remove it")
            }
        }
        return found + standbyObstacles
    }
}

extension PlacementPlanner {
    /// The voters that a group has once the next move is over.
    fileprivate func nextVoters(nodes: [Node], groups: [Group]) -> (GroupID, [NodeID])? {
        var move = nextMove(nodes: nodes, groups: groups)
        if case .addLearner(let id, let node)? = move {
            let begun = groups.map { $0.id == id ? Group(id, voters: $0.voters, learners: [node], ready: [node]) : $0 }
            move = nextMove(nodes: nodes, groups: begun)
        }
        func voters(_ id: GroupID) -> [NodeID] { groups.first { $0.id == id }?.voters ?? [] }
        return switch move {
        case .promote(let id, let node): (id, (voters(id) + [node]).sorted())
        case .replace(let id, let old, let new): (id, (voters(id).filter { $0 != old } + [new]).sorted())
        case .remove(let id, let node): (id, voters(id).filter { $0 != node })
        case .addLearner, nil: nil
        }
    }
}
