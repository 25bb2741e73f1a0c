import Synchronization

/// A token bucket for each name. It holds one second's worth of requests.
package final class RateLimiter: Sendable {
    private struct State {
        var buckets: [String: TokenBucket] = [:]
        var sweepAt = RateLimiter.smallestSweep
    }

    private static let smallestSweep = 1_024

    private let state = Mutex(State())

    package init() {}

    /// How many names are remembered.
    package var count: Int { state.withLock { $0.buckets.count } }

    /// Counts a request.
    ///
    /// - Parameter rate: requests a second; a different rate starts a new bucket.
    /// - Returns: false if the request exceeds the rate.
    package func admits(_ name: String, rate: Int64, at now: ContinuousClock.Instant = .now) -> Bool {
        state.withLock { state in
            if state.buckets.count >= state.sweepAt {
                // An identity provider can send any number of names, and a network any number of addresses.
                state.buckets.sweep(at: now)
                state.sweepAt = max(Self.smallestSweep, 2 * state.buckets.count)
            }
            if state.buckets[name]?.perSecond != Double(rate) {
                state.buckets[name] = TokenBucket(burst: Double(rate), perSecond: Double(rate), at: now)
            }
            return state.buckets[name]?.take(at: now) ?? true
        }
    }
}
