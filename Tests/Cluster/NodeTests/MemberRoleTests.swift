import Basics
import RaftCore
import Testing

@testable import Node

/// A node counts for what it can do in all groups.
@Suite struct MemberRoleTests {
    @Test func `a node that is no member is shown as none`() {
        let members = ClusterConfiguration(voters: [NodeID(1)], learners: [NodeID(2)])
        #expect(MemberRole.of(NodeID(1), in: members) == .voter)
        #expect(MemberRole.of(NodeID(2), in: members) == .learner)
        #expect(MemberRole.of(NodeID(3), in: members) == .none)
    }

    @Test func `while members change a voter joins or leaves`() {
        let members = ClusterConfiguration(voters: [NodeID(1), NodeID(2)], votersOutgoing: [NodeID(1), NodeID(3)])
        #expect(MemberRole.of(NodeID(1), in: members) == .voter)
        #expect(MemberRole.of(NodeID(2), in: members) == .joining)
        #expect(MemberRole.of(NodeID(3), in: members) == .leaving)
    }

    @Test(
        arguments: [
            ([MemberRole.voter, .voter], MemberRole.voter), ([.voter, .learner], .learner), ([.learner, .none], .none),
            ([.leaving, .voter], .leaving), ([], .none),
        ]
    )
    func `the least that it is in any group counts`(roles: [MemberRole], least: MemberRole) {
        #expect(MemberRole.least(of: roles) == least)
    }
}
