import Glibc

/// How long the thread that has the turn waits for more writers before it starts a transaction.
///
/// Blocking writers write again as soon as they are woken, so those of the last transaction are about to arrive when
/// the next one starts. Without a delay two writers would alternate, each with its own sync. The next transaction
/// therefore waits for as many writers as there were last time, as long as they keep arriving in quick succession. A
/// single writer never waits.
struct WriteCoalescing {
    /// The writers in the last transaction, plus those that queued during it.
    private var expected = 0
    /// How long the last transaction took.
    private var nanoseconds: UInt64 = 0

    /// The longest wait after an arrival, in nanoseconds; at most a quarter of a transaction.
    private static let patience: UInt64 = 50_000
    /// The longest total wait; at most two transactions.
    private static let limit: UInt64 = 1_000_000

    /// Time of the monotonic clock in nanoseconds.
    static func now() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }

    /// Records the size and duration of a transaction.
    mutating func note(batch: Int, queued: Int, nanoseconds: UInt64) {
        self.expected = batch + queued
        self.nanoseconds = nanoseconds
    }

    /// Waits while more writers are expected. `count` returns how many are queued.
    func wait(_ count: () -> Int) {
        var seen = count()
        guard seen < self.expected else { return }
        let start = Self.now()
        let patience = min(Self.patience, self.nanoseconds / 4)
        let limit = min(Self.limit, 2 * self.nanoseconds)
        var lastArrival = start
        while true {
            // Let the other writers run.
            sched_yield()
            let found = count()
            let now = Self.now()
            if found >= self.expected || now - start > limit { return }
            if found > seen {
                seen = found
                lastArrival = now
            } else if now - lastArrival > patience {
                return
            }
        }
    }
}
