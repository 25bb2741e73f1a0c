import Synchronization

/// Which runner is to restart. A runner may send its heartbeat to any node, so a restart of the cluster tells all of
/// them, and repeats that for as long as it lasts.
package final class RunnerRestarts: Sendable {
    private struct Order {
        var key = ""
        var runner: String?
        var end = ContinuousClock.now
        /// When each runner's turn began.
        var turns: [String: ContinuousClock.Instant] = [:]
    }

    private static let lifetime = Duration.seconds(10)
    /// Several heartbeats.
    private static let patience = Duration.seconds(30)

    private let order = Mutex(Order())

    /// - Parameter runner: nil while it is no runner's turn.
    package func note(restart key: String, runner: String?) {
        order.withLock { order in
            if order.key != key { order = Order(key: key) }
            order.end = .now + Self.lifetime
            guard let runner else { return }
            order.runner = runner
            order.turns[runner] = order.turns[runner] ?? .now
        }
    }

    /// Whether a runner has had enough time to begin this restart.
    package func isOverdue(_ runner: String, in key: String?) -> Bool {
        order.withLock { $0.key == key && $0.turns[runner].map { .now > $0 + Self.patience } == true }
    }

    func key(for runner: String) -> String? { order.withLock { $0.runner == runner && .now < $0.end ? $0.key : nil } }
}
