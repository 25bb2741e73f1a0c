package import Basics

/// Plans the placement of replicas, one small move at a time (`docs/internals/groups.md`): a learner is added, and once
/// it has caught up it replaces a voter or is promoted. Repeated calls converge, whatever happens in between: every
/// group gets its replication factor, on no leaving node, over as many sites as possible, with about equally many
/// replicas on each node.
package struct PlacementPlanner: Sendable {
    package struct Node: Hashable, Sendable {
        package var id: NodeID
        /// Nodes of one site may fail together. Empty in a cluster without sites.
        package var site: String
        /// Whether it keeps its replicas. False if it is lost or is being removed.
        package var isStaying: Bool
        /// Whether it can be given another replica now.
        package var takesReplicas = true

        package init(_ id: NodeID, site: String = "", isStaying: Bool = true) {
            self.id = id
            self.site = site
            self.isStaying = isStaying
        }
    }

    package struct Group: Hashable, Sendable {
        package var id: GroupID
        package var voters: [NodeID]
        package var learners: [NodeID]
        /// Learners that have caught up.
        package var ready: Set<NodeID>
        /// A pinned group is repaired, but not rebalanced.
        package var isPinned = false
        /// It cannot be changed now, and only counts as load.
        package var isStuck = false

        package init(_ id: GroupID, voters: [NodeID], learners: [NodeID] = [], ready: Set<NodeID> = []) {
            self.id = id
            self.voters = voters
            self.learners = learners
            self.ready = ready
        }

        fileprivate var members: [NodeID] { voters + learners }
    }

    package enum Move: Hashable, Sendable {
        case addLearner(GroupID, NodeID)
        case promote(GroupID, NodeID)
        /// In one step, through a joint configuration.
        case replace(GroupID, NodeID, by: NodeID)
        case remove(GroupID, NodeID)
    }

    /// Voters that each group should have.
    private let factor: Int

    /// - Parameter replicationFactor: 1 for a single server, else 3 or 5.
    package init(replicationFactor: Int) {
        precondition(replicationFactor > 0, "Expected at least one replica of each group")
        factor = replicationFactor
    }

    /// - Returns: nil while a learner catches up, and when nothing is to be done.
    package func nextMove(nodes: [Node], groups: [Group]) -> Move? {
        let survey = Survey(nodes: nodes, groups: groups)
        let groups = groups.filter { !$0.isStuck }.sorted { $0.id < $1.id }
        // Finish the move in progress first: only one group moves at a time.
        if let group = groups.first(where: { !$0.learners.isEmpty }) { return proceed(group, survey) }
        for group in groups {
            if let move = repair(group, survey) { return move }
        }
        return improve(groups, survey)
    }

    // MARK: Moves in progress

    private func proceed(_ group: Group, _ survey: Survey) -> Move? {
        guard let learner = group.learners.min(), survey.isStaying(learner) else {
            return group.learners.min().map { .remove(group.id, $0) }
        }
        guard group.ready.contains(learner) else { return nil }
        if let leaving = group.voters.filter({ !survey.isStaying($0) }).min() {
            return .replace(group.id, leaving, by: learner)
        }
        if group.voters.count < factor { return .promote(group.id, learner) }
        // Replace the voter whose removal leaves the most sites, and then the one on the busiest node.
        let choices = group.voters.map { voter in
            (voter: voter, rank: survey.rank(of: group, without: voter, with: learner))
        }
        let present = survey.rank(of: group)
        guard let best = choices.min(by: { $0.rank < $1.rank }), best.rank < present else {
            // The move is no longer an improvement.
            return .remove(group.id, learner)
        }
        return .replace(group.id, best.voter, by: learner)
    }

    // MARK: Repairs

    private func repair(_ group: Group, _ survey: Survey) -> Move? {
        let leaving = group.voters.filter { !survey.isStaying($0) }
        if !leaving.isEmpty || group.voters.count < factor, let node = survey.place(for: group) {
            return .addLearner(group.id, node)
        }
        guard group.voters.count > factor else { return nil }
        let surplus = leaving.isEmpty ? group.voters : leaving
        return surplus.min { survey.rank(of: group, without: $0) < survey.rank(of: group, without: $1) }
            .map { .remove(group.id, $0) }
    }

    // MARK: Rebalancing

    private func improve(_ groups: [Group], _ survey: Survey) -> Move? {
        for group in groups where group.voters.count == factor && !group.isPinned {
            let present = survey.rank(of: group)
            var best: (node: NodeID, rank: Survey.Rank)?
            for node in survey.places(for: group) {
                for voter in group.voters {
                    let rank = survey.rank(of: group, without: voter, with: node)
                    if rank < present, best.map({ rank < $0.rank }) ?? true { best = (node, rank) }
                }
            }
            if let best { return .addLearner(group.id, best.node) }
        }
        return nil
    }
}

/// The nodes and their loads.
private struct Survey {
    /// The quality of a group's placement; lower is better.
    struct Rank: Comparable {
        /// The number of replicas that share a site with another.
        var sharedSites: Int
        /// The sum of the squared loads, so that a move to a nearly equally loaded node is no improvement.
        var load: Int

        static func < (left: Rank, right: Rank) -> Bool {
            (left.sharedSites, left.load) < (right.sharedSites, right.load)
        }
    }

    private let nodes: [NodeID: PlacementPlanner.Node]
    /// The number of voting replicas on each node.
    private var loads: [NodeID: Int] = [:]

    init(nodes: [PlacementPlanner.Node], groups: [PlacementPlanner.Group]) {
        self.nodes = Dictionary(nodes.map { ($0.id, $0) }) { $1 }
        for group in groups {
            for voter in group.voters { loads[voter, default: 0] += 1 }
        }
    }

    func isStaying(_ node: NodeID) -> Bool { nodes[node]?.isStaying ?? false }

    /// Nodes that may get a replica of the group, in a fixed order.
    func places(for group: PlacementPlanner.Group) -> [NodeID] {
        nodes.values.filter { $0.isStaying && $0.takesReplicas && !group.members.contains($0.id) }.map(\.id).sorted()
    }

    /// The best node for one more replica, regardless of which one is removed.
    func place(for group: PlacementPlanner.Group) -> NodeID? {
        let staying = group.voters.filter { isStaying($0) }
        return places(for: group).min { left, right in
            let (first, second) = (sharedSites(staying + [left]), sharedSites(staying + [right]))
            return (first, loads[left] ?? 0, left) < (second, loads[right] ?? 0, right)
        }
    }

    func rank(of group: PlacementPlanner.Group, without leaving: NodeID? = nil, with coming: NodeID? = nil) -> Rank {
        var loads = loads
        if let leaving { loads[leaving, default: 0] -= 1 }
        if let coming { loads[coming, default: 0] += 1 }
        let voters = group.voters.filter { $0 != leaving } + (coming.map { [$0] } ?? [])
        return Rank(sharedSites: sharedSites(voters), load: loads.values.reduce(0) { $0 + $1 * $1 })
    }

    private func sharedSites(_ voters: [NodeID]) -> Int {
        let sites = voters.compactMap { nodes[$0]?.site }.filter { !$0.isEmpty }
        return sites.count - Set(sites).count
    }
}
