import Glibc

/// A lock with a condition variable whose timeouts use the monotonic clock. Foundation's uses the wall clock, so
/// setting the clock back an hour would extend every wait by an hour.
package final class MonotonicCondition: @unchecked Sendable {
    /// A point in time on the monotonic clock.
    package struct Deadline {
        fileprivate let seconds: Int
        fileprivate let nanoseconds: Int
    }

    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

    package init() {
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_cond_init(condition, &attributes)
        pthread_condattr_destroy(&attributes)
        pthread_mutex_init(mutex, nil)
    }

    deinit {
        pthread_cond_destroy(condition)
        pthread_mutex_destroy(mutex)
        condition.deallocate()
        mutex.deallocate()
    }

    package func lock() { pthread_mutex_lock(mutex) }
    package func unlock() { pthread_mutex_unlock(mutex) }
    package func signal() { pthread_cond_signal(condition) }
    package func broadcast() { pthread_cond_broadcast(condition) }

    /// The deadline `seconds` from now, clamped to between zero and about thirty years.
    package static func deadline(after seconds: Double) -> Deadline {
        var now = timespec()
        clock_gettime(CLOCK_MONOTONIC, &now)
        let nanoseconds = now.tv_nsec + (seconds > 0 ? Int(min(seconds, 1e9) * 1e9) : 0)
        return Deadline(seconds: now.tv_sec + nanoseconds / 1_000_000_000, nanoseconds: nanoseconds % 1_000_000_000)
    }

    /// Releases the lock until the condition is signaled. May wake spuriously.
    ///
    /// - Returns: false when the deadline has passed.
    package func wait(until deadline: Deadline) -> Bool {
        var time = timespec(tv_sec: deadline.seconds, tv_nsec: deadline.nanoseconds)
        return pthread_cond_timedwait(condition, mutex, &time) == 0
    }
}
