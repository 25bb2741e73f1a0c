import Basics
import Gateway
import RaftCore
import ReplicaCore
import Synchronization
import System
import Testing

@testable import Node

@Suite struct NodeStatusTests {
    @Test(arguments: [false, true])
    func `a replica shows what it has applied only while it is a member`(isMember: Bool) {
        let node = NodeID(1)
        let logger = Logger.silent
        let runner = GroupRunner(group: 1, node: node, link: nil, clock: NodeClock(), logger: logger)
        runner.view.withLock { $0.appliedIndex = LogIndex(7) }
        let members = ClusterConfiguration(voters: [NodeID(2)], learners: isMember ? [node] : [])
        runner.update(elsewhere: GroupTopology(leader: NodeID(2), members: members))

        let status = NodeStatus.status(ofOthers: runner, report: nil, node: node)

        #expect(status.role == (isMember ? "learner" : "none"))
        #expect(status.appliedIndex == LogIndex(isMember ? 7 : 0))
    }
}
