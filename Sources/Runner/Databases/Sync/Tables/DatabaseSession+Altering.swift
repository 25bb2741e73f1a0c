import JobKit

extension DatabaseSession {
    /// Runs statements that need an exclusive lock on a table. The application queues behind them while they wait for a
    /// long transaction, so they wait only for a second at a time.
    func altering(_ body: () throws -> Void) throws {
        if dialect == .mysql { try execute("set session lock_wait_timeout = 1") }
        defer { if dialect == .mysql { _ = try? execute("set session lock_wait_timeout = default") } }
        for count in 1... {
            do {
                guard dialect != .mysql else { return try body() }
                return try transaction {
                    if dialect == .postgres { try execute("set local lock_timeout = '1s'") }
                    try body()
                }
            } catch let error as DatabaseError where error.kind == .retryable && count < 20 {
                attempt.noteOnce("Waiting for other transactions to end, after: \(error)")
                try attempt.pause(for: .milliseconds(min(250 * count, 3_000)))
            }
        }
    }
}
