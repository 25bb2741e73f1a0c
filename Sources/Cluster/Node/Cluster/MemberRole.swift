import Basics
import RaftCore

/// A node's role in a group, in ascending order.
enum MemberRole: String, CaseIterable {
    case none, learner, joining, leaving, voter

    static func of(_ node: NodeID, in members: ClusterConfiguration) -> MemberRole {
        let isVoter = members.voters.contains(node)
        if members.isJoint {
            let wasVoter = members.votersOutgoing.contains(node)
            if isVoter != wasVoter { return isVoter ? .joining : .leaving }
        }
        if isVoter { return .voter }
        return members.allMembers.contains(node) ? .learner : .none
    }

    /// A node counts as a voter only once it is one in every group.
    static func least(of roles: [MemberRole]) -> MemberRole {
        MemberRole.allCases.first { roles.contains($0) } ?? .none
    }
}
