import CommandLineClient

extension Attempt {
    private static let patienceMilliseconds: Int64 = 30_000

    /// Repeats a request while the cluster does not respond. Most jobs have one attempt, which the restart of a node
    /// must not use up. If the lease ends meanwhile, the job is offered again.
    ///
    /// - Parameter request: must do no harm if it is executed twice.
    package func repeating<Value>(_ request: () async throws -> Value) async throws -> Value {
        let end = Self.now + Self.patienceMilliseconds
        var count = 0
        while true {
            do {
                return try await request()
            } catch let failure as ClientFailure where failure.isUnanswered && Self.now < end {
                count += 1
                try await Task.sleep(for: RetryDelay.request.wait(after: count, jitter: Double.random(in: 0..<1)))
                try check()
            }
        }
    }
}

extension ClientFailure {
    fileprivate var isUnanswered: Bool { code == .unavailable || code == .unknown || status == 502 }
}
