import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Testing

@Suite struct ClusterLimitTests {
    @Test(arguments: [(500, true), (501, false), (-500, true), (-501, false)] as [(Int64, Bool)])
    func `a node may lead with a clock offset of 500 ms and no more`(offset: Int64, agrees: Bool) {
        var right = LeaderEligibility(isClockKnown: true)

        let verdict = right.compareClocks([offset, offset])

        #expect(verdict?.agrees ?? true == agrees)
    }

    @Test func `a cluster takes 64 members and no more`() throws {
        let harness = try ReplicaHarness()

        let taken = try (2...65 as ClosedRange<UInt64>).filter { node in
            let id = RequestID.client("\(node)")
            try harness.step([.changeMembers(id, .addLearner(NodeID(node), address: "host:\(node)"))])
            return harness.answers[id] == .done
        }

        #expect(taken == Array(2...64))
    }
}
