package import Basics
package import Records
package import StateMachine

/// The desired placement of the groups of instances (`docs/internals/groups.md`), stored in group 0. Each group's
/// own log has its actual members, and its leader reconciles the two.
package struct PlacementTable: Hashable, Sendable {
    package struct Row: Hashable, Sendable {
        /// The nodes that should have the group, sorted.
        package var voters: [NodeID]
        /// The nodes that an added group began on; empty for one that the cluster was founded with.
        package var founders: [NodeID] = []
        /// The standby nodes that follow the group without a vote, sorted.
        package var learners: [NodeID] = []
        /// The standby nodes that an added group began on.
        package var foundingLearners: [NodeID] = []
        /// Whether an operator has placed it. It then moves only off nodes that are lost or drained.
        package var isPinned = false

        package init(voters: [NodeID], founders: [NodeID] = []) {
            self.voters = voters.sorted()
            self.founders = founders.sorted()
        }
    }

    package static let replicationFactors = [3, 5]
    /// From a second to thirty days, in milliseconds.
    package static let replacementDelays: ClosedRange<Int64> = 1_000...2_592_000_000
    private static let format: UInt8 = 2
    /// Written only once there is a standby site.
    private static let standbyFormat: UInt8 = 3

    /// 0 for one that was never stored.
    package var version: Int64 = 0
    package var counts: GroupCounts
    /// One for each group, from group 1 on.
    package var rows: [Row]
    package var replicationFactor = 3
    /// A node's replicas are recreated elsewhere after this many milliseconds of silence.
    package var replaceAfter: Int64 = 300_000
    /// Whether automatic moves are paused.
    package var isPaused = false
    /// Nodes whose replicas are moved away, as far as others can take them.
    package var draining: Set<NodeID> = []
    /// Nodes that are being removed. They lose their replicas even if no other node can take them.
    package var leaving: Set<NodeID> = []
    /// The nodes of the standby site. They get no vote until a switch-over or a takeover.
    package var standby: Set<NodeID> = []
    /// Groups that get no new instances and give up their slots.
    package var drainedGroups: Set<GroupID> = []
    /// Drained groups whose last instance has ended.
    package var retiredGroups: Set<GroupID> = []
    /// The last slot move that was started. The slot table shows whether it has finished.
    package var slotMove: SlotMove?

    /// The table of a cluster whose groups are where it was founded.
    package init(voters: [[NodeID]]) {
        counts = GroupCounts(founded: voters.count)
        rows = voters.map { Row(voters: $0) }
    }

    package var groups: [GroupID] { GroupCounts.groups(rows.count) }

    package subscript(group: GroupID) -> Row? {
        get { rows.indices.contains(Int(group.rawValue) - 1) ? rows[Int(group.rawValue) - 1] : nil }
        set { if let newValue { rows[Int(group.rawValue) - 1] = newValue } }
    }

    /// Whether a node is being drained or removed.
    package func isVacating(_ node: NodeID) -> Bool { draining.contains(node) || leaving.contains(node) }

    // MARK: Leaders

    /// The preferred leader of each group, so that no node leads more of them than it has to.
    package var leaders: [GroupID: NodeID] {
        var assignment = LeaderAssignment(candidates: rows.map { row in row.voters.filter { !isVacating($0) } })
        var open = rows.indices.filter { !assignment.candidates[$0].isEmpty }
        let nodeCount = Set(assignment.candidates.joined()).count
        // A matching by augmenting paths, in which each round lets every node lead one more.
        while !open.isEmpty {
            assignment.share += 1
            // Nodes at which a search has failed have no room for the rest of the round.
            var full: Set<NodeID> = []
            for row in open where full.count < nodeCount {
                var visited = full
                if !assignment.assign(row, visited: &visited) { full = visited }
            }
            open.removeAll { assignment.leaders[$0] != nil }
        }
        var found: [GroupID: NodeID] = [:]
        for (group, leader) in zip(groups, assignment.leaders) { found[group] = leader }
        return found
    }

    // MARK: Stored form

    /// All but the version and the counts, which the engine reads and stores beside it.
    package var content: [UInt8] {
        var writer = ByteWriter()
        let hasStandby = !standby.isEmpty || rows.contains { !$0.learners.isEmpty || !$0.foundingLearners.isEmpty }
        writer.write(hasStandby ? Self.standbyFormat : Self.format)
        writer.write(replicationFactor)
        writer.write(replaceAfter)
        writer.write(isPaused)
        writer.write(nodes: draining.sorted())
        writer.write(nodes: leaving.sorted())
        for row in rows {
            writer.write(nodes: row.voters)
            writer.write(nodes: row.founders)
            writer.write(row.isPinned)
        }
        writer.write(list: drainedGroups.sorted())
        writer.write(list: retiredGroups.sorted())
        writer.write(slotMove) { $1.write(to: &$0) }
        guard hasStandby else { return writer.bytes }
        writer.write(nodes: standby.sorted())
        for row in rows {
            writer.write(nodes: row.learners)
            writer.write(nodes: row.foundingLearners)
        }
        return writer.bytes
    }

    /// - Throws: `DecodingFailure`.
    package init(version: Int64, counts: GroupCounts, content: [UInt8]) throws {
        var reader = ByteReader(content)
        let format = try reader.byte()
        guard format == Self.format || format == Self.standbyFormat else {
            throw DecodingFailure("The placement has format \(format), but this release reads \(Self.format)")
        }
        self.version = version
        self.counts = counts
        replicationFactor = try reader.int()
        replaceAfter = try reader.int64()
        isPaused = try reader.bool()
        draining = Set(try Membership.nodes(&reader))
        leaving = Set(try Membership.nodes(&reader))
        rows = try (0..<counts.total).map { _ in
            var row = Row(voters: try Membership.nodes(&reader), founders: try Membership.nodes(&reader))
            row.isPinned = try reader.bool()
            return row
        }
        drainedGroups = Set(try reader.list { try $0.group() })
        retiredGroups = Set(try reader.list { try $0.group() })
        slotMove = try reader.optional { try SlotMove(from: &$0) }
        if format == Self.standbyFormat {
            standby = Set(try Membership.nodes(&reader))
            for place in rows.indices {
                rows[place].learners = try Membership.nodes(&reader)
                rows[place].foundingLearners = try Membership.nodes(&reader)
            }
        }
        let drainable = Set(GroupCounts.groups(counts.total).dropFirst())
        guard reader.isAtEnd, Self.replicationFactors.contains(replicationFactor),
            drainedGroups.isSubset(of: drainable), retiredGroups.isSubset(of: drainedGroups),
            Self.replacementDelays.contains(replaceAfter), rows.allSatisfy({ !$0.voters.isEmpty })
        else { throw DecodingFailure("Expected a placement of \(counts.total) groups, but got other bytes") }
    }
}

/// The state of the matching of leaders to rows.
private struct LeaderAssignment {
    let candidates: [[NodeID]]
    private(set) var leaders: [NodeID?]
    /// How many groups a node may lead.
    var share = 0
    private var loads: [NodeID: Int] = [:]

    init(candidates: [[NodeID]]) {
        self.candidates = candidates
        leaders = Array(repeating: nil, count: candidates.count)
    }

    /// Assigns a row an unvisited leader, reassigning other rows if necessary.
    mutating func assign(_ row: Int, visited: inout Set<NodeID>) -> Bool {
        guard !candidates[row].allSatisfy({ visited.contains($0) }) else { return false }
        let fresh = candidates[row].filter { !visited.contains($0) }
        if let free = fresh.first(where: { loads[$0, default: 0] < share }) {
            leaders[row] = free
            loads[free, default: 0] += 1
            return true
        }
        visited.formUnion(fresh)
        for other in candidates.indices {
            guard let node = leaders[other], fresh.contains(node), assign(other, visited: &visited) else { continue }
            leaders[row] = node
            return true
        }
        return false
    }
}

extension ByteWriter {
    /// The counterpart of `Membership.nodes`.
    package mutating func write(nodes: [NodeID]) {
        write(UInt64(nodes.count))
        for node in nodes { write(node.rawValue) }
    }
}
