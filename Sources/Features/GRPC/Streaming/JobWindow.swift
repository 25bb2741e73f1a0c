import Gateway
import HTTPAPI
import Networking
import ProcessEngine

/// The jobs that the worker of one stream has got, and that are not known to be finished.
final class JobWindow {
    /// The most keys that one search can check. Only a worker that also polls can get more, and those end by their
    /// timeout.
    private static let capacity = 10_000

    private struct Held {
        let lease: String
        /// By the loop's clock.
        let sentAt: Duration
        /// By the cluster's, in milliseconds.
        let deadline: Int64
    }

    let type: String
    let worker: String
    private let backend: Backend
    private let loop: EventLoop
    private var pace: StreamPace
    private var jobs: [Int64: Held] = [:]
    private var waiter: AsyncStream<Void>.Continuation?

    init(type: String, worker: String, pace: StreamPace, of stream: ProtocolStream) {
        self.type = type
        self.worker = worker
        self.pace = pace
        self.backend = stream.backend
        self.loop = stream.loop
    }

    var count: Int { self.jobs.count }

    /// How many more jobs the worker may get now.
    var room: Int { max(0, self.pace.limit(at: self.loop.now) - self.jobs.count) }

    func add(_ job: JobBatch.Job) {
        self.lose(job.message.key)
        guard self.jobs.count < Self.capacity else { return }
        self.jobs[job.message.key] = Held(lease: job.lease, sentAt: self.loop.now, deadline: job.message.deadline)
    }

    /// The worker has reported the job.
    ///
    /// - Parameter time: when, by the cluster's clock; nil for now.
    func finish(_ key: Int64, at time: Int64? = nil) {
        guard let job = self.remove(key) else { return }
        let reported = time.map { job.sentAt + self.pace.timeout - .milliseconds(job.deadline - $0) }
        self.pace.noteFinish(at: min(reported ?? self.loop.now, self.loop.now))
    }

    /// The worker no longer holds the job, and is not known to have reported it.
    private func lose(_ key: Int64) {
        guard let job = self.remove(key) else { return }
        if self.loop.now - job.sentAt > self.pace.timeout * 0.9 { self.pace.noteTimeout() }
    }

    private func remove(_ key: Int64) -> Held? {
        guard let job = self.jobs.removeValue(forKey: key) else { return nil }
        self.waiter.take()?.finish()
        return job
    }

    /// Finds the jobs that have ended elsewhere: over REST or another connection, by timeout or with their instance.
    func reconcile() async {
        let asked = self.jobs
        let keys = SearchFilter.compare(
            field: View.job.position("jobKey"),
            .in,
            values: asked.keys.map { .integer($0) }
        )
        let search = SearchRequest(view: .job, filter: keys, limit: max(1, asked.count))
        guard let page = try? await self.backend.queries.search(search, consistency: .linearizable) else { return }
        let rows = Dictionary(page.rows.map { ($0.values[0], $0) }) { first, _ in first }
        for (key, job) in asked where self.jobs[key]?.lease == job.lease {
            switch JobFate(rows[.integer(key)], worker: self.worker) {
            case .held: break
            case .reported(let time): self.finish(key, at: time)
            case .lost: self.lose(key)
            }
        }
    }

    func giveBack() { self.backend.giveBack(exchange(&self.jobs, with: [:]).map { ($0.key, $0.value.lease) }) }

    /// Returns when a job has left, after `pause`, or when the task is cancelled.
    func wait(atMost pause: Duration) async {
        let (ending, waiter) = AsyncStream.makeStream(of: Void.self)
        self.waiter = waiter
        let timer = self.loop.after(pause) { waiter.finish() }
        for await _ in ending {}
        timer.cancel()
    }
}

/// What has become of a job that a worker got, by its row in a search.
private enum JobFate {
    case held
    case reported(at: Int64)
    case lost

    init(_ row: ViewRow?, worker: String) {
        func value(_ name: String) -> ViewValue { row?.values[View.job.position(name)] ?? .null }
        let isOwn = value("worker") == .text(worker)
        if isOwn, value("deadline") != .null, value("endTime") == .null {
            self = .held
        } else if [.text("COMPLETED"), .text("FAILED"), .text("ERROR_THROWN")].contains(value("state")),
            // A failure clears the name.
            isOwn || value("worker") == .text(""), case .integer(let time) = value("lastUpdateTime")
        {
            self = .reported(at: time)
        } else {
            self = .lost
        }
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
    func finish(_ key: Int64) {
        self.loop.assertCurrent()
        for window in self.windows { window.finish(key) }
    }

    func giveBackAll() {
        for window in self.windows { window.giveBack() }
    }
}
