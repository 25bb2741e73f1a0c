package import Identifiers
package import RaftCore

/// Reconciles a group's members with the placement table. It is stateless: each step follows from the current members,
/// so the next leader continues where the last one stopped.
package enum MemberReconciler {
    /// The next step for a group's leader; nil if there is none, or none yet. A replica refuses a step that is
    /// premature or would lose the majority, and is asked again later.
    ///
    /// - Parameters:
    ///   - reach: the leader and the live nodes.
    ///   - address: returns a cluster member's address; nil for other nodes.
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
        // Transfer before anything is copied, because a new leader would restart the copy.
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
    /// Whether the members are exactly these voters.
    package func consists(of wanted: [NodeID]) -> Bool { !isJoint && learners.isEmpty && voters == wanted }
}
