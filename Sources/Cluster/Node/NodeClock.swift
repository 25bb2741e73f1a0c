package import Basics
import ClusterTransport
import Foundation
import Glibc
import ReplicaCore
import Synchronization

/// A node's clocks: `now` for durations, `date` for timestamps, and `expiryTime` for deleting by age.
package struct NodeClock: Sendable {
    /// Milliseconds from the start of the monotonic clock back to 1970, by the machine's clock at the start.
    private let origin: Int64
    private let shared: SharedClock

    /// - Parameter ahead: milliseconds to add to the wall clock. Lets group time advance again after a wrong clock has
    ///   pushed it into the future.
    package init(ahead: Int64 = 0) {
        origin = NodeClock.milliseconds(CLOCK_REALTIME) - NodeClock.milliseconds(CLOCK_MONOTONIC)
        shared = SharedClock(shift: ahead)
    }

    /// The steady clock, which never jumps: the wall clock at start, advanced by the monotonic clock.
    package var now: WallTime { reading.time }

    /// The steady clock without `--clock-ahead` and the movements of tests.
    package var unshifted: WallTime { WallTime(origin + NodeClock.milliseconds(CLOCK_MONOTONIC)) }

    /// The milliseconds from `unshifted` to `now`.
    var shift: Int64 { shared.shift.load(ordering: .relaxed) }

    /// The milliseconds from `now` to `date`.
    package var correction: Int64 { shared.correction.load(ordering: .relaxed) }

    /// The time that this node goes by and compares with its peers. It follows corrections of the machine's clock.
    package var date: WallTime { now + correction }

    /// Like `date`, but a node whose date is wrong takes that of its peers.
    package var agreedDate: WallTime { now + shared.verdict.withLock { correction + $0.error } }

    /// The time by which things may be deleted because of their age: the date, or while that is in doubt, the last one
    /// that was not.
    package var expiryTime: WallTime {
        shared.verdict.withLock { $0.isHeld ? 0 : standing.mayExpire ? date : min($0.trusted, date) }
    }

    /// Sets `expiryTime` back to 1970, for as long as the retentions in force may be too short.
    package func holdExpiry(_ isHeld: Bool) { shared.verdict.withLock { $0.isHeld = isHeld } }

    var isExpiryHeld: Bool { shared.verdict.withLock { $0.isHeld } }

    var standing: ClockStanding {
        // In this order, a date that may not expire anything is never paired with an earlier permission.
        let correction = shared.correction.load(ordering: .sequentiallyConsistent)
        return ClockStanding(
            correction: correction,
            mayExpire: shared.mayExpire.load(ordering: .sequentiallyConsistent)
        )
    }

    /// The clock status that this node sends to its peers.
    var report: (correction: Int64, report: ClockReport) { shared.verdict.withLock { (correction, $0.report) } }

    /// `now`, in microseconds.
    var microseconds: Int64 {
        let (time, nanoseconds) = reading
        return time.rawValue * 1_000 + nanoseconds / 1_000
    }

    /// `unshifted` and the machine's clock at one moment; nil if the thread was interrupted between them.
    func beside() -> (steady: WallTime, machine: WallTime)? {
        let (steady, machine) = (unshifted, NodeClock.wall)
        return unshifted - steady <= 5 ? (steady, machine) : nil
    }

    /// Applies the keeper's decisions to all copies of this clock.
    func adopt(_ keeper: ClockKeeper) {
        let standing = keeper.standing
        shared.verdict.withLock { verdict in
            if !standing.mayExpire { shared.mayExpire.store(false, ordering: .sequentiallyConsistent) }
            shared.correction.store(standing.correction, ordering: .sequentiallyConsistent)
            shared.mayExpire.store(standing.mayExpire, ordering: .sequentiallyConsistent)
            verdict.trusted = keeper.record.trusted ?? 0
            verdict.error = keeper.error
            verdict.report = ClockReport(
                stepMilliseconds: keeper.step,
                isConfirmed: keeper.isConfirmed,
                hasGap: keeper.hasGap
            )
        }
    }

    /// The time, and how many nanoseconds of its millisecond have passed.
    private var reading: (time: WallTime, nanoseconds: Int64) {
        let (whole, part) = NodeClock.nanoseconds(CLOCK_MONOTONIC).quotientAndRemainder(dividingBy: 1_000_000)
        return (WallTime(origin + whole + shift), part)
    }

    /// The time until `now` reaches `time`; negative if it has passed. Unlike `time - now`, it accounts for the elapsed
    /// part of the current millisecond.
    func seconds(until time: WallTime) -> Double {
        let (now, nanoseconds) = reading
        return Double(time - now) / 1_000 - Double(nanoseconds) / 1e9
    }

    /// For tests: advances all copies of this clock until their date is `time`.
    ///
    /// - Returns: false if that time has already passed.
    func move(to time: WallTime) -> Bool {
        while true {
            let before = shift
            let distance = time - (unshifted + before + correction)
            guard distance >= 0 else { return false }
            let outcome = shared.shift.compareExchange(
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

/// What the copies of a clock share. Groups read the atomics with every step.
private final class SharedClock: Sendable {
    struct Verdict {
        var trusted: WallTime = 0
        var error: Int64 = 0
        var isHeld = false
        /// Until it has read its record, a node vouches for no date.
        var report = ClockReport(hasGap: true)
    }

    /// `--clock-ahead`, and how far tests have advanced the clock.
    let shift: Atomic<Int64>
    let correction = Atomic<Int64>(0)
    let mayExpire = Atomic<Bool>(false)
    let verdict = Mutex(Verdict())

    init(shift: Int64) { self.shift = Atomic(shift) }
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
