import NIOCore

/// An idle timeout for a client. Confined to one event loop.
final class IdleTimer {
    private let limit: TimeAmount
    private var lastActivity = NIODeadline.now()
    private var timer: Scheduled<Void>?

    init(limit: Duration) { self.limit = TimeAmount(limit) }

    /// - Parameter isBusy: whether the client is waiting for the server.
    func start(on loop: any EventLoop, isBusy: @escaping () -> Bool, expire: @escaping () -> Void) {
        self.timer = loop.assumeIsolated().scheduleTask(deadline: self.lastActivity + self.limit) {
            if isBusy() { self.touch() }
            guard self.lastActivity + self.limit > .now() else { return expire() }
            self.start(on: loop, isBusy: isBusy, expire: expire)
        }
    }

    func touch() { self.lastActivity = .now() }

    func stop() {
        self.timer?.cancel()
        self.timer = nil
    }
}
