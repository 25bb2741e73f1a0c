import Glibc
import ProcessKit

/// The time of the monotonic clock in nanoseconds. Only differences mean something.
func monotonicNanoseconds() -> UInt64 { UInt64(MonotonicClock.nanoseconds()) }

/// This thread's processor time in nanoseconds, which other programs hardly affect.
/// - Parameter clock: the clock of another thread or process, to read that instead.
func processorNanoseconds(clock: clockid_t = CLOCK_THREAD_CPUTIME_ID) -> UInt64 {
    var time = timespec()
    clock_gettime(clock, &time)
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
}

extension UInt64 {
    /// A number of seconds in nanoseconds; 0 for anything that is not positive.
    static func nanoseconds(seconds: Double) -> UInt64 { seconds > 0 ? UInt64(Swift.min(seconds, 1e9) * 1e9) : 0 }

    /// These nanoseconds in seconds.
    var seconds: Double { Double(self) / 1e9 }
}

/// Sleeps until the time is up or the program is interrupted.
/// - Throws: on an interruption.
func pause(seconds: Double) throws {
    let end = monotonicNanoseconds() + .nanoseconds(seconds: seconds)
    while true {
        try Interruption.check()
        let now = monotonicNanoseconds()
        guard now < end else { return }
        let step = min(end - now, 100_000_000)
        var time = timespec(tv_sec: 0, tv_nsec: Int(step))
        nanosleep(&time, nil)
    }
}
