import Basics
import Comparison
import Testing

@testable import Node

/// Who may compare a state, and for how long.
@Suite struct ComparisonResponderTests {
    @Test func `one comparison at a time, until it ends or nobody goes on with it`() {
        let desk = ComparisonResponder()
        #expect(desk.begin(1, now: 0) == .taken)
        #expect(desk.answer(.sums, 1, now: 10) == .waiting)
        guard case .failed = desk.begin(2, now: 20) else {
            Issue.record("Expected a second comparison to be refused")
            return
        }
        #expect(desk.begin(1, now: 30) == .taken, "it may begin anew")

        #expect(desk.answer(.finish, 1, now: 40) == .taken)
        #expect(desk.begin(2, now: 50) == .taken)
        desk.expire(now: 10_000)
        #expect(desk.answer(.sums, 2, now: 10_000) == .waiting, "somebody has asked lately")
        desk.expire(now: 20_001)
        guard case .failed = desk.answer(.sums, 2, now: 20_002) else {
            Issue.record("Expected a comparison that nobody went on with to be over")
            return
        }
        #expect(desk.begin(3, now: 20_003) == .taken)
    }

    @Test func `no comparison lasts for ever, however often it is asked for`() {
        let desk = ComparisonResponder()
        #expect(desk.begin(1, now: 0) == .taken)
        var now: WallTime = 0
        while now < 600_000 {
            #expect(desk.answer(.sums, 1, now: now) == .waiting)
            now = now + 9_000
        }
        desk.expire(now: now + 1)
        guard case .failed = desk.answer(.sums, 1, now: now + 2) else {
            Issue.record("Expected a comparison that is too long to be over")
            return
        }
    }

    @Test func `a state that nobody asked for is not looked at`() {
        let desk = ComparisonResponder()
        desk.show(nil)
        guard case .failed = desk.answer(.sums, 1, now: 0) else {
            Issue.record("Expected no answer without a comparison")
            return
        }
    }
}
