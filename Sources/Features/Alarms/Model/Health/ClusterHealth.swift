package import Basics

/// All members as one of them sees them.
package struct ClusterHealth: Hashable, Sendable {
    /// One member.
    package struct Entry: Hashable, Sendable {
        package var member: NodeFacts.Member
        package var liveness: Liveness
        /// Nil unless it is recent.
        package var heartbeat: Heartbeat?

        package var node: NodeID { member.node }
    }

    package let observer: NodeID
    /// By id.
    package var nodes: [Entry] = []
    var groups: [GroupID: [NodeFacts.Member]] = [:]

    package subscript(node: NodeID) -> Entry? { nodes.first { $0.node == node } }

    package var voters: [Entry] { nodes.filter { $0.member.isVoter } }

    /// Whether the observer hears a majority of the voters; nil while that depends on nodes that may be starting.
    package var hasQuorum: Bool? {
        if isMajority({ $0.liveness == .up }) { return true }
        return nodes.isEmpty || isMajority({ $0.liveness == .up || $0.liveness == .unknown }) ? nil : false
    }

    /// Whether every node that may be running has recently reported which groups it leads.
    var isComplete: Bool { nodes.allSatisfy { $0.heartbeat != nil || $0.liveness.isDown || $0.liveness == .stopped } }

    /// The members that seem not to run, and that no group needs for its majority, such as a standby site's.
    package var absentLearners: Set<NodeID> {
        let voting = Set(groups.values.joined().filter(\.isVoter).map(\.node))
        return Set(nodes.filter { $0.liveness != .up && $0.liveness != .unreachable }.map(\.node)).subtracting(voting)
    }

    /// Whether some group stops while one of its voters does.
    package var lacksSpareVoter: Bool {
        voters.count < 3 || groups.values.contains { members in (1...2).contains(members.count { $0.isVoter }) }
    }

    /// Whether every group in which the observer votes can do without it.
    package var isObserverDispensable: Bool {
        let sound = nodes.filter { $0.node != observer && $0.heartbeat?.hasStorageTrouble == false }.map { $0.node }
        return groups.values.allSatisfy { members in
            let voters = members.filter { $0.isVoter }.map { $0.node }
            let others = voters.count { sound.contains($0) }
            return !voters.contains(observer) || others * 2 > voters.count
        }
    }

    /// Includes groups that have no replica left.
    var leaderlessGroups: [GroupID] { Set(groups.keys).subtracting(leaders.keys).sorted() }

    private func isMajority(_ counts: (Entry) -> Bool) -> Bool {
        let voters = voters
        return voters.count(where: counts) * 2 > voters.count
    }

    /// For each group that has one, the node that claims leadership in the latest term. A node whose disk hangs keeps
    /// claiming an earlier term.
    package var leaders: [GroupID: NodeID] {
        var terms: [GroupID: Term] = [:]
        var leaders: [GroupID: NodeID] = [:]
        for entry in nodes {
            for replica in entry.heartbeat?.replicas ?? [] {
                let latest = terms[replica.group] ?? .zero
                if replica.term > latest { (terms[replica.group], leaders[replica.group]) = (replica.term, nil) }
                if replica.isLeader, replica.term >= latest { leaders[replica.group] = entry.node }
            }
        }
        return leaders
    }

    /// The latest report of each group's leader.
    var leads: [GroupID: (leader: NodeID, replica: ReplicaProgress)] {
        let leaders = leaders
        var leads: [GroupID: (leader: NodeID, replica: ReplicaProgress)] = [:]
        for entry in nodes {
            for replica in entry.heartbeat?.replicas ?? [] where leaders[replica.group] == entry.node {
                leads[replica.group] = (entry.node, replica)
            }
        }
        return leads
    }

    /// As the group's leader lists them, if it does.
    func voters(of lead: ReplicaProgress) -> [NodeID] {
        lead.followers.isEmpty
            ? (groups[lead.group] ?? []).filter { $0.isVoter }.map { $0.node }
            : lead.followers.filter { $0.isVoter }.map { $0.node }
    }

    /// For each group, the highest index that any node knows to be committed.
    package var commitIndexes: [GroupID: LogIndex] {
        let replicas = nodes.flatMap { $0.heartbeat?.replicas ?? [] }
        return Dictionary(replicas.map { ($0.group, $0.commitIndex) }) { max($0, $1) }
    }
}
