import Glibc
import Networking
import Synchronization

/// The transport's own thread, so that clients cannot delay heartbeats. Other threads reach its state through `post`.
final class TransportLoop: Sendable {
    let events: EventLoop
    /// Nil once the transport has stopped.
    private let core = Mutex<LoopBound<TransportCore>?>(nil)

    init() throws(TransportError) {
        do { self.events = try EventLoop(name: "cluster") } catch { throw TransportError(.invalid, error.description) }
    }

    /// The monotonic clock, where the loop's is too coarse.
    static var nanoseconds: UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }

    /// The loop's clock. Only on its thread.
    var milliseconds: UInt64 {
        let (seconds, attoseconds) = self.events.now.components
        return UInt64(seconds) * 1_000 + UInt64(attoseconds / 1_000_000_000_000_000)
    }

    /// Sets the object that jobs work on. Call it first.
    func attach(_ core: TransportCore) {
        let bound = LoopBound(core, on: self.events)
        self.core.withLock { $0 = bound }
    }

    /// Runs the job on the loop's thread, in the order of posting. Returns false if the loop has ended.
    @discardableResult
    func post(_ job: @escaping @Sendable (TransportCore) -> Void) -> Bool {
        guard let core = self.core.withLock({ $0 }) else { return false }
        return self.events.offer { job(core.value) }
    }

    /// Stops accepting jobs; the queued ones still run.
    func close() {
        let core = self.core.withLock { $0.take() }
        // The callers up the stack refer to it without owning it.
        self.events.later { withExtendedLifetime(core) {} }
        self.events.stop()
    }
}
