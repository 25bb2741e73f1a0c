/// The delay before reconnecting: none at first, then exponential back-off with jitter.
struct Backoff: Hashable, Sendable {
    let first: UInt64
    let longest: UInt64
    private var failures = 0

    init(first: UInt64, longest: UInt64) {
        self.first = max(1, first)
        self.longest = max(self.first, longest)
    }

    /// The next wait in milliseconds.
    ///
    /// - Parameter chance: uniform in 0..<1.
    mutating func next(chance: Double) -> UInt64 {
        defer { self.failures = min(self.failures + 1, 32) }
        guard self.failures > 0 else { return 0 }
        let bound = min(self.longest, self.first << UInt64(min(self.failures - 1, 30)))
        // At least half the bound, so that delays grow; the rest is jitter, so that nodes do not keep colliding.
        return bound / 2 + UInt64(chance * Double(bound - bound / 2 + 1))
    }

    /// After a connection that worked.
    mutating func reset() { self.failures = 0 }
}
