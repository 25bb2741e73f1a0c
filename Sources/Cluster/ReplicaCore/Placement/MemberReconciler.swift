package import Basics
package import RaftCore

/// Reconciles a group's members with the placement table. It is stateless: each step follows from the current members,
/// so the next leader continues where the last one stopped.
package enum MemberReconciler {
    /// The next step for a group's leader; nil if there is none, or none yet. A replica refuses a step that is
    /// premature or would lose the majority, and is asked again later.
    ///
    /// - Parameters:
    ///   - standby: the nodes that should be learners for good.
    ///   - reach: the leader and the live nodes.
    ///   - address: returns a cluster member's address; nil for other nodes.
    package static func step(
        from members: ClusterConfiguration,
        to wanted: [NodeID],
        standby: [NodeID] = [],
        reach: MemberReach,
        address: (NodeID) -> String?
    ) -> LeaderRequest? {
        guard !members.isJoint else { return nil }
        if let stray = members.learners.first(where: { !wanted.contains($0) && !standby.contains($0) }) {
            return .changeMembers(.remove(stray))
        }
        if members.voters.contains(where: standby.contains),
            let step = switchOverStep(from: members, to: wanted, reach: reach)
        {
            return step
        }
        let surplus = members.voters.filter { !wanted.contains($0) }
        // Transfer before anything is copied, because a new leader would restart the copy.
        if surplus == [reach.node], members.voters.count > 1 { return .transferLeadership(to: nil) }
        let others = surplus.filter { $0 != reach.node }
        let going = others.first { !reach.includes($0) } ?? others.first
        if let learner = members.learners.first(where: wanted.contains) {
            return .changeMembers(going.map { .replaceVoter($0, by: learner) } ?? .promote(learner))
        }
        if let missing = wanted.first(where: { !members.voters.contains($0) }) {
            return address(missing).map { .changeMembers(.addLearner(missing, address: $0)) }
        }
        if let going { return .changeMembers(.remove(going)) }
        guard let missing = standby.first(where: { !members.allMembers.contains($0) }) else { return nil }
        return address(missing).map { .changeMembers(.addLearner(missing, address: $0)) }
    }

    /// The next step that makes the wanted learners voters, and the other voters learners; nil if there is none, or
    /// too few of the wanted nodes are ready. The leader keeps its vote until it has handed over, so that the group
    /// never waits for an election.
    package static func switchOverStep(
        from members: ClusterConfiguration,
        to wanted: [NodeID],
        reach: MemberReach
    ) -> LeaderRequest? {
        let ready = wanted.filter { members.allMembers.contains($0) && reach.includes($0) }
        guard !members.isJoint, ready.count * 2 > wanted.count else { return nil }
        let promoted = ready.filter(members.learners.contains)
        let demoted = members.voters.filter { !wanted.contains($0) && $0 != reach.node }
        guard promoted.isEmpty, demoted.isEmpty else {
            return .changeMembers(.exchange(promoted: promoted, demoted: demoted))
        }
        return wanted.contains(reach.node) ? nil : .transferLeadership(to: nil)
    }
}

extension ClusterConfiguration {
    /// Whether the members are exactly these voters, and any of these standby nodes.
    package func consists(of wanted: [NodeID], beside standby: [NodeID] = []) -> Bool {
        !isJoint && learners.allSatisfy(standby.contains) && voters == wanted
    }
}
