package import Basics
package import RaftCore

/// Decides which members vote in group 0, and how many replicas the other groups get (`docs/internals/groups.md`). It
/// is stateless, so the next leader continues where the last one stopped.
package struct VoterPlanner: Sendable {
    package enum Step: Hashable, Sendable {
        /// Gives a learner its vote in every group that all members hold.
        case promote(NodeID)
        /// Changes the votes in group 0.
        case exchange(promoted: [NodeID], demoted: [NodeID])
        /// Stores the first placement table. Only that tells the main site's further nodes from the standby site.
        case beginPlacing(standby: Set<NodeID>)
        case store(PlacementTable)
    }

    /// Those of group 0.
    private let members: ClusterConfiguration
    private let leader: NodeID
    private let policy: GrowthPolicy
    /// Nil without a placement table.
    private let survey: PlacementSurvey?
    package var sites: [NodeID: String] = [:]
    /// The running nodes that `cluster setup` has added to the main site, and that do not know their role yet.
    package var joining: Set<NodeID> = []
    /// Whether the members, their presence and the settings have been the same for a while. Only a node that joins is
    /// served before that, so that nothing here interferes with an operator's change of several steps.
    package var isSteady = false

    package init(_ members: ClusterConfiguration, leader: NodeID, policy: GrowthPolicy, survey: PlacementSurvey?) {
        self.members = members
        self.leader = leader
        self.policy = policy
        self.survey = survey
    }

    /// How many voters group 0 should have.
    package var wanted: Int { policy.voters(present: members.voters.count, nodes: mainCount) }

    private var mainCount: Int {
        guard let survey else { return joining.union(members.voters).count }
        return survey.mainNodes.count { !survey.table.leaving.contains($0) }
    }

    package var nextStep: Step? {
        guard !members.isJoint else { return nil }
        guard let survey else { return stepWithoutTable }
        // A voter at the standby site is a switch-over.
        guard survey.isCurrent, survey.table.standby.isDisjoint(with: members.voters) else { return nil }
        var table = survey.table
        // A node that had not started when the first table was stored could not be told from a standby node.
        table.standby.subtract(joining)
        if policy.failures != nil, isSteady || !joining.isEmpty {
            let factor = policy.voters(present: table.replicationFactor, nodes: mainCount)
            if isSteady || factor > table.replicationFactor { table.replicationFactor = factor }
        }
        return table == survey.table ? stepOfVotes(survey) : .store(table)
    }

    /// The node that gets the vote of one that is being removed; nil if there is none, or no need.
    package func heir(of node: NodeID) -> NodeID? {
        guard let survey, members.voters.contains(node), !members.voters.count.isMultiple(of: 2),
            members.voters.count <= wanted, survey.directory.isPresent(node)
        else { return nil }
        return best(of: spares(survey), beside: members.voters.filter { $0 != node })
    }

    private var stepWithoutTable: Step? {
        let standby = Set(members.learners).subtracting(joining)
        // A promotion may have reached only group 0.
        if let node = joining.filter(members.voters.contains).min() { return .promote(node) }
        if let node = joining.filter(members.learners.contains).min() {
            return members.voters.count < wanted ? .promote(node) : .beginPlacing(standby: standby)
        }
        let isSwitchingOver = standby.contains { node in members.voters.contains { sites[$0] == sites[node] } }
        guard policy.failures != nil, isSteady, members.voters.count > wanted, !isSwitchingOver else { return nil }
        return .beginPlacing(standby: standby)
    }

    private func stepOfVotes(_ survey: PlacementSurvey) -> Step? {
        let (voters, spares) = (members.voters, spares(survey))
        if voters.count < wanted {
            // Two voters survive nothing. An absent learner may be the replacement that the operator has chosen.
            let isAllThere = members.learners.allSatisfy { survey.directory.isPresent($0) || !survey.isStaying($0) }
            let takesAny = policy.failures != nil || voters.count == 2 && isAllThere
            let isNow = isSteady || policy.failures != nil && !joining.isEmpty
            let candidates = takesAny && isNow ? spares : spares.filter(joining.contains)
            if let node = best(of: candidates, beside: voters) { return .exchange(promoted: [node], demoted: []) }
        }
        guard policy.failures != nil, isSteady, survey.movesInProgress.isEmpty, let weakest = weakest(survey) else {
            return nil
        }
        if voters.count > wanted { return .exchange(promoted: [], demoted: [weakest]) }
        let rest = voters.filter { $0 != weakest }
        guard !survey.table.isPaused, let node = best(of: spares, beside: rest) else { return nil }
        let isWider = sharing(node, with: rest) < sharing(weakest, with: rest)
        let isBetter = survey.isLost(weakest) || isWider && voters.allSatisfy(survey.directory.isPresent)
        return isBetter ? .exchange(promoted: [node], demoted: [weakest]) : nil
    }

    /// The main site's learners that could vote now.
    private func spares(_ survey: PlacementSurvey) -> [NodeID] { members.learners.filter(survey.takesReplicas) }

    /// How many of these nodes fail together with that one.
    private func sharing(_ node: NodeID, with others: [NodeID]) -> Int {
        sites[node].map { site in others.count { $0 != node && sites[$0] == site } } ?? 0
    }

    /// The newest of those at the site with the fewest voters.
    private func best(of nodes: [NodeID], beside voters: [NodeID]) -> NodeID? {
        nodes.min { (sharing($0, with: voters), $1) < (sharing($1, with: voters), $0) }
    }

    /// The voter to do without. It is never the leader, which cannot take its own vote.
    private func weakest(_ survey: PlacementSurvey) -> NodeID? {
        func rank(_ node: NodeID) -> (Int, Int, NodeID) {
            let flaws = [survey.isLost(node), !survey.directory.isPresent(node), survey.table.isVacating(node)]
            return (flaws.reduce(0) { $0 * 2 + ($1 ? 1 : 0) }, sharing(node, with: members.voters), node)
        }
        return members.voters.filter { $0 != leader }.max { rank($0) < rank($1) }
    }
}
