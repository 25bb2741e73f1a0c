import Gateway
import Glibc
import NIOCore
import Synchronization

/// Keeps an event loop awake while the server's only active client waits for its answer, so that the group's thread
/// need not wake it. It belongs to one connection, and is used on its loop.
final class AnswerWatch {
    /// Numbers the requests of all connections of a server.
    final class Arrivals: Sendable {
        fileprivate let last = Atomic<UInt64>(0)
    }

    /// Enough for a command and a sync of a fast disk. Other connections of the loop wait no longer than this.
    private static let microseconds: UInt64 = 500

    private let arrivals: Arrivals
    private var busyWait = BusyWait(microseconds: AnswerWatch.microseconds)
    /// The number of this connection's last request.
    private var last: UInt64?

    init(_ arrivals: Arrivals) { self.arrivals = arrivals }

    /// Counts a request.
    ///
    /// - Returns: whether no other connection has had one since the last of this connection.
    func noteRequest() -> Bool {
        let (before, number) = self.arrivals.last.wrappingAdd(1, ordering: .relaxed)
        defer { self.last = number }
        return self.last == before
    }

    /// Once the request's task has got as far as it can, polls until it can go on.
    ///
    /// - Parameter isWaiting: whether the request is still without its answer.
    func begin(on loop: any EventLoop, _ executor: LoopExecutor, isWaiting: @escaping () -> Bool) {
        loop.assumeIsolated().execute {
            guard isWaiting() else { return }
            guard !executor.hasJob else { return self.begin(on: loop, executor, isWaiting: isWaiting) }
            self.busyWait.poll(
                now: { NIODeadline.now().uptimeNanoseconds },
                pause: { _ = sched_yield() },
                until: { executor.hasJob }
            )
        }
    }
}
