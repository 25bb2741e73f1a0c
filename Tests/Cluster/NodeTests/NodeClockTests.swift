import Basics
import Testing

@testable import Node

@Suite struct NodeClockTests {
    @Test func `a wait leaves out the part of a millisecond that has passed`() {
        let clock = NodeClock(ahead: 5_000)
        let time = clock.now + 600_000

        let seconds = clock.seconds(until: time)

        #expect(seconds < 600)
        #expect(seconds > Double(time - clock.now) / 1_000 - 0.001_001, "it would end too early")
    }
}
