import Glibc

/// The processor time that `work` takes on this thread. Unlike the time on the clock, it does not grow on a busy
/// machine, so a test can use it to show that hostile input causes bounded work.
package func processorTime(of work: () throws -> Void) rethrows -> Duration {
    func now() -> Duration {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
    let start = now()
    try work()
    return now() - start
}
