package import Basics
import Glibc

package enum SystemClock {
    package static var now: GroupTime {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return GroupTime(Int64(time.tv_sec) * 1_000 + Int64(time.tv_nsec) / 1_000_000)
    }
}
