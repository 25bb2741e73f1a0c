import Drills
import StateMachine
import Testing

/// Drills import nothing of the engine, so they repeat its limits.
@Suite struct DrillLimitTests {
    @Test func `a scenario may have as many groups as a cluster`() {
        #expect(Scenario.groupLimit == GroupCounts.limit)
    }
}
