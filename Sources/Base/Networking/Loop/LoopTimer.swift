import CLibuv

/// Work that a loop runs once, after a delay. Used only on that loop.
package final class LoopTimer {
    /// Longer delays mean "never", and would overflow.
    private static let longest = Duration.seconds(100 * 365 * 86_400)

    private let loop: EventLoop
    private var handle: UnsafeMutablePointer<uv_timer_t>?
    private var work: (() -> Void)?

    init(on loop: EventLoop, delay: Duration, work: @escaping () -> Void) {
        self.loop = loop
        self.work = work
        guard delay > .zero else {
            // libuv would run a chain of such timers without ever polling.
            loop.later { self.fire() }
            return
        }
        let handle = loop.takeTimer(for: self)
        self.handle = handle
        // libuv counts from its cached time, which is behind the clock.
        let (seconds, attoseconds) = min(delay, Self.longest).components
        let due = uv_hrtime() + UInt64(seconds) * 1_000_000_000 + UInt64(attoseconds / 1_000_000_000)
        uv_timer_start(
            handle,
            { handle in
                guard let data = handle?.pointee.data else { return }
                Unmanaged<LoopTimer>.fromOpaque(data).takeUnretainedValue().fire()
            },
            due / 1_000_000 + 1 - uv_now(loop.handle),
            0
        )
    }

    /// Whether the work is still to be run.
    package var isPending: Bool { self.work != nil }

    /// Does nothing if the timer has fired already.
    package func cancel() {
        self.loop.assertCurrent()
        self.work = nil
        if let handle = self.handle.take() { self.loop.giveBack(handle) }
    }

    private func fire() {
        let work = self.work
        self.cancel()
        work?()
    }
}
