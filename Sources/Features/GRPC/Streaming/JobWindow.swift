import GRPCMessages
import HTTPAPI
import Networking

/// The jobs that the worker of one stream has got, and that are not known to be finished.
final class JobWindow {
    /// The most keys that one search can check. Only a worker that also polls can get more, and those end by their
    /// timeout.
    private static let capacity = 10_000

    let type: String
    let worker: String
    private let backend: Backend
    private var leases: [Int64: String] = [:]
    private var waiter: AsyncStream<Void>.Continuation?

    init(type: String, worker: String, backend: Backend) {
        self.type = type
        self.worker = worker
        self.backend = backend
    }

    var count: Int { self.leases.count }
    var keys: [Int64] { Array(self.leases.keys) }

    func add(_ job: JobBatch.Job) {
        if self.leases.count < Self.capacity { self.leases[job.message.key] = job.lease }
    }

    func forget(_ key: Int64) {
        if self.leases.removeValue(forKey: key) != nil { self.waiter.take()?.finish() }
    }

    func giveBack() { self.backend.giveBack(exchange(&self.leases, with: [:]).map { ($0.key, $0.value) }) }

    /// Returns when a job has been forgotten, after `pause`, or when the task is cancelled.
    func wait(atMost pause: Duration, on loop: EventLoop) async {
        let (ending, waiter) = AsyncStream.makeStream(of: Void.self)
        self.waiter = waiter
        let timer = loop.after(pause) { waiter.finish() }
        for await _ in ending {}
        timer.cancel()
    }
}

/// The windows of one connection. When it is lost, their jobs are offered again. They are used only on its loop.
final class JobWindows {
    /// A worker that ends its stream may still finish its jobs, or exit. Shorter than the time after which the server
    /// itself closes an idle connection.
    private static let afterStream = Duration.seconds(60)

    let loop: EventLoop
    private var windows: [JobWindow] = []

    init(on loop: EventLoop) { self.loop = loop }

    func open(_ window: JobWindow) { self.windows.append(window) }

    func window(type: String, worker: String) -> JobWindow? {
        self.windows.last { $0.type == type && $0.worker == worker }
    }

    func close(_ window: JobWindow) {
        let remove = { self.windows.removeAll { $0 === window } }
        if window.count == 0 { remove() } else { self.loop.after(Self.afterStream, remove) }
    }

    /// The connection's worker has finished a job.
    func forget(_ key: Int64) {
        self.loop.assertCurrent()
        for window in self.windows { window.forget(key) }
    }

    func giveBackAll() {
        for window in self.windows { window.giveBack() }
    }
}
