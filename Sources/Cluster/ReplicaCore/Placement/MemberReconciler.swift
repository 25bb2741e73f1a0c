package import Identifiers
package import RaftCore

/// Brings the members of a group to those that the placement table names. It remembers nothing: each step follows from
/// the members as they are, so whoever leads next goes on where the last leader was interrupted.
package enum MemberReconciler {
    /// The next thing that the leader of a group has to do; nil when there is nothing, or nothing yet. A replica
    /// refuses a step that comes too early or would cost the majority, and is asked again later.
    ///
    /// - Parameters:
    ///   - reach: the leader, and who is alive.
    ///   - address: where a member of the cluster is reached; nil for others.
    package static func step(
        from members: ClusterConfiguration,
        to wanted: [NodeID],
        reach: MemberReach,
        address: (NodeID) -> String?
    ) -> LeaderRequest? {
        guard !members.isJoint else { return nil }
        if let stray = members.learners.first(where: { !wanted.contains($0) }) {
            return .changeMembers(.remove(stray))
        }
        let surplus = members.voters.filter { !wanted.contains($0) }
        // Before anything is copied: another leader would begin the copy anew.
        if surplus == [reach.node], members.voters.count > 1 { return .transferLeadership(to: nil) }
        let others = surplus.filter { $0 != reach.node }
        let going = others.first { !reach.includes($0) } ?? others.first
        if let learner = members.learners.first {
            return .changeMembers(going.map { .replaceVoter($0, by: learner) } ?? .promote(learner))
        }
        if let missing = wanted.first(where: { !members.voters.contains($0) }) {
            return address(missing).map { .changeMembers(.addLearner(missing, address: $0)) }
        }
        return going.map { .changeMembers(.remove($0)) }
    }
}

extension ClusterConfiguration {
    /// Whether these voters are all members that there are.
    package func consists(of wanted: [NodeID]) -> Bool { !isJoint && learners.isEmpty && voters == wanted }
}
