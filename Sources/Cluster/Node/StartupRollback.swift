import RaftLog
import StateStore

/// Undoes the steps of a failed start in reverse order, so that no thread keeps using a folder that a state repair may
/// take over. Runs when it goes out of scope. Not thread-safe.
final class StartupRollback {
    private var steps: [() -> Void]

    /// The first step stops the ticker and the groups, started or not, and closes the log.
    init(_ ticker: RequestTicker, _ runners: [GroupRunner], _ log: any DurableLog) {
        steps = [
            {
                ticker.stop()
                for runner in runners { runner.stop() }
                log.close()
            }
        ]
    }

    /// Adds the undo action for a step that has just been done.
    func add(_ step: @escaping () -> Void) { steps.append(step) }

    /// Cancels the rollback after a successful start.
    func keep() { steps = [] }

    deinit { for step in steps.reversed() { step() } }
}
