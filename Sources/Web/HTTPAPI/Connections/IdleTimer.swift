import Networking

/// An idle timeout for a client. Confined to one loop.
final class IdleTimer {
    private let loop: EventLoop
    private let limit: Duration
    private var lastActivity: Duration
    private var timer: LoopTimer?

    init(limit: Duration, on loop: EventLoop) {
        self.loop = loop
        self.limit = limit
        self.lastActivity = loop.now
    }

    /// - Parameter isBusy: whether the client is waiting for the server.
    func start(isBusy: @escaping () -> Bool, expire: @escaping () -> Void) {
        self.timer = self.loop.after(self.lastActivity + self.limit - self.loop.now) {
            if isBusy() { self.touch() }
            guard self.lastActivity + self.limit > self.loop.now else { return expire() }
            self.start(isBusy: isBusy, expire: expire)
        }
    }

    func touch() { self.lastActivity = self.loop.now }

    func stop() { self.timer.take()?.cancel() }
}
