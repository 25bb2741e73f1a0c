import CommandLineClient
import Glibc
import Synchronization

/// Lets the cluster restart a standalone runner. It stops as for a signal, and then executes the installed program.
final class RunnerRestart: Sendable {
    /// The signals, and one more when a restart is ordered.
    let interrupts: AsyncStream<Int32>
    /// The successor keeps it, and so the runner's row and its pause.
    let token = OwnProgram.current.runnerToken ?? Heartbeat.newToken()
    private let continuation: AsyncStream<Int32>.Continuation
    private let state = Mutex<(key: String?, isStopped: Bool)>((nil, false))

    init() { (self.interrupts, self.continuation) = AsyncStream.makeStream() }

    /// Nil unless the runner is stopping in order to restart. A signal cancels the restart.
    var key: String? { self.state.withLock { $0.isStopped ? nil : $0.key } }

    /// Until its task is cancelled.
    func forward(_ signals: AsyncStream<Int32>) async {
        for await signal in signals {
            let isStopping = self.key != nil
            self.state.withLock { $0.isStopped = true }
            // A second interrupt would cut off the running jobs.
            if !isStopping { self.continuation.yield(signal) }
        }
    }

    /// - Returns: whether this has started a restart.
    func order(_ key: String) -> Bool {
        guard Int64(key) != nil, key != OwnProgram.current.restartKey else { return false }
        let isNew = self.state.withLock { state in
            guard state.key == nil, !state.isStopped else { return false }
            state.key = key
            return true
        }
        if isNew {
            Console.note("restarting in turn with the cluster")
            self.continuation.yield(SIGTERM)
        }
        return isNew
    }

    /// Returns only if no restart is due.
    func perform() throws {
        guard let key else { return }
        // They would stay ignored until the successor handles them.
        for number in [SIGINT, SIGTERM] { _ = signal(number, SIG_DFL) }
        try OwnProgram.current.execute(forRestart: key, runnerToken: self.token)
    }
}
