/// A token bucket for rate limiting.
package struct TokenBucket: Sendable {
    private let burst: Double
    let perSecond: Double
    private var left: Double
    private var last: ContinuousClock.Instant

    package init(burst: Double, perSecond: Double, at now: ContinuousClock.Instant) {
        self.burst = burst
        self.perSecond = perSecond
        self.left = burst
        self.last = now
    }

    /// How much of the burst is used up.
    package mutating func used(at now: ContinuousClock.Instant) -> Double {
        if now > last {
            left = min(burst, left + (now - last) / .seconds(1) * perSecond)
            last = now
        }
        return burst - left
    }

    package mutating func hasRoom(at now: ContinuousClock.Instant) -> Bool { used(at: now) <= burst - 1 }

    /// - Returns: false if nothing is left.
    package mutating func take(at now: ContinuousClock.Instant) -> Bool {
        guard hasRoom(at: now) else { return false }
        left -= 1
        return true
    }

    package mutating func giveBack() { left = min(burst, left + 1) }
}

extension Dictionary where Value == TokenBucket {
    /// Removes full buckets, which are equivalent to absent ones.
    mutating func sweep(at now: ContinuousClock.Instant) {
        self = filter { entry in
            var allowance = entry.value
            return allowance.used(at: now) > 0
        }
    }
}
