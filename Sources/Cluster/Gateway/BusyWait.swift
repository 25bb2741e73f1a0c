/// Polls for a moment before a thread sleeps: on either side of a gateway, the other side often has something sooner
/// than a sleeping thread wakes up. Where polling does not pay, it is left out more and more often.
package struct BusyWait: Sendable {
    /// A poll that ends so many nanoseconds late has lost the core to a busy neighbour for a whole time slice.
    private static let crowdedNanoseconds: UInt64 = 1_000_000
    /// The most polls that are left out after one that was in vain, and after one that lost the core.
    private static let mostAfterMiss = 63
    private static let mostAfterCrowding = 1_024

    private let nanoseconds: UInt64
    /// How many polls were left out after the last failure; each success halves it.
    private var penalty = 0
    private var skipsLeft = 0

    /// - Parameter microseconds: how long one poll lasts at most.
    package init(microseconds: UInt64) { nanoseconds = microseconds * 1_000 }

    /// Returns when `isDone` says so or the time is over, and at once if this poll is left out.
    ///
    /// - Parameters:
    ///   - now: a monotonic clock, in nanoseconds.
    ///   - pause: lets other threads have the core.
    package mutating func poll(now: () -> UInt64, pause: () -> Void, until isDone: () -> Bool) {
        guard skipsLeft == 0 else {
            skipsLeft -= 1
            return
        }
        var time = now()
        let end = time + nanoseconds
        while time < end, !isDone() {
            pause()
            time = now()
        }
        if time < end {
            penalty /= 2
            return
        }
        if time > end + Self.crowdedNanoseconds {
            penalty = min(8 * penalty + 32, Self.mostAfterCrowding)
        } else {
            penalty = max(penalty, min(2 * penalty + 1, Self.mostAfterMiss))
        }
        skipsLeft = penalty
    }
}
