import RaftLog
import StateStore

/// Ends what a start has begun, the last first, when the start fails: its threads must not go on with a folder that
/// somebody else may take then, as a repair of the state does. Goes with the scope of the start. Used by one thread.
final class StartupRollback {
    private var steps: [() -> Void]

    /// Begins with the groups' threads, started or not, and what serves them.
    init(_ ticker: RequestTicker, _ runners: [GroupRunner], _ log: any DurableLog) {
        steps = [
            {
                ticker.stop()
                for runner in runners { runner.stop() }
                log.close()
            }
        ]
    }

    /// What ends something that was just begun.
    func add(_ step: @escaping () -> Void) { steps.append(step) }

    /// The start has succeeded.
    func keep() { steps = [] }

    deinit { for step in steps.reversed() { step() } }
}
