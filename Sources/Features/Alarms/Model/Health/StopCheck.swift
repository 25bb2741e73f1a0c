package import Basics

/// Decides whether a node can stop now: every group must keep a quorum that is up to date, and can elect a leader.
///
/// Heartbeats are always a little old, so a voter counts only with proof from after the question. The driver creates
/// the check, probes the `witnesses`, and asks for the `obstacles` until there are none or its patience ends.
package struct StopCheck: Sendable {
    /// How long a driver waits for responses, and then for heartbeats that show the commits, in milliseconds.
    package static let patience: Int64 = 1_500

    /// The other nodes that seem to run.
    package let witnesses: [NodeID]
    /// The witnesses that have responded to a request since the check was created.
    package var responded: Set<NodeID> = []
    private let node: NodeID
    /// What was committed when the check was created.
    private let commits: [GroupID: LogIndex]

    package init(stopping node: NodeID, in picture: ClusterHealth) {
        self.node = node
        commits = picture.commitIndexes
        witnesses = picture.nodes.filter { $0.liveness == .up && $0.node != node && $0.node != picture.observer }
            .map { $0.node }
    }

    /// One sentence for each group that could stop, in group order; empty if the node can stop.
    package func obstacles(_ picture: ClusterHealth, _ verdict: HealthVerdict) -> [String] {
        guard !picture.nodes.isEmpty else { return ["node \(picture.observer) does not know the members yet"] }
        return picture.groups.keys.sorted().compactMap { obstacle(in: $0, picture, verdict) }
    }

    private func obstacle(in group: GroupID, _ picture: ClusterHealth, _ verdict: HealthVerdict) -> String? {
        guard let (leader, lead) = verdict.leads[group] else { return "group \(group) has no known leader" }
        guard !lead.isChangingVoters else { return "group \(group) is changing its voters" }
        let voters = picture.voters(of: lead)
        let majority = voters.count / 2 + 1
        let others = voters.filter { $0 != node }
        let doubts = others.map { doubt(about: $0, in: lead, picture, verdict) }
        let sound = zip(others, doubts).filter { $1 == nil }.map { $0.0 }
        guard sound.count >= majority else {
            let summary = "group \(group) would have \(sound.count) of \(voters.count) voters up to date"
            return (["\(summary), and needs \(majority)"] + doubts.compactMap { $0 }).joined(separator: "; ")
        }
        func hears(_ one: NodeID, _ other: NodeID) -> Bool {
            one == other || picture[one]?.heartbeat?.liveness(of: other) == .up
        }
        // A leader that stays must keep its quorum, since nobody can be sure that another is elected.
        let candidates = sound.contains(leader) ? [leader] : sound.filter { mayLead(picture[$0]?.heartbeat) }
        let canLead = candidates.contains { one in sound.count { hears(one, $0) && hears($0, one) } >= majority }
        return canLead ? nil : "no other voter of group \(group) may lead and reaches a majority without node \(node)"
    }

    private func mayLead(_ heartbeat: Heartbeat?) -> Bool {
        heartbeat?.findings.contains { $0.isOf(.clockSkew) } == false
    }

    /// Why a voter cannot be counted on; nil if it can.
    private func doubt(
        about voter: NodeID,
        in lead: ReplicaProgress,
        _ picture: ClusterHealth,
        _ verdict: HealthVerdict
    ) -> String? {
        if let member = verdict[voter], member.condition >= .behind { return member.reason }
        guard let heartbeat = picture[voter]?.heartbeat, voter == picture.observer || responded.contains(voter) else {
            return "node \(voter) does not respond to node \(picture.observer)"
        }
        guard !heartbeat.hasStorageTrouble else { return "node \(voter) has a critical alarm about its storage" }
        guard verdict[voter]?.replicas[lead.group] == .healthy,
            let replica = heartbeat.replicas.first(where: { $0.group == lead.group }), replica.term == lead.term,
            replica.appliedIndex >= commits[lead.group] ?? lead.commitIndex
        else { return "node \(voter) has not confirmed the latest entries" }
        return nil
    }
}
