import Synchronization
import System

/// An interruptible sleep for a periodic thread.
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

    /// Sleeps until the time is up or `stop` is called.
    ///
    /// - Returns: false if the thread should exit.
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
