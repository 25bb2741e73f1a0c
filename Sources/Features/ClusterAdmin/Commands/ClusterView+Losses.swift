import CommandLineClient
import JSON

/// How many nodes the cluster can lose.
extension ClusterView {
    /// The voters of each group.
    private var electorates: [[Member]] {
        var voters: [Int: [Member]] = [:]
        for member in members {
            let own = member.roles.filter { $0.role == "voter" || $0.role == "leaving" }.map(\.group)
            let groups = member.roles.isEmpty && member.hasVote ? [0] : own
            for group in Set(groups + member.placedVotes) { voters[group, default: []].append(member) }
        }
        return Array(voters.values)
    }

    /// How many more nodes may fail, whichever they are, before some group has no up-to-date majority; nil if one is
    /// not known to have one now.
    var survivableLosses: Int? {
        // A single server has no members.
        let spare = electorates.map { $0.count(where: \.isHealthy) - ($0.count / 2 + 1) }.min() ?? 0
        return spare < 0 ? nil : spare
    }

    var lossLines: [String] {
        guard let losses = survivableLosses, verdict?.word != .unhealthy else { return [] }
        let more = electorates.joined().allSatisfy(\.isHealthy) ? "" : " more"
        let what = losses == 0 ? "no\(more) node" : "any \(losses)\(more) \(losses == 1 ? "node" : "nodes")"
        return ["  survives the loss of \(what)"] + replicaAdvice
    }

    /// More nodes alone add no safety.
    private var replicaAdvice: [String] {
        let hosts = members.count { $0.hasVote || $0.isAtMainSite || !$0.placedVotes.isEmpty }
        guard hosts >= 5, placement?.read(as: PlacementMessage.self).replicationFactor == 3 else { return [] }
        return [
            "  each group has 3 replicas on the \(hosts) nodes; to survive 2 losses, run: "
                + "thalweg settings set survive-failures 2"
        ]
    }
}
