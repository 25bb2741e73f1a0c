/// The wait before another attempt: doubling from `first` to `limit`, with jitter so that many clients do not come back
/// at the same moment.
package struct RetryDelay: Equatable, Sendable {
    package let first: Duration
    package let limit: Duration

    /// For a request that got a 503: about six seconds over all attempts.
    package static let request = RetryDelay(first: .milliseconds(100), limit: .seconds(2))
    /// The maximum number of attempts after a 503.
    package static let requestAttemptLimit = 7
    /// The time limit for those attempts, since a server without a quorum is slow to respond with 503.
    static let requestTimeLimit: Duration = .seconds(15)
    /// For a worker that has lost its server.
    package static let worker = RetryDelay(first: .milliseconds(200), limit: .seconds(10))

    /// The wait before attempt `attempt + 1` (the first attempt is 1); `jitter` in 0..<1 picks within the upper half.
    package func wait(after attempt: Int, jitter: Double) -> Duration {
        let doublings = min(max(attempt - 1, 0), 20)
        var full = self.first
        for _ in 0..<doublings where full < self.limit {
            full *= 2
        }
        full = min(full, self.limit)
        let share = min(max(jitter, 0), 1)
        return full / 2 + full * (share / 2)
    }
}

/// The attempts of one request that gets a 503.
struct RequestRetries {
    private var attempt = 1
    private let deadline = ContinuousClock.now + RetryDelay.requestTimeLimit

    /// Waits until the next attempt is due; false at once if there is to be none.
    mutating func waitForNext() async throws -> Bool {
        // A few times in any case: the time may have passed because this machine is busy.
        let isTimeLeft = self.attempt < 3 || ContinuousClock.now < self.deadline
        guard self.attempt < RetryDelay.requestAttemptLimit, isTimeLeft else { return false }
        try await Task.sleep(for: RetryDelay.request.wait(after: self.attempt, jitter: Double.random(in: 0..<1)))
        self.attempt += 1
        return true
    }
}
