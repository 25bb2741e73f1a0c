import Basics
import RaftCore
import StateMachine
import Testing

@testable import ReplicaCore

/// The checks that run in servers too.
@Suite struct InvariantTests {
    @Test(arguments: ["is applied and not committed", "group time went back", "keys are given twice"])
    func `a replica that contradicts itself stops before its step reaches the driver`(sentence: String) throws {
        let harness = try ReplicaHarness(voters: [1, 2, 3])
        let host = GroupHost(replica: harness.replica, timing: HostTiming(), time: harness.time)
        _ = try host.step([], time: harness.time)
        switch sentence {
        case "group time went back": harness.replica.position.time = -1
        case "keys are given twice": harness.replica.position.keyCounter = -1
        default: harness.replica.position.appliedIndex = LogIndex(99)
        }

        let error = #expect(throws: BrokenInvariant.self) { try host.step([], time: harness.time) }

        #expect(error?.description.contains(sentence) == true)
    }

    @Test func `a position that has gone back is not saved`() throws {
        let harness = try ReplicaHarness(voters: [1, 2, 3])
        let saved = harness.state.position
        harness.replica.position.keyCounter = -1

        #expect(throws: BrokenInvariant.self) { try harness.replica.save() }

        #expect(harness.state.position == saved)
    }
}
