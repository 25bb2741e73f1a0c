import Glibc

/// The machine's monotonic clock, which all of its processes share. Only differences mean something.
package enum MonotonicClock {
    /// Nanoseconds since an arbitrary point.
    package static func nanoseconds() -> Int64 {
        var now = timespec()
        clock_gettime(CLOCK_MONOTONIC, &now)
        return Int64(now.tv_sec) * 1_000_000_000 + Int64(now.tv_nsec)
    }

    /// Blocks the thread, and resumes sleeping after a signal.
    package static func sleep(seconds: Double) {
        guard seconds > 0 else { return }
        let whole = Int(seconds)
        var rest = timespec(tv_sec: whole, tv_nsec: Int((seconds - Double(whole)) * 1_000_000_000))
        var remaining = timespec()
        while nanosleep(&rest, &remaining) != 0, errno == EINTR { rest = remaining }
    }
}

/// Polls until `probe` returns a value; nil on a timeout. Blocks the thread.
package func waitFor<Value>(
    seconds: Double,
    every interval: Double = 0.02,
    _ probe: () throws -> Value?
) rethrows -> Value? {
    let deadline = MonotonicClock.nanoseconds() + Int64(seconds * 1_000_000_000)
    while true {
        if let value = try probe() { return value }
        guard MonotonicClock.nanoseconds() < deadline else { return nil }
        MonotonicClock.sleep(seconds: interval)
    }
}
