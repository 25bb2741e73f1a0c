import StateMachine
import Synchronization

/// Tracks whether the client is still connected, so that a long wait can end on disconnect or shutdown. An HTTP/1.1
/// connection or HTTP/2 stream has one request at a time, so there is at most one wait.
final class ClientPresence: Sendable {
    private struct State {
        var hasLeft = false
        var isWaiting = false
        /// Handles the current request.
        var task: Task<Void, Never>?
        var wantsResult = false
        var result: Answer?
    }

    private let state = Mutex(State())
    let peer: Peer
    let permit: ConnectionLimiter.Permit

    init(peer: Peer, permit: ConnectionLimiter.Permit) {
        self.peer = peer
        self.permit = permit
    }

    var hasLeft: Bool { self.state.withLock { $0.hasLeft } }

    /// Sets the task that handles the current request; nil when it has finished.
    func working(_ task: Task<Void, Never>?) {
        let mustEnd = self.state.withLock { state in
            state.task = task
            return state.hasLeft && state.isWaiting
        }
        if mustEnd { task?.cancel() }
    }

    /// Cancels long waits, because the client has disconnected or half-closed, or the server is shutting down.
    func left() {
        let waiting = self.state.withLock { state in
            state.hasLeft = true
            return state.isWaiting ? state.task : nil
        }
        waiting?.cancel()
    }

    /// Cancels the current task, even if it is not a long wait.
    func abandon() {
        let working = self.state.withLock { state in
            state.hasLeft = true
            return state.task
        }
        working?.cancel()
    }

    /// Runs `operation` in the connection's task, which is cancelled when the client disconnects. The operation must
    /// then return.
    func whilePresent<Value>(_ operation: () async -> Value) async -> Value {
        let mustEnd = self.state.withLock { state in
            state.isWaiting = true
            return state.hasLeft ? state.task : nil
        }
        mustEnd?.cancel()
        let value = await operation()
        self.state.withLock { $0.isWaiting = false }
        return value
    }

    // MARK: Results for other protocols

    func wantResult() { self.state.withLock { $0.wantsResult = true } }

    /// - Returns: whether the client has taken it.
    func offer(_ result: Answer) -> Bool {
        self.state.withLock { state in
            if state.wantsResult { state.result = result }
            return state.wantsResult
        }
    }

    func takeResult() -> Answer? { self.state.withLock { $0.result.take() } }
}
