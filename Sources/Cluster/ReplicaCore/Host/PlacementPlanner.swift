package import Identifiers

/// Says where the replicas of groups ought to be, one small move at a time (`docs/internals/groups.md`): a learner is
/// added, and when it has caught up it takes the place of a voter, or gets a vote of its own. Whoever asks again after
/// each move, whatever else has happened meanwhile, comes to rest with every group on as many nodes as it should have,
/// none of them leaving, over as many sites as there are, and with about as many replicas on each node.
package struct PlacementPlanner: Sendable {
    package struct Node: Hashable, Sendable {
        package var id: NodeID
        /// Where it stands; what is at one site may fail together. Empty for a cluster without names for that.
        package var site: String
        /// Whether it keeps replicas: one that is away for long, or is to be removed, does not.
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
        /// Learners that lack nothing to speak of.
        package var ready: Set<NodeID>
        /// It is mended, but not moved for the sake of balance.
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

    /// - Parameter replicationFactor: 1 for a server alone, else 3 or 5.
    package init(replicationFactor: Int) {
        precondition(replicationFactor > 0, "Expected at least one replica of each group")
        factor = replicationFactor
    }

    /// - Returns: nil while a learner catches up, and when nothing is to be done.
    package func nextMove(nodes: [Node], groups: [Group]) -> Move? {
        let survey = Survey(nodes: nodes, groups: groups)
        let groups = groups.filter { !$0.isStuck }.sorted { $0.id < $1.id }
        // What was begun is ended first: never two groups at the same time.
        if let group = groups.first(where: { !$0.learners.isEmpty }) { return goOn(group, survey) }
        for group in groups {
            if let move = mend(group, survey) { return move }
        }
        return improve(groups, survey)
    }

    // MARK: What was begun

    private func goOn(_ group: Group, _ survey: Survey) -> Move? {
        guard let learner = group.learners.min(), survey.isStaying(learner) else {
            return group.learners.min().map { .remove(group.id, $0) }
        }
        guard group.ready.contains(learner) else { return nil }
        if let leaving = group.voters.filter({ !survey.isStaying($0) }).min() {
            return .replace(group.id, leaving, by: learner)
        }
        if group.voters.count < factor { return .promote(group.id, learner) }
        // Whoever goes leaves the group at the most sites, and the node with the most to do.
        let choices = group.voters.map { voter in
            (voter: voter, rank: survey.rank(of: group, without: voter, with: learner))
        }
        let present = survey.rank(of: group)
        guard let best = choices.min(by: { $0.rank < $1.rank }), best.rank < present else {
            // What it was begun for has gone another way.
            return .remove(group.id, learner)
        }
        return .replace(group.id, best.voter, by: learner)
    }

    // MARK: What is wrong

    private func mend(_ group: Group, _ survey: Survey) -> Move? {
        let leaving = group.voters.filter { !survey.isStaying($0) }
        if !leaving.isEmpty || group.voters.count < factor, let node = survey.place(for: group) {
            return .addLearner(group.id, node)
        }
        guard group.voters.count > factor else { return nil }
        let surplus = leaving.isEmpty ? group.voters : leaving
        return surplus.min { survey.rank(of: group, without: $0) < survey.rank(of: group, without: $1) }
            .map { .remove(group.id, $0) }
    }

    // MARK: What could be better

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

/// What is known of the nodes.
private struct Survey {
    /// How good a group's place is; less is better.
    struct Rank: Comparable {
        /// Replicas that stand where another one stands.
        var sharedSites: Int
        /// Squares of what all nodes have to do: a move to a node that has nearly as much is none.
        var load: Int

        static func < (left: Rank, right: Rank) -> Bool {
            (left.sharedSites, left.load) < (right.sharedSites, right.load)
        }
    }

    private let nodes: [NodeID: PlacementPlanner.Node]
    /// Replicas by node, those apart that are only on their way.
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

    /// The best of them for one more replica, whichever goes.
    func place(for group: PlacementPlanner.Group) -> NodeID? {
        let staying = group.voters.filter { isStaying($0) }
        return places(for: group).min { left, right in
            let (first, second) = (sharedSites(staying + [left]), sharedSites(staying + [right]))
            return (first, loads[left] ?? 0, left) < (second, loads[right] ?? 0, right)
        }
    }

    func rank(
        of group: PlacementPlanner.Group,
        without leaving: NodeID? = nil,
        with coming: NodeID? = nil
    ) -> Rank {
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
