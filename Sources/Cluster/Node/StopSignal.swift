import Synchronization
import Waiting

/// Tells a thread that works now and then that it is to end, and lets it rest until then.
package final class StopSignal: Sendable {
    private let stopped = Mutex(false)
    private let condition = MonotonicCondition()

    package init() {}

    package var isStopping: Bool { stopped.withLock { $0 } }

    package func stop() {
        condition.lock()
        stopped.withLock { $0 = true }
        condition.broadcast()
        condition.unlock()
    }

    /// Waits, or returns at once when the thread is to end.
    ///
    /// - Returns: false when the thread is to end.
    package func rest(seconds: Double) -> Bool {
        let end = MonotonicCondition.deadline(after: seconds)
        condition.lock()
        defer { condition.unlock() }
        while !isStopping {
            if !condition.wait(until: end) { return !isStopping }
        }
        return false
    }
}
