package import Basics
package import RaftCore

/// The members that a node is connected to.
package struct MemberReach: Hashable, Sendable {
    package var node: NodeID
    /// Without the node itself.
    package var connected: Set<NodeID>

    package init(node: NodeID, connected: Set<NodeID> = []) {
        self.node = node
        self.connected = connected
    }

    package func includes(_ other: NodeID) -> Bool { other == node || connected.contains(other) }

    /// Whether a majority of the voters is reachable, in both halves of a joint configuration.
    package func hasQuorum(_ members: ClusterConfiguration) -> Bool {
        [members.voters, members.votersOutgoing].allSatisfy { voters in
            voters.isEmpty || voters.filter { includes($0) }.count * 2 > voters.count
        }
    }

    /// Why a group does not take commands, or confirms no reads.
    package func noQuorumReason(group: GroupID, _ members: ClusterConfiguration) -> String {
        let voters = members.allVoters
        guard !voters.isEmpty else { return "this node has not received the state of group \(group) yet" }
        guard hasQuorum(members) else {
            let reachable = voters.filter { includes($0) }
            return "there is no quorum: \(reachable.count) of \(voters.count) voters can be reached from node \(node)"
        }
        return "group \(group) has no leader at this moment"
    }
}
