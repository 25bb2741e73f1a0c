import Authentication
import Testing

@Suite struct RateLimiterTests {
    private let start = ContinuousClock.now

    @Test func `a name gets its rate in each second, whatever others do`() {
        let limiter = RateLimiter()

        let first = (0..<5).count { _ in limiter.admits("ada", rate: 3, at: start) }
        let other = (0..<5).count { _ in limiter.admits("grace", rate: 3, at: start) }
        let later = (0..<5).count { _ in limiter.admits("ada", rate: 3, at: start + .seconds(60)) }

        #expect([first, other, later] == [3, 3, 3])
    }

    @Test func `idle names are forgotten, and a busy one is not`() {
        let limiter = RateLimiter()
        var admitted = 0

        for step in 0..<10_000 {
            let now = start + .milliseconds(10 * step)
            _ = limiter.admits("client \(step)", rate: 1, at: now)
            if limiter.admits("busy", rate: 1, at: now) { admitted += 1 }
        }

        #expect(limiter.count <= 1_025)
        #expect((99...100).contains(admitted))
    }
}
