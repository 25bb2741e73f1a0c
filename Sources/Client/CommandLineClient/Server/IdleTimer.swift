import Synchronization

/// The idle timeout of a transfer.
final class IdleTimer: Sendable {
    /// Counts checks instead of time, so that a client that was itself suspended does not blame the server.
    private static let looks = 10

    private let state = Mutex<(idleLooks: Int, excuses: Int)>((0, 0))

    func noteProgress() { self.state.withLock { $0.idleLooks = 0 } }

    /// For the client's own reading and writing: a slow pipe is no fault of the server.
    func excusing<Value>(_ work: () async throws -> Value) async throws -> Value {
        self.state.withLock { $0 = (0, $0.excuses + 1) }
        defer { self.state.withLock { $0 = (0, $0.excuses - 1) } }
        return try await work()
    }

    /// Throws ``TransportProblem/timedOut`` once nothing has moved for so long.
    func expire(after limit: Duration) async throws {
        self.noteProgress()
        while true {
            try await Task.sleep(for: limit / Self.looks)
            let idleLooks = self.state.withLock { state -> Int in
                if state.excuses == 0 { state.idleLooks += 1 }
                return state.idleLooks
            }
            if idleLooks >= Self.looks { throw TransportProblem.timedOut }
        }
    }
}
