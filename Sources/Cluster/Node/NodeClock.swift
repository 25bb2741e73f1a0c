import Foundation
import Glibc
package import Identifiers
import Synchronization

/// A clock that never jumps: the wall clock at start, advanced by the monotonic clock.
package struct NodeClock: Sendable {
    /// Milliseconds from the start of the monotonic clock back to 1970.
    private let origin: Int64
    private let movement = ClockMovement()

    /// - Parameter ahead: milliseconds to add to the wall clock. Lets group time advance again after a wrong clock has
    ///   pushed it into the future.
    package init(ahead: Int64 = 0) {
        origin = NodeClock.milliseconds(CLOCK_REALTIME) - NodeClock.milliseconds(CLOCK_MONOTONIC) + ahead
    }

    package var now: WallTime { reading.time }

    /// The time, and how many nanoseconds of its millisecond have passed.
    private var reading: (time: WallTime, nanoseconds: Int64) {
        let (whole, part) = NodeClock.nanoseconds(CLOCK_MONOTONIC).quotientAndRemainder(dividingBy: 1_000_000)
        return (WallTime(origin + whole + movement.milliseconds.load(ordering: .relaxed)), part)
    }

    /// The time until `now` reaches `time`; negative if it has passed. Unlike `time - now`, it accounts for the elapsed
    /// part of the current millisecond.
    func seconds(until time: WallTime) -> Double {
        let (now, nanoseconds) = reading
        return Double(time - now) / 1_000 - Double(nanoseconds) / 1e9
    }

    /// For tests: advances all copies of this clock to `time`.
    ///
    /// - Returns: false if that time has already passed.
    func move(to time: WallTime) -> Bool {
        while true {
            let before = movement.milliseconds.load(ordering: .relaxed)
            let distance = time - WallTime(origin + NodeClock.milliseconds(CLOCK_MONOTONIC) + before)
            guard distance >= 0 else { return false }
            let outcome = movement.milliseconds.compareExchange(
                expected: before,
                desired: before + distance,
                ordering: .relaxed
            )
            if outcome.exchanged { return true }
        }
    }

    /// - Throws: `CancellationError`.
    func sleep(until time: WallTime) async throws { try await Task.sleep(for: .milliseconds(time - now)) }

    /// The wall clock at this moment: it may jump.
    package static var wall: WallTime { WallTime(milliseconds(CLOCK_REALTIME)) }

    private static func milliseconds(_ clock: clockid_t) -> Int64 { nanoseconds(clock) / 1_000_000 }

    private static func nanoseconds(_ clock: clockid_t) -> Int64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}

/// How far tests have advanced a clock.
private final class ClockMovement: Sendable {
    let milliseconds = Atomic<Int64>(0)
}

/// Runs a closure on a thread of its own, which tools of the operating system show under this name of at most 15 bytes.
package func startThread(_ name: String, stackSize: Int? = nil, _ body: @escaping @Sendable () -> Void) {
    let isStarted = DispatchSemaphore(value: 0)
    let thread = Thread {
        // Foundation ignores a name that is set before `start()` has stored the thread's handle.
        isStarted.wait()
        Thread.current.name = name
        body()
    }
    if let stackSize { thread.stackSize = stackSize }
    thread.start()
    isStarted.signal()
}

/// Runs blocking work on a new thread. A disk that hangs must not take a thread from a shared pool.
package func offload<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        startThread("file-work") { continuation.resume(with: Result { try work() }) }
    }
}

extension Duration {
    /// In whole milliseconds, saturating at a very large value.
    package var milliseconds: Int64 {
        let (seconds, attoseconds) = components
        let (product, isOverflow) = seconds.multipliedReportingOverflow(by: 1_000)
        return isOverflow ? Int64.max / 4 : product + attoseconds / 1_000_000_000_000_000
    }
}
