import GRPCMessages
import HTTPAPI
import NIOCore
import Synchronization

/// The jobs that the worker of one stream has got, and that are not known to be finished.
final class JobWindow: Sendable {
    private struct State {
        var leases: [Int64: String] = [:]
        var waiter: AsyncStream<Void>.Continuation?
    }

    /// The most keys that one search can check. Only a worker that also polls can get more, and those end by their
    /// timeout.
    private static let capacity = 10_000

    let type: String
    let worker: String
    private let backend: Backend
    private let state = Mutex(State())

    init(type: String, worker: String, backend: Backend) {
        self.type = type
        self.worker = worker
        self.backend = backend
    }

    var count: Int { self.state.withLock { $0.leases.count } }
    var keys: [Int64] { self.state.withLock { Array($0.leases.keys) } }

    func add(_ job: JobBatch.Job) {
        self.state.withLock { if $0.leases.count < Self.capacity { $0.leases[job.message.key] = job.lease } }
    }

    func forget(_ key: Int64) {
        self.state.withLock { $0.leases.removeValue(forKey: key) == nil ? nil : $0.waiter.take() }?.finish()
    }

    func giveBack() {
        let leases = self.state.withLock { exchange(&$0.leases, with: [:]) }
        self.backend.giveBack(leases.map { ($0.key, $0.value) })
    }

    /// Returns when it has fewer than `size` jobs, after `pause`, or when the task is cancelled.
    func wait(forFewerThan size: Int, atMost pause: TimeAmount, on loop: any EventLoop) async {
        let (ending, waiter) = AsyncStream.makeStream(of: Void.self)
        let isFull = self.state.withLock { state in
            state.waiter = waiter
            return state.leases.count >= size
        }
        guard isFull else { return }
        let timer = loop.scheduleTask(in: pause) { waiter.finish() }
        for await _ in ending {}
        timer.cancel()
    }
}

/// The windows of one connection. When it is lost, their jobs are offered again.
final class JobWindows: Sendable {
    /// A worker that ends its stream may still finish its jobs, or exit. Shorter than the time after which the server
    /// itself closes an idle connection.
    private static let afterStream = TimeAmount.seconds(60)

    let loop: any EventLoop
    private let windows = Mutex<[JobWindow]>([])

    init(on loop: any EventLoop) { self.loop = loop }

    func open(_ window: JobWindow) { self.windows.withLock { $0.append(window) } }

    func window(type: String, worker: String) -> JobWindow? {
        self.windows.withLock { $0.last { $0.type == type && $0.worker == worker } }
    }

    func close(_ window: JobWindow) {
        let remove: @Sendable () -> Void = { self.windows.withLock { $0.removeAll { $0 === window } } }
        if window.count == 0 { remove() } else { self.loop.scheduleTask(in: Self.afterStream, remove) }
    }

    /// The connection's worker has finished a job.
    func forget(_ key: Int64) {
        for window in self.windows.withLock({ $0 }) { window.forget(key) }
    }

    func giveBackAll() {
        for window in self.windows.withLock({ $0 }) { window.giveBack() }
    }
}
