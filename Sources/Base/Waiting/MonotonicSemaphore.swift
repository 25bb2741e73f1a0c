/// A counting semaphore whose time-outs go by the monotonic clock; on Linux those of Dispatch's go by the wall clock.
/// Who has waited longest is served first.
///
/// `@unchecked Sendable`: the condition's lock guards all that changes.
package final class MonotonicSemaphore: @unchecked Sendable {
    private let condition = MonotonicCondition()
    private var value: Int
    /// The tickets of those who wait, the oldest first.
    private var line: [UInt64] = []
    private var lastTicket: UInt64 = 0

    package init(value: Int) { self.value = value }

    /// Gives a permit.
    package func signal() {
        condition.lock()
        defer { condition.unlock() }
        value += 1
        condition.broadcast()
    }

    /// Takes a permit.
    ///
    /// - Returns: false if there was none in time.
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
