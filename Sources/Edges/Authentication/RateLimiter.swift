import Synchronization

/// A token bucket for each name. It holds one second's worth of requests.
package final class RateLimiter: Sendable {
    private struct State {
        var buckets: [String: (rate: Int64, allowance: Allowance)] = [:]
        var sweepAt = RateLimiter.smallestSweep
    }

    private static let smallestSweep = 1_024

    private let state = Mutex(State())

    package init() {}

    /// How many names are remembered.
    package var count: Int { state.withLock { $0.buckets.count } }

    /// Counts a request.
    ///
    /// - Parameter rate: requests a second; another one than before starts a new bucket.
    /// - Returns: false if it is one too many.
    package func admits(_ name: String, rate: Int64, at now: ContinuousClock.Instant = .now) -> Bool {
        state.withLock { state in
            if state.buckets.count >= state.sweepAt {
                // A full bucket is the same as none, and an identity provider can send any number of names.
                state.buckets = state.buckets.filter { _, bucket in
                    var allowance = bucket.allowance
                    return allowance.used(at: now) > 0
                }
                state.sweepAt = max(Self.smallestSweep, 2 * state.buckets.count)
            }
            if state.buckets[name]?.rate != rate {
                state.buckets[name] = (rate, Allowance(burst: Double(rate), perSecond: Double(rate), at: now))
            }
            return state.buckets[name]?.allowance.take(at: now) ?? true
        }
    }
}
