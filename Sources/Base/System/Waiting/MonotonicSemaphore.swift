/// A fair (FIFO) counting semaphore whose timeouts use the monotonic clock; on Linux, Dispatch's use the wall clock.
///
/// `@unchecked Sendable`: the condition's lock guards all mutable state.
package final class MonotonicSemaphore: @unchecked Sendable {
    private let condition = MonotonicCondition()
    private var value: Int
    /// The tickets of the waiting threads, oldest first.
    private var line: [UInt64] = []
    private var lastTicket: UInt64 = 0

    package init(value: Int) { self.value = value }

    /// Releases a permit.
    package func signal() {
        condition.lock()
        defer { condition.unlock() }
        value += 1
        condition.broadcast()
    }

    /// Acquires a permit.
    ///
    /// - Returns: false on a timeout.
    package func wait(seconds: Double) -> Bool {
        let end = MonotonicCondition.deadline(after: seconds)
        condition.lock()
        defer { condition.unlock() }
        lastTicket += 1
        let ticket = lastTicket
        line.append(ticket)
        defer {
            line.removeAll { $0 == ticket }
            if value > 0 { condition.broadcast() }
        }
        while value == 0 || line.first != ticket {
            guard condition.wait(until: end) else { return false }
        }
        value -= 1
        return true
    }
}
